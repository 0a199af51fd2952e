package machine

import (
	"testing"

	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// A removal is proposed together with its membership record, and must still wait for the removed node's lease.
func TestClearRecordKeepsTheCommandsKind(t *testing.T) {
	if !state.NeedsBarrier(&WithMembership{Command: &clusterstate.SetMembership{}}, nil) {
		t.Error("a change of the members skips the revocation barrier")
	}
	if got := state.KindOf(&WithSealRecord{Command: &clusterstate.MigrateSeal{}}); got != state.KindMigrateSeal {
		t.Errorf("a seal migration has kind %d", got)
	}
}
