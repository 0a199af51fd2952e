package replica

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// The state machine refuses a deposed leader's command with ErrOvertaken. The follower then resends
// the command to the new leader under the same proposal ID. The waiting request must get the result
// of that second attempt.
func TestOvertakenCommandWaitsForResendResult(t *testing.T) {
	t.Parallel()
	var r Replica
	outcome := make(chan localOutcome, 1)
	r.waiters.Store("proposal", outcome)
	n := &state.Numbered{Proposal: []byte("proposal"), Command: &authstate.PutQuota{}}
	r.onApplied(7, n, machine.Applied{}, stateerr.ErrOvertaken)
	r.onApplied(9, n, machine.Applied{Result: "done"}, nil)
	if here := <-outcome; here.refusal != nil || here.done.Result != "done" {
		t.Errorf("the waiter got %+v, want the second outcome", here)
	}
}
