package kms

import "testing"

func TestDeletingAnApplicationDuringAnUpgradeWarnsOfItsJWTs(t *testing.T) {
	t.Parallel()
	n := newNode(t)
	for level, want := range map[uint64]int{1: 1, 2: 0} {
		n.application("web", ApplicationChange{})
		c := n.rootCall("identity/applications/web")
		at := *c.view.State
		at.Membership.Level = level
		c.view = c.view.WithState(&at)
		if c.warnOfUnrevokedJWTs("web"); len(c.Asides) != want {
			t.Errorf("at level %d: %q", level, c.Asides)
		}
	}
}
