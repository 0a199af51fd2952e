package replica

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
)

// A follower sends a command that another leader overtook to that leader, under the same
// proposal. The outcome it waits for is that of the second entry, not of the first.
func TestACommandThatWasOvertakenHasNoOutcomeYet(t *testing.T) {
	var r Replica
	outcome := make(chan outcomeHere, 1)
	r.waiters.Store("proposal", outcome)
	n := &state.Numbered{Proposal: []byte("proposal"), Command: &state.PutQuota{}}
	r.noticed(7, n, machine.Applied{}, state.ErrOvertaken)
	r.noticed(9, n, machine.Applied{Result: "done"}, nil)
	if here := <-outcome; here.refusal != nil || here.done.Result != "done" {
		t.Errorf("who waits is told %+v", here)
	}
}
