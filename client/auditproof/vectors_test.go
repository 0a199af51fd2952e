package auditproof

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
)

// vector is a case of the test data of github.com/transparency-dev/merkle.
type vector struct {
	LeafIdx, TreeSize, Size1, Size2 uint64
	LeafHash, Root, Root1, Root2    []byte
	Proof                           [][]byte
	WantErr                         bool
}

// hashOf gives a vector's value the only length that the formats have. Values that differ still do.
func hashOf(value []byte) tlog.Hash {
	if len(value) != tlog.HashSize {
		return sha256.Sum256(append([]byte("not a hash: "), value...))
	}
	return tlog.Hash(value)
}

func runVectors(t *testing.T, kind string, check func(vector) error) {
	dir := os.Getenv("SIGNET_VECTORS")
	if dir == "" {
		t.Skip("SIGNET_VECTORS is not set: the Merkle tree vectors are not at hand")
	}
	files := must(filepath.Glob(filepath.Join(dir, "merkle", "testdata", kind, "*", "*.json")))
	if len(files) == 0 {
		t.Fatalf("%s has no merkle/testdata/%s", dir, kind)
	}
	for _, file := range files {
		var v vector
		if err := json.Unmarshal(must(os.ReadFile(file)), &v); err != nil {
			t.Fatal(file, err)
		}
		if err := check(v); (err != nil) != v.WantErr {
			t.Errorf("%s: %v", file, err)
		}
	}
	t.Logf("%d vectors", len(files))
}

func TestConsistencyVectors(t *testing.T) {
	t.Parallel()
	runVectors(t, "consistency", func(v vector) error {
		return CheckConsistency(tlog.Tree{N: int64(v.Size1), Hash: hashOf(v.Root1)}, tlog.Tree{N: int64(v.Size2), Hash: hashOf(v.Root2)}, v.Proof)
	})
}

// The vectors have no records, so they enter OpenReceipt's check at the leaf hash.
func TestInclusionVectors(t *testing.T) {
	t.Parallel()
	l := newLog("a", 1)
	trust := trustOf(l)
	runVectors(t, "inclusion", func(v vector) error {
		text := fmt.Sprintf("c2sp.org/tlog-proof@v1\nindex %d\n", v.LeafIdx)
		for _, h := range v.Proof {
			text += base64.StdEncoding.EncodeToString(h) + "\n"
		}
		tree := &wire.AuditTree{Origin: l.Origin, AuditTreeHead: wire.AuditTreeHead{Size: int64(v.TreeSize), Root: v.Root}}
		return trust.checkInclusion(l.Origin, hashOf(v.LeafHash), text+"\n"+string(must(SignCheckpoint(tree, l.signer))))
	})
}
