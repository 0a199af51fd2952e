package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// If a barrier key rotation and a seal migration are built from the same seal record, only the one
// that reaches the log first is applied.
func TestMigrationsAndRotationsExcludeEachOther(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.refused(&clusterstate.MigrateSeal{Revision: 0, Term: 1}, stateerr.ErrBadSeal)
	m.refused(&clusterstate.MigrateSeal{Revision: 2, Term: 1}, stateerr.ErrBadSeal)
	m.refused(&clusterstate.MigrateSeal{Revision: 1, Term: 2}, stateerr.ErrBadSeal)
	m.ok(&clusterstate.MigrateSeal{Revision: 1, Term: 1})
	m.refused(&clusterstate.MigrateSeal{Revision: 1, Term: 1}, stateerr.ErrBadSeal)
	m.refused(&clusterstate.RotateTerm{Term: 2}, stateerr.ErrBadSeal) // Seal is 0, but the migration has raised the seal revision to 1
	m.ok(&clusterstate.RotateTerm{Term: 2, Seal: 1})
	m.refused(&clusterstate.MigrateSeal{Revision: 2, Term: 1}, stateerr.ErrBadSeal) // Term is 1, but the rotation has raised the barrier key term to 2
	m.ok(&clusterstate.MigrateSeal{Revision: 2, Term: 2})
	if m.s.SealRevision != 2 || m.s.Term != 2 {
		t.Errorf("revision %d, term %d", m.s.SealRevision, m.s.Term)
	}
}

func TestBarrierKeyVersionsAreSequential(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	if m.s.Term != 1 {
		t.Fatalf("term %d", m.s.Term)
	}
	m.refused(&clusterstate.RotateTerm{Term: 1}, stateerr.ErrBadTerm)
	m.refused(&clusterstate.RotateTerm{Term: 3}, stateerr.ErrBadTerm)
	m.now += 5
	m.refused(&clusterstate.RotateTerm{Term: 2, Seal: 1}, stateerr.ErrBadSeal)
	m.ok(&clusterstate.RotateTerm{Term: 2})
	if m.s.Term != 2 || m.s.TermSince != m.now || m.s.TermUses != 0 {
		t.Fatalf("term %d since %d, used %d times", m.s.Term, m.s.TermSince, m.s.TermUses)
	}
	m.ok(&clusterstate.Tick{})
	m.ok(&clusterstate.Tick{})
	if m.s.TermUses != 2 {
		t.Fatalf("used %d times", m.s.TermUses)
	}
	m.ok(&clusterstate.ConfigRotation{Rotation: clusterstate.Rotation{Disabled: true}})
	if !m.s.RotationNow().Disabled {
		t.Fatal("the configuration is not in force")
	}
}
