package state

import "testing"

// An issuer keeps few records of destroyed versions. While an older version stays, as an
// imported one does for years, the minimum version does not cover those that were dropped.
func TestACompromisedVersionStaysDeadWithoutItsRecord(t *testing.T) {
	m := raised(t)
	m.takeOver("acme", "https://a.example", "old", 0)
	m.rotated("acme")
	m.after(20)
	m.ok(&ActivateIssuer{Issuer: "acme", Number: 2})
	before := m.s
	m.rotated("acme")
	m.ok(&CompromiseVersion{Issuer: "acme", Number: 2})
	m.ok(&SetVersionState{Mount: testMount, Name: "acme", Issuer: "acme", Number: 2, State: Destroyed})
	for m.s.Version(testMount, "acme", 2) != nil {
		m.rotated("acme")
		m.ok(&CancelRotation{Issuer: "acme"})
	}
	restored, _ := resurrect(t, before, m.s)
	merged, _ := Merge(before, backupOf(t, m.s), hash("root"))
	for how, s := range map[string]*State{"tombstones": restored, "a later backup": merged} {
		if v := s.Version(testMount, "acme", 2); v.State != Destroyed || v.Sealed != nil {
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

// Dropped versions have no kid. They must not push known kids out of a lost issuer's tombstone.
func TestALostIssuerKeepsItsKIDsAfterManyRotations(t *testing.T) {
	m := raised(t)
	before := m.s
	m.takeOver("acme", "https://a.example", "old", 0)
	m.rotated("acme")
	m.ok(&CompromiseVersion{Issuer: "acme", Number: 1})
	for range keepKIDs {
		m.rotated("acme")
		m.ok(&CancelRotation{Issuer: "acme"})
	}
	if restored, _ := resurrect(t, before, m.s); !restored.KIDTaken(testMount, "acme", "old") {
		t.Error("the kid of the first version is free again")
	}
}
