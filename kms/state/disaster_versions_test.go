package state

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A key version that was compromised and destroyed after the backup stays destroyed after a
// restore, even if the lost cluster no longer had a record of that version.
//
// The test keeps an older, imported version alive. Otherwise the key's MinAvailable would be enough
// to exclude the destroyed version.
func TestCompromisedVersionStaysDestroyedWithoutRecord(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.importIssuer("acme", "https://a.example", "old", 0)
	m.rotated("acme")
	m.after(20)
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})
	before := m.s
	m.rotated("acme")
	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 2})
	m.ok(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 2, State: keystate.Destroyed})
	for m.s.Version(testMount, "acme", 2) != nil {
		m.rotated("acme")
		m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	}
	restored, _ := disasterRestore(t, before, m.s)
	merged, _ := Merge(before, backupOf(t, m.s), hash("root"))
	for how, s := range map[string]*State{"tombstones": restored, "a later backup": merged} {
		if v := s.Version(testMount, "acme", 2); v.State != keystate.Destroyed || v.Sealed != nil {
			t.Errorf("with %s the compromised version is %s", how, v.State)
		}
		if v := s.Version(testMount, "acme", 1); v.Sealed == nil {
			t.Errorf("with %s the imported version is %s", how, v.State)
		}
	}
	if signer := merged.Key(testMount, "acme").SignerNumber(); signer != 3 {
		t.Errorf("version %d signs after the merge", signer)
	}
}

// If an issuer is missing from the backup, the restore saves its key IDs in a tombstone, up to a
// limit. Versions whose key ID is no longer known must not count towards that limit.
func TestALostIssuerKeepsItsKIDsAfterManyRotations(t *testing.T) {
	t.Parallel()
	m := raised(t)
	before := m.s
	m.importIssuer("acme", "https://a.example", "old", 0)
	m.rotated("acme")
	m.ok(&issuerstate.CompromiseVersion{Issuer: "acme", Number: 1})
	for range keystate.MaxTombstoneKIDs {
		m.rotated("acme")
		m.ok(&issuerstate.CancelRotation{Issuer: "acme"})
	}
	if restored, _ := disasterRestore(t, before, m.s); !restored.KIDTaken(testMount, "acme", "old") {
		t.Error("the kid of the first version is free again")
	}
}

// A key version that is pending in a backup may have been activated and used after the backup was
// taken. A restore must keep the version, so that its ciphertexts can still be decrypted.
func TestAVersionActivatedAfterTheBackupIsKept(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	for _, name := range []string{"web", "retired", "cancelled"} {
		m.ok(createKey(name, 1))
		m.ok(&keystate.ConfigKey{Mount: testMount, Name: name, Lead: ptr(int64(60))})
	}
	m.ok(createIssuer("acme", 1))
	first := m.s
	for _, name := range []string{"web", "retired", "cancelled"} {
		m.ok(&keystate.RotateKey{Version: version(name, 2)})
	}
	m.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 2)})
	backup := m.s
	m.ok(setState("cancelled", 2, keystate.Destroyed))
	m.now += 3600e9
	m.ok(&keystate.ActivateVersion{Mount: testMount, Name: "web", Number: 2})
	m.ok(&keystate.ActivateVersion{Mount: testMount, Name: "retired", Number: 2})
	m.ok(setState("retired", 2, keystate.Retired))
	m.ok(&issuerstate.ActivateIssuer{Issuer: "acme", Number: 2})

	anHourLater := func(s State) *State { s.Time = m.now; return &s }
	with, _ := disasterRestore(t, backup, m.s)
	without, _ := disasterRestore(t, anHourLater(*backup), nil)
	merged, _ := disasterRestore(t, anHourLater(*first), nil)
	merged, _ = Merge(merged, backupOf(t, backup), hash("new-root"))
	if got := fmt.Sprint(states(with, "cancelled")); got != "[suspended destroyed]" {
		t.Errorf("a cancelled rotation: %s", got)
	}
	for how, s := range map[string]*State{"with tombstones": with, "without": without, "after an older backup": merged} {
		next := &machine{t: t, s: s, index: s.Index, now: s.Time}
		for _, name := range []string{"web", "retired", "acme"} {
			if v := s.Version(testMount, name, 2); !s.AwaitsEnable(v) {
				t.Errorf("%s, %s: %s, want it to wait", how, name, v.State)
			}
			next.ok(&EnableRestored{Mount: testMount, Name: name})
			v := next.s.Version(testMount, name, 2)
			if v.State != keystate.Retired || !bytes.Equal(v.Sealed, version(name, 2).Sealed) || (v.RemoveAt > s.Time) != (name == "acme") {
				t.Errorf("%s, %s enabled: %s, removed at %d", how, name, v.State, v.RemoveAt)
			}
		}
		next.ok(&keystate.RotateKey{Version: version("web", 3)})
		next.ok(&issuerstate.RotateIssuer{Issuer: "acme", Version: version("acme", 3)})
	}
}

// A recreated key continues the old version numbering, so its minimum decryption version may be
// lower than any version it has. A disaster-recovery restore keeps that minimum.
func TestTombstonesKeepMinDecryptionOfRecreatedKey(t *testing.T) {
	t.Parallel()
	m := upgraded(t)
	m.ok(createKey("web", 1))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", DeletionAllowed: ptr(true)})
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "web"})
	m.ok(createKey("web", 2))
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", MinDecryption: ptr(uint32(1)), MinEncryption: ptr(uint32(1))})
	s, _ := disasterRestore(t, m.s, m.s)
	if k := s.Key(testMount, "web"); k.MinDecryption != 1 {
		t.Errorf("the minimum for decryption is %d, that for encryption %d", k.MinDecryption, k.MinEncryption)
	}
}
