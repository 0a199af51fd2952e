package nodetest

import (
	"bytes"
	"io"
	"testing"

	"github.com/signet-kms/signet/kms/internal/kmstest"
)

// A node's state can roll back, for example if it receives an older snapshot during quorum
// recovery. The node must then drop its serving lease, which was granted for the newer state.
func TestStateRollbackDropsLease(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	snapshot := func() io.Reader {
		var b bytes.Buffer
		s, err := n.Core.Machine.Snapshot()
		if err == nil {
			_, err = s.WriteTo(&b)
		}
		if err != nil {
			t.Fatal(err)
		}
		return &b
	}
	servesFrom := func(snapshot io.Reader) bool {
		if err := n.Core.Machine.Restore(snapshot); err != nil {
			t.Fatal(err)
		}
		return n.Core.Replica.OwnStatus(false).Serving
	}
	old := snapshot()
	n.Key("web", "ed25519")
	if !servesFrom(snapshot()) {
		t.Fatal("the lease ended though the state stayed the same")
	}
	newest := snapshot()
	if servesFrom(old) {
		t.Error("the lease is still valid after the state rolled back")
	}
	servesFrom(newest)
}
