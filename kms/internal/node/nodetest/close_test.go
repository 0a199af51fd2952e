package nodetest

import (
	"errors"
	"io"
	"runtime"
	"testing"
	"weak"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/raftstore"
)

func TestAStopDiscardsTheStateAndLosesNothing(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	bar := n.Core.Proposer.Barrier()
	n.Sealing.Close()
	// At shutdown, the state machine closes before raft stops. A snapshot attempted in between must
	// fail.
	if err := n.Core.Store.Snapshot(t.Context()); err == nil {
		t.Error("a snapshot was taken of a discarded state")
	}
	if _, err := bar.Seal(machine.CommandName, nil); err == nil || n.Core.Replica.View() != nil {
		t.Error("the stop left state or keys behind")
	}
	if _, err := n.Sealing.Unseal(t.Context(), node.Origin{}, n.Share); !errors.Is(err, raftstore.ErrClosed) {
		t.Errorf("unsealing a discarded state: %v", err)
	}
	n.Restart()
	if _, err := n.Sign(ref); err != nil {
		t.Fatal(err)
	}
}

func TestCloseAbortsRunningSnapshot(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	// Seal first, so that the snapshot needs no barrier keys. Otherwise WriteTo would fail for the
	// wrong reason, because closing wipes those keys.
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	snapshot, err := n.Core.Machine.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	n.Restart()
	if _, err := snapshot.WriteTo(io.Discard); !errors.Is(err, raftstore.ErrClosed) {
		t.Errorf("writing it after the stop: %v", err)
	}
}

func TestASealedNodeKeepsNoStateAlive(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Key("web", "ed25519")
	// Every version of the state references this mount. If the mount is garbage collected, no
	// version is reachable any more.
	mount := weak.Make(n.Core.Replica.View().Mount("transit/"))
	c := n.RootCall("sys/seal")
	defer runtime.KeepAlive(c) // keep c reachable, as the HTTP handler would, to show that it does not keep the state in memory
	if err := n.Sealing.Seal(c); err != nil {
		t.Fatal(err)
	}
	n.Eventually("no decrypted state is reachable", func() bool {
		runtime.GC()
		return mount.Value() == nil
	})
}

func TestSealedNodeKeepsWhatIsCommittedAndAnswersNothing(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	digest, _ := n.Core.Replica.View().Digest()
	if err := n.Sealing.Seal(n.RootCall("sys/seal")); err != nil {
		t.Fatal(err)
	}
	if _, err := n.Core.Begin(node.Origin{}); !errors.Is(err, errs.Sealed) {
		t.Fatalf("a sealed node began a request: %v", err)
	}
	if _, err := n.Core.Machine.Opened(); err == nil {
		t.Fatal("seal left keys behind")
	}
	// The snapshot of a sealed node must include the encrypted state.
	if err := n.Core.Store.Snapshot(t.Context()); err != nil {
		t.Fatal(err)
	}
	n.Unseal()
	if _, err := n.Sign(ref); err != nil {
		t.Fatal(err)
	}
	n.Restart()
	if _, err := n.Sign(ref); err != nil {
		t.Fatal(err)
	}
	if again, _ := n.Core.Replica.View().Digest(); again == digest {
		t.Fatal("no epoch was opened")
	}
}
