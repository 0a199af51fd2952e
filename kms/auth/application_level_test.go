package auth_test

import (
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/internal/kmstest"
)

func TestDeletingAnApplicationDuringAnUpgradeWarnsOfItsJWTs(t *testing.T) {
	t.Parallel()
	n := kmstest.NewNode(t)
	for level, want := range map[uint64]int{1: 1, 2: 0} {
		n.Application("web", wire.ApplicationRequest{})
		c := n.RootCall("identity/applications/web")
		at := *c.View.State
		at.Membership.Level = level
		c.View = c.View.WithState(&at)
		if auth.WarnOfUnrevokedJWTs(c, "web"); len(c.MinorWarnings) != want {
			t.Errorf("at level %d: %q", level, c.MinorWarnings)
		}
	}
}
