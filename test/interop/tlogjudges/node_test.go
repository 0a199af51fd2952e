package tlogjudges

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// node is a lone node, whose data and audit directories are in dir.
type node struct {
	*daemon.Client
	t       *testing.T
	dir     string
	config  string
	shares  []string
	log     *daemon.Log
	process *daemon.Process
}

// auditLog is an entry of sys/audit-log/trees.
type auditLog struct {
	ID, Origin, Key, Checkpoint string
	NodeID                      string `json:"node_id"`
	FirstSeq                    uint64 `json:"first_seq"`
	Size, Pruned, Committed     uint64
	Earlier                     []struct{ Size uint64 }
	Findings                    []struct {
		Kind, Detail string
		From, To     uint64
	}
	Witnesses []struct {
		Key, Error   string
		Size         uint64
		Unregistered bool
	}
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startNode returns an unsealed node with a root token.
func startNode(t *testing.T, auditHCL string) *node {
	n := &node{t: t, dir: filepath.Join(t.TempDir(), "node"), log: new(daemon.Log)}
	address := daemon.AddressForTest(t)
	var err error
	n.config, err = daemon.Config{Listen: address, AuditHCL: auditHCL}.Write(t.TempDir())
	check(t, err)
	n.Client = daemon.NewClient("http://"+address, "")
	t.Cleanup(func() {
		if n.process != nil {
			n.process.Kill()
		}
		n.log.PrintIfFailed(t, "server")
	})
	n.start()
	return n
}

func (n *node) start() {
	binary, err := daemon.Binary()
	check(n.t, err)
	n.process, err = daemon.Start(context.Background(), daemon.Options{Binary: binary, Args: []string{"server", "--config", n.config}, Dir: n.dir, Log: n.log})
	check(n.t, err)
	if n.shares == nil {
		n.shares, n.Token, err = n.Init(n.t.Context(), 1, 1)
		check(n.t, err)
	}
	check(n.t, n.Unseal(n.t.Context(), n.shares...))
}

func (n *node) stop() {
	n.CloseIdle()
	check(n.t, n.process.Stop(daemon.StopTimeout))
}

func (n *node) kill() {
	n.process.Kill()
	n.CloseIdle()
}

// call decodes the response's data into out, and returns its warnings.
func (n *node) call(method, path string, in, out any) []string {
	n.t.Helper()
	status, body, err := n.Do(n.t.Context(), method, path, in)
	if check(n.t, err); status/100 != 2 {
		n.t.Fatalf("%s %s: %v", method, path, daemon.NewStatusError(status, body))
	}
	envelope := struct {
		Data     any
		Warnings []string
	}{Data: out}
	if len(body) > 0 {
		check(n.t, json.Unmarshal(body, &envelope))
	}
	return envelope.Warnings
}

// write adds records to the log.
func (n *node) write(records int) {
	for range records {
		n.call("GET", "auth/token/lookup-self", nil, nil)
	}
}

// status returns the node's only log.
func (n *node) status() auditLog {
	n.t.Helper()
	var out struct{ Logs []auditLog }
	if n.call("GET", "sys/audit-log/trees", nil, &out); len(out.Logs) != 1 {
		n.t.Fatalf("want one tree, got %+v", out.Logs)
	}
	return out.Logs[0]
}

// prove returns the receipt of the newest record, with the warnings. That makes a checkpoint.
func (n *node) prove() (receipt string, warnings []string) {
	n.t.Helper()
	l := n.status()
	var out struct{ Receipt string }
	warnings = n.call("POST", "sys/audit-log/receipt", map[string]any{"node": l.NodeID, "seq": l.Committed}, &out)
	return out.Receipt, warnings
}

// cli runs a command, and returns its stdout and its exit code.
func (n *node) cli(args ...string) (string, int) {
	n.t.Helper()
	binary, err := daemon.Binary()
	check(n.t, err)
	var stderr bytes.Buffer
	cmd := exec.Command(binary, args...)
	cmd.Env, cmd.Stderr = []string{"HOME=" + n.t.TempDir(), "SIGNET_ADDR=" + n.URL, "SIGNET_TOKEN=" + n.Token}, &stderr
	out, err := cmd.Output()
	if cmd.ProcessState == nil {
		n.t.Fatal(err)
	}
	n.t.Logf("signet %s:\n%s%s", strings.Join(args, " "), out, &stderr)
	return string(out), cmd.ProcessState.ExitCode()
}

// save returns the path of a new file.
func save(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}
