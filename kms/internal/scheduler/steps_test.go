package scheduler_test

import (
	"errors"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/internal/scheduler"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/keystate"
)

func versionState(n *kmstest.Node, issuer string, number uint32) keystate.VersionState {
	return n.Core.Replica.View().Version(n.MountUUID(), issuer, number).State
}

func TestFutureStepsGetCountdowns(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "ES256", `{}`)
	n.StartRotation("acme")
	cs := scheduler.Countdowns{}
	scheduler.Watch(&cs, n.Core.Replica.View())
	if len(cs) != 1 {
		t.Fatalf("countdowns = %v, want one future activation", cs)
	}
	if cs.Durations()[state.StepActivate] <= 0 {
		t.Errorf("countdowns = %v, want one future activation", cs)
	}
}

func TestNothingIsActivatedByAClockThatJumped(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "ES256", `{}`)
	v := n.StartRotation("acme")
	// Make the cluster's time jump past the activation time. Because of that jump, the node
	// distrusts its clock after the restart.
	n.AdvanceTime(time.Hour)
	n.Restart()
	due := &state.Due{Step: state.StepActivate, At: time.Now().Add(-time.Second).UnixNano(), Key: n.Core.Replica.View().Key(n.MountUUID(), "acme"), Issuer: n.Core.Replica.View().Issuer("acme"), Number: v.Number}
	scheduler.RunIfDue(n.Scheduler, t.Context(), n.Core.Replica.View(), scheduler.Countdowns{}, due)
	if got := versionState(n, "acme", v.Number); got != keystate.Pending {
		t.Fatalf("version %d is %s", v.Number, got)
	}
}

// If a node proposes an activation too early, the state machine rejects it and changes nothing.
func TestTheStateMachineRefusesAnEarlyActivation(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	n.Issuer("acme", "ES256", `{}`)
	v := n.StartRotation("acme")
	due := &state.Due{Step: state.StepActivate, At: 1, Key: n.Core.Replica.View().Key(n.MountUUID(), "acme"), Issuer: n.Core.Replica.View().Issuer("acme"), Number: v.Number}
	if err := scheduler.Activate(n.Scheduler, t.Context(), n.Core.Replica.View(), due); !errors.Is(err, errs.BadTransition) {
		t.Fatal(err)
	}
	if got := versionState(n, "acme", v.Number); got != keystate.Pending {
		t.Fatalf("version %d is %s", v.Number, got)
	}
}
