package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// A node of the previous release must get only commands that it knows, and that have the effect that it gives them.
func TestOlderClustersKeepTheLeadTime(t *testing.T) {
	t.Parallel()
	const older = stored.Release06Level - 1
	m := newMachine(t)
	m.ok(createKey("web", 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(20))})
	m.ok(At(&keystate.RotateKey{Version: version("web", 2), NoLead: true}, older))
	m.ok(At(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Compromised, Replace: true}, older))
	if k := m.s.Key(testMount, "web"); k.SignerNumber() != 1 || m.stateOf("web", 2) != keystate.Pending {
		t.Errorf("%+v", k)
	}
	if got := LevelOf(At(&keystate.ActivateVersion{Early: true}, older)); got != stored.Release06Level {
		t.Errorf("an early activation needs level %d", got)
	}
	if d := At(&keystate.RotateKey{NoLead: true, Basis: stored.Basis{Sum: hash("web")}}, older).(*keystate.RotateKey); d.Sum == nil {
		t.Error("an automatic rotation lost its basis")
	}
}

func TestAnotherImportOfALeakedKeyDoesNotReplaceIt(t *testing.T) {
	t.Parallel()
	m := raised(t)
	create, again := createKey("web", 1), version("web", 2)
	create.Key.Imported, create.Version.Imported, again.Imported = true, true, true
	create.Version.Public, again.Public = []byte("same"), []byte("same")
	m.ok(create)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", Lead: ptr(int64(20))})
	m.ok(&keystate.RotateKey{Version: again})
	m.ok(&SetVersionState{Mount: testMount, Name: "web", Number: 1, State: keystate.Compromised, Replace: true})
	m.refused(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2, Early: true}, stateerr.ErrKeyCompromised)
}
