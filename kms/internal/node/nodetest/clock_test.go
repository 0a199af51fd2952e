package nodetest

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore"
)

// A leader with a wrong clock rejects writes and reports the reason in its health status. It
// accepts writes again once the clock is corrected.
func TestALeaderWithAWrongClockWritesNothing(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	n.StopBackgroundWork() // it reads CompareClocks
	before := n.LastChange()
	var report atomic.Pointer[raftstore.ClockReport]
	report.Store(&raftstore.ClockReport{Decided: true, Problem: "its clock is wrong"})
	n.Core.Replica.CompareClocks = func(time.Time) raftstore.ClockReport { return *report.Load() }

	_, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref)
	if !errors.Is(err, errs.NoLeader) {
		t.Errorf("a write with a wrong clock: got %v, want no_leader", err)
	}
	if h := n.Sys.Health(); !h.Standby || h.Reason != errs.NoLeader.Code() || h.Subcode != wire.SubcodeWrongClock {
		t.Errorf("health: got %+v, want a standby with a wrong clock", h)
	}

	// A write that stops waiting for the comparison must not go ahead without it.
	report.Store(&raftstore.ClockReport{Problem: "no voter has responded"})
	n.Core.Replica.Closing.Store(true) // ends the wait immediately
	_, err = n.Core.Proposer.Propose(t.Context(), random.ProposalID(), &clusterstate.Tick{})
	n.Core.Replica.Closing.Store(false)
	if errs.Subcode(err) != wire.SubcodeWrongClock {
		t.Errorf("a write without a comparison: got %v, want wrong_clock", err)
	}

	report.Store(&raftstore.ClockReport{Decided: true})
	if after := n.LastChange(); after != before {
		t.Errorf("the state changed from %d to %d", before, after)
	}
	if _, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref); err != nil {
		t.Errorf("a write with a right clock: %v", err)
	}
}

func TestNothingIsDestroyedByAClockThatJumped(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Deletable("web")
	short := 10 * time.Millisecond
	// Serve again as after an unseal, from a state whose time has just leapt.
	leapt := state.New()
	leapt.Time, leapt.Leapt = time.Now().UnixNano(), time.Now().UnixNano()
	bar := n.Core.Proposer.Barrier()
	n.Core.Proposer.EndServing()
	if err := n.Core.Proposer.StartServing(t.Context(), &replica.View{State: leapt}, bar); err != nil {
		t.Fatal(err)
	}
	if err := n.Delete(ref, &short); err != nil {
		t.Fatal(err)
	}
	time.Sleep(2 * short)
	n.Transit.DestroyDue(t.Context(), time.Now().UnixNano())
	if n.Core.Replica.View().Key(n.MountUUID(), "web") == nil {
		t.Fatal("the key was destroyed right after a clock jump")
	}
	if _, err := n.Transit.UndeleteKey(t.Context(), n.RootCall("transit/keys/web/undelete"), ref); err != nil {
		t.Fatal(err)
	}
}
