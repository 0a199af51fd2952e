package replica

import (
	"testing"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// A follower sends a command that another leader overtook to that leader, under the same
// proposal. The outcome it waits for is that of the second entry, not of the first.
func TestACommandThatWasOvertakenHasNoOutcomeYet(t *testing.T) {
	var r Replica
	outcome := make(chan localOutcome, 1)
	r.waiters.Store("proposal", outcome)
	n := &state.Numbered{Proposal: []byte("proposal"), Command: &state.PutQuota{}}
	r.onApplied(7, n, machine.Applied{}, stateerr.ErrOvertaken)
	r.onApplied(9, n, machine.Applied{Result: "done"}, nil)
	if here := <-outcome; here.refusal != nil || here.done.Result != "done" {
		t.Errorf("who waits is told %+v", here)
	}
}
