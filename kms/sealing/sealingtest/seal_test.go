package sealingtest

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/seal/barrier"
)

// Sealing wipes the root key as well as the barrier keys.
func TestSealWipesTheRootKey(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	rotateKey(n)
	opened, _ := n.Core.Machine.Opened()
	record := n.Core.Machine.SealRecord()
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if _, err := opened.NextKeyVersion(1); !errors.Is(err, barrier.ErrWiped) {
		t.Errorf("the root key is still there: %v", err)
	}
	if _, err := opened.Barrier().Seal(machine.CommandName, nil); !errors.Is(err, barrier.ErrWiped) {
		t.Errorf("the barrier is still there: %v", err)
	}
	if err := opened.AdvanceTo(record); !errors.Is(err, barrier.ErrWiped) {
		t.Errorf("the record still opens: %v", err)
	}
}

// No file contains the root key, even after the node rotates keys, takes a snapshot and is sealed.
func TestRootKeyIsInNoFile(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	rotateKey(n)
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	rotateKey(n)
	record := *n.Core.Machine.SealRecord()
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	// With a 1-of-1 split, the share's value is the secret itself.
	share, err := hex.DecodeString(n.Share)
	if err != nil {
		t.Fatal(err)
	}
	root, err := hkdf.Key(sha256.New, share[12:44], []byte(record.ClusterID), "signet root v1", 32)
	if err != nil {
		t.Fatal(err)
	}
	wrapped := record.Wrapped
	record.Wrapped = nil
	head, err := json.Marshal(&record)
	if err != nil {
		t.Fatal(err)
	}
	ts, err := barrier.UnwrapKeyStore(root, append([]byte("signet seal record v1\x00"), head...), wrapped)
	if err != nil || ts.Active() != 3 {
		t.Fatalf("this is not the root key: %v", err)
	}
	forms := map[string][]byte{
		"raw": root, "hex": []byte(hex.EncodeToString(root)), "base64": []byte(base64.RawStdEncoding.EncodeToString(root)[:42]),
	}
	files, sawRecord := 0, false
	err = filepath.WalkDir(n.Dir, func(path string, d os.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		files++
		sawRecord = sawRecord || bytes.Contains(content, []byte(base64.StdEncoding.EncodeToString(wrapped)))
		for form, b := range forms {
			if bytes.Contains(content, b) {
				t.Errorf("%s holds the root key, %s", path, form)
			}
		}
		return err
	})
	if err != nil || files < 4 || !sawRecord {
		t.Errorf("scanned %d files, found the current seal record: %t, %v", files, sawRecord, err)
	}
}
