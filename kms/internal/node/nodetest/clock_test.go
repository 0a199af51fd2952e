package nodetest

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

// A leader with a wrong clock rejects writes and reports the reason in its health status. It
// accepts writes again once the clock is corrected.
func TestALeaderWithAWrongClockWritesNothing(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	ref := n.Key("web", "ed25519")
	var offset atomic.Int64
	n.Core.Replica.ClockOffset = func() time.Duration { return time.Duration(offset.Load()) }
	for _, off := range []time.Duration{time.Hour, -time.Hour, replica.MaxClockOffset + 1, -replica.MaxClockOffset - 1} {
		before := n.LastChange()
		offset.Store(int64(off))
		_, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref)
		if !errors.Is(err, errs.NoLeader) || n.LastChange() != before {
			t.Errorf("off by %v: %v, state %d after %d", off, err, n.LastChange(), before)
		}
		if h := n.Sys.Health(); !h.Serving || !h.Standby || h.Reason != errs.NoLeader.Code() || h.Why == "" ||
			h.Subcode != wire.SubcodeWrongClock {
			t.Errorf("off by %v: %+v", off, h)
		}
		if st := n.Core.Replica.OwnStatus(false); st.Sealed || !st.Healthy {
			t.Errorf("off by %v: got %+v, want unsealed and healthy", off, st)
		}
	}
	offset.Store(int64(replica.MaxClockOffset))
	if _, err := n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/web/rotate"), ref); err != nil || n.Core.Replica.CheckClock() != nil || n.Sys.Health().Standby {
		t.Errorf("within the bound: %v", err)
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
