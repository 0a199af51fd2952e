package auth

import (
	"testing"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/authstate"
)

func TestDeletingAnApplicationDuringAnUpgradeWarnsOfItsJWTs(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64]int{1: 1, 2: 0} {
		s := stateWith(&authstate.Application{Name: "shop"})
		s.Membership.Level = level
		c := &node.Call{View: &replica.View{State: s}}

		warnOfUnrevokedJWTs(c, "shop")
		if got := c.Warned(errs.Minor, errs.NeedsAction); len(got) != want {
			t.Errorf("at level %d: got the warnings %q, want %d", level, got, want)
		}
	}
}
