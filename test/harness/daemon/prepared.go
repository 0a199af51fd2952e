package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// maxTemplateAge is how long copies of one template are used. A node whose newest command is ten minutes old
// distrusts its clock at unseal, and postpones the rotations and destructions that tests wait for.
const maxTemplateAge = 5 * time.Minute

// A Template holds the files of a stopped node that already has its wrapping key for imports. Generating that RSA-4096
// key takes seconds, so tests start from copies of one node. All copies have the same keys and cluster ID.
//
// The zero value is the template of a production node with one share. A Template is safe for concurrent use.
type Template struct {
	DevRootToken string // if set, the node is a development node with this root token

	mu        sync.Mutex        // guards the fields below; held while the key is generated
	files     map[string][]byte // path within the node's directory → content
	rootToken string
	shares    []string
	made      time.Time
}

// Prepared describes one copy of a [Template].
type Prepared struct {
	DataDir, AuditDir string
	RootToken         string
	Shares            []string // nil for a development node, which unseals itself
}

// Copy writes the node's files into dir. If there is no recent node to copy, it first runs binary to create one.
func (t *Template) Copy(binary, dir string) (Prepared, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.made) > maxTemplateAge {
		if err := t.create(binary); err != nil {
			return Prepared{}, fmt.Errorf("prepare a node with a wrapping key: %w", err)
		}
		t.made = time.Now()
	}

	p := Prepared{
		DataDir:   filepath.Join(dir, "data"),
		AuditDir:  filepath.Join(dir, "audit"),
		RootToken: t.rootToken,
		Shares:    append([]string(nil), t.shares...),
	}
	if t.DevRootToken != "" {
		p.AuditDir = filepath.Join(p.DataDir, "audit")
	}
	return p, writeTree(dir, t.files)
}

// create runs a new node until it has its wrapping key, and keeps its files in memory.
func (t *Template) create(binary string) error {
	dir, err := os.MkdirTemp("", "signet-template-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	args := append(DevArgs(t.DevRootToken), "--data-dir", "data")
	if t.DevRootToken == "" {
		config, err := Config{}.Write(dir)
		if err != nil {
			return err
		}
		args = []string{"server", "--config", config}
	}

	p, err := Start(context.Background(), Options{Binary: binary, Args: args, Dir: dir})
	if err != nil {
		return err
	}
	err = t.setUp(context.Background(), p.URL)
	stopErr := p.Stop(StopTimeout)
	if err != nil || stopErr != nil {
		return errors.Join(err, stopErr)
	}

	t.files, err = readTree(dir)
	return err
}

// setUp initializes and unseals the node if necessary, and makes it generate its wrapping key.
func (t *Template) setUp(ctx context.Context, url string) (err error) {
	api := NewClient(url, t.DevRootToken)
	defer api.CloseIdle()

	if t.DevRootToken == "" {
		t.shares, api.Token, err = api.Init(ctx, 1, 1)
		if err != nil {
			return err
		}
		if err := api.Unseal(ctx, t.shares...); err != nil {
			return err
		}
	}

	t.rootToken = api.Token
	_, err = api.WrappingKey(ctx)
	return err
}

// readTree returns the contents of the files under dir, by path within dir.
func readTree(dir string) (map[string][]byte, error) {
	files := map[string][]byte{}
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			files[strings.TrimPrefix(path, dir)], err = os.ReadFile(path)
		}
		return err
	})
	return files, err
}

// writeTree writes files into dir, with the private modes that a node gives them.
func writeTree(dir string, files map[string][]byte) error {
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o600); err != nil {
			return err
		}
	}
	return nil
}
