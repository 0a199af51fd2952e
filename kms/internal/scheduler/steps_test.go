package scheduler_test

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/scheduler"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stored"
)

func versionState(n *kmstest.Node, issuer string, number uint32) stored.VersionState {
	return n.Core.Replica.View().Version(n.MountUUID(), issuer, number).State
}

func TestWhatIsAheadIsWatched(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "ES256", `{}`)
	n.Rotated("acme")
	w := scheduler.Waits{}
	scheduler.Watch(&w, n.Core.Replica.View())
	if len(w) != 1 {
		t.Fatalf("it watches %v", w)
	}
	if w.Left()[state.StepActivate] <= 0 {
		t.Errorf("it watches %v", w)
	}
}

func TestNothingIsActivatedByAClockThatJumped(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "ES256", `{}`)
	v := n.Rotated("acme")
	n.PushTime(time.Hour) // the state would allow it, and the next unseal distrusts the clock
	n.Restart()
	due := &state.Due{Step: state.StepActivate, At: time.Now().Add(-time.Second).UnixNano(), Key: n.Core.Replica.View().Key(n.MountUUID(), "acme"), Issuer: n.Core.Replica.View().Issuer("acme"), Number: v.Number}
	scheduler.StepDue(n.Scheduler, t.Context(), n.Core.Replica.View(), scheduler.Waits{}, due)
	if got := versionState(n, "acme", v.Number); got != stored.Pending {
		t.Fatalf("version %d is %s", v.Number, got)
	}
}

// A node asks no earlier than the state machine allows, and its refusal changes
// nothing.
func TestTheStateMachineRefusesAnEarlyActivation(t *testing.T) {
	n := kmstest.NewNode(t)
	n.Issuer("acme", "ES256", `{}`)
	v := n.Rotated("acme")
	due := &state.Due{Step: state.StepActivate, At: 1, Key: n.Core.Replica.View().Key(n.MountUUID(), "acme"), Issuer: n.Core.Replica.View().Issuer("acme"), Number: v.Number}
	if err := scheduler.Activate(n.Scheduler, t.Context(), n.Core.Replica.View(), due); !errors.Is(err, errs.BadTransition) {
		t.Fatal(err)
	}
	if got := versionState(n, "acme", v.Number); got != stored.Pending {
		t.Fatalf("version %d is %s", v.Number, got)
	}
}
