package state

import (
	"bytes"
	"fmt"
	"testing"
)

// A version that is pending in a backup may have been in use since. Erasing it would lose its
// ciphertexts although the backup has the key.
func TestAVersionActivatedAfterTheBackupIsKept(t *testing.T) {
	m := upgraded(t)
	for _, name := range []string{"web", "retired", "cancelled"} {
		m.ok(createKey(name, 1))
		m.ok(&ConfigKey{Mount: testMount, Name: name, Lead: ptr(int64(60))})
	}
	m.ok(createIssuer("acme", 1))
	first := m.s
	for _, name := range []string{"web", "retired", "cancelled"} {
		m.ok(&RotateKey{Version: version(name, 2)})
	}
	m.ok(&RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
	backup := m.s
	m.ok(setState("cancelled", 2, Destroyed))
	m.now += 3600e9
	m.ok(&ActivateVersion{Mount: testMount, Name: "web", Number: 2})
	m.ok(&ActivateVersion{Mount: testMount, Name: "retired", Number: 2})
	m.ok(setState("retired", 2, Retired))
	m.ok(&ActivateIssuer{Issuer: "acme", Number: 2})

	anHourLater := func(s State) *State { s.Time = m.now; return &s }
	with, _ := resurrect(t, backup, m.s)
	without, _ := resurrect(t, anHourLater(*backup), nil)
	merged, _ := resurrect(t, anHourLater(*first), nil)
	merged, _ = Merge(merged, backupOf(t, backup), hash("new-root"))
	if got := fmt.Sprint(states(with, "cancelled")); got != "[suspended destroyed]" {
		t.Errorf("a cancelled rotation: %s", got)
	}
	for how, s := range map[string]*State{"with tombstones": with, "without": without, "after an older backup": merged} {
		next := &machine{t: t, s: s, index: s.Index, now: s.Time}
		for _, name := range []string{"web", "retired", "acme"} {
			if v := s.Version(testMount, name, 2); !s.Waits(v) {
				t.Errorf("%s, %s: %s, want it to wait", how, name, v.State)
			}
			next.ok(&EnableRestored{Mount: testMount, Name: name})
			v := next.s.Version(testMount, name, 2)
			if v.State != Retired || !bytes.Equal(v.Sealed, version(name, 2).Sealed) || (v.RemoveAt > s.Time) != (name == "acme") {
				t.Errorf("%s, %s enabled: %s, removed at %d", how, name, v.State, v.RemoveAt)
			}
		}
		next.ok(&RotateKey{Version: version("web", 3)})
		next.ok(&RotateIssuer{Issuer: "acme", Version: version("acme", 3)})
	}
}

// A key that was made again may have a minimum below its first version.
func TestTombstonesKeepTheMinimumOfAKeyMadeAgain(t *testing.T) {
	m := upgraded(t)
	m.ok(createKey("web", 1))
	m.ok(&ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)})
	m.ok(&DeleteKey{Mount: testMount, Name: "web"})
	m.ok(createKey("web", 2))
	m.ok(&ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(1)), MinEncryption: ptr(uint32(1))})
	s, _ := resurrect(t, m.s, m.s)
	if k := s.Key(testMount, "web"); k.MinDecryption != 1 {
		t.Errorf("the minimum for decryption is %d, that for encryption %d", k.MinDecryption, k.MinEncryption)
	}
}
