package state

import (
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// keyBackup returns the backup of a key with the versions first to latest.
func keyBackup(name string, first, latest uint32) keystate.KeyBackup {
	b := keystate.KeyBackup{Key: keystate.Key{Mount: testMount, Name: name, Type: keystate.ECDSAP256, MinAvailable: first, MinDecryption: first, Latest: latest, DeletionAllowed: true}}
	for n := first; n <= latest; n++ {
		id := fmt.Sprint(name, n)
		b.Versions = append(b.Versions, keystate.KeyVersion{Number: n, State: keystate.Active, Imported: true, KID: id, Public: []byte(id), Sealed: []byte("sealed"), Fingerprint: []byte(id), Created: 7})
	}
	return b
}

func publicOnlyKey(name string) *keystate.CreateKey {
	c := createKey(name, 1)
	c.Key.Imported, c.Version.Imported, c.Version.Public, c.Version.Sealed = true, true, []byte("public"), nil
	return c
}

// These refusals decide races, because a restore takes no lock.
func TestRestoreKeyRechecksItsTarget(t *testing.T) {
	t.Parallel()
	m := raised(t)
	restore := func(name string, first, latest uint32, force bool) *keystate.RestoreKey {
		return &keystate.RestoreKey{Backup: keyBackup(name, first, latest), Force: force}
	}
	m.ok(restore("k", 1, 2, false))
	m.refused(restore("k", 1, 3, false), stateerr.ErrKeyExists)
	m.refused(restore("k", 3, 4, true), stateerr.ErrVersionConflict)
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "k", MinDecryption: ptr(uint32(2)), MinEncryption: ptr(uint32(2)), Lead: ptr(int64(60)), Owner: ptr("shop")})
	m.ok(&keystate.TrimKey{Mount: testMount, Name: "k", MinAvailable: 2})
	if k := m.ok(restore("k", 1, 3, true)).(*keystate.Key); k.Latest != 3 || k.MinAvailable != 2 || k.Lead != 60 || k.Labelled().Owner != "shop" || m.s.Version(testMount, "k", 1) != nil {
		t.Errorf("updated to %+v, or a trimmed version came back", k)
	}
	for _, to := range []keystate.VersionState{keystate.Retired, keystate.Destroyed} {
		m.ok(&SetVersionState{Mount: testMount, Name: "k", Number: 2, State: to})
	}
	m.ok(restore("k", 1, 3, true))
	if v := m.s.Version(testMount, "k", 2); v.State != keystate.Destroyed || v.Sealed != nil {
		t.Errorf("a destroyed version came back: %+v", v)
	}
	m.ok(&keystate.RotateKey{Version: version("k", 4)})
	pending := restore("k", 1, 5, true)
	m.refused(pending, stateerr.ErrVersionConflict)
	m.ok(&keystate.DeleteKey{Mount: testMount, Name: "k", Grace: second})
	m.refused(restore("k", 1, 3, true), stateerr.ErrKeyDeleted)
	m.ok(&DestroyKey{Mount: testMount, Name: "k", Early: true})
	m.refused(restore("k", 4, 5, true), stateerr.ErrVersionConflict)
	elsewhere := restore("k", 1, 1, false)
	elsewhere.Backup.Key.Mount = "none"
	m.refused(elsewhere, stateerr.ErrMountMissing)

	pending.Backup.Versions = pending.Backup.Versions[1:]
	if pending.Validate() == nil || (&keystate.AmendVersion{}).Validate() == nil {
		t.Error("a malformed command is valid")
	}
}

// No restore takes away the private key or the certificate that a version got later.
func TestAmendedVersionsSurviveRestores(t *testing.T) {
	t.Parallel()
	m := raised(t)
	create := publicOnlyKey("k")
	if LevelOf(create) != feature.VaultTransit || LevelOf(&keystate.RotateKey{Version: create.Version}) != feature.VaultTransit {
		t.Error("a public-only version is proposed to nodes that do not know it")
	}
	m.ok(create)
	early, lost := backupOf(t, m.s), m.s
	amend := keystate.AmendVersion{Mount: testMount, Name: "k", Number: 1, Public: []byte("other"), Sealed: []byte("private"), Certificates: [][]byte{[]byte("leaf")}}
	m.refused(&amend, stateerr.ErrVersionConflict)
	amend.Public = create.Version.Public
	m.ok(&amend)
	m.refused(&amend, stateerr.ErrVersionConflict)

	other := raised(t)
	other.ok(create)
	other.ok(&SetVersionState{Mount: testMount, Name: "k", Number: 1, State: keystate.Retired})
	for name, pair := range map[string][2]*State{
		"an earlier backup":        {m.s, early},
		"a later state, unamended": {m.s, backupOf(t, other.s)},
		"a cluster that lost it":   {lost, backupOf(t, m.s)},
	} {
		s, _ := Merge(pair[0], pair[1], hash("root"))
		if v := reread(t, s).Version(testMount, "k", 1); string(v.Sealed) != "private" || len(v.Certificates) != 1 {
			t.Errorf("%s: merged to %+v", name, v)
		}
	}
}

func TestPublicOnlyVersionSurvivesRekeyAndDisaster(t *testing.T) {
	t.Parallel()
	m := raised(t)
	m.ok(publicOnlyKey("k"))
	m.ok(&keystate.AmendVersion{Mount: testMount, Name: "k", Number: 1, Public: []byte("public"), Certificates: [][]byte{[]byte("leaf")}})
	sum := m.s.Version(testMount, "k", 1).SealedSum()
	m.ok(&keystate.ResealKeys{Keys: []keystate.Resealed{{Mount: testMount, Name: "k", Number: 1, Old: sum, New: []byte("new")}}})
	s, _ := disasterRestore(t, throughSnapshot(t, m.s), m.s)
	if v := s.Version(testMount, "k", 1); !v.PublicOnly() || !s.AwaitsEnable(v) || len(v.Certificates) != 1 {
		t.Errorf("restored as %+v", v)
	}
}

// publicBackup returns a backup without private keys, whose first version is that of publicOnlyKey.
func publicBackup(name string, latest uint32) keystate.KeyBackup {
	b := keyBackup(name, 1, latest)
	for i := range b.Versions {
		b.Versions[i].Sealed, b.Versions[i].Fingerprint = nil, nil
	}
	b.Key.Imported, b.Versions[0].Public = true, []byte("public")
	return b
}

// Anyone may know a public key, so having it in a backup gives no right to change the key.
func TestPublicKeyProvesNoRestore(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(b *keystate.KeyBackup){
		"a public version": func(b *keystate.KeyBackup) { *b = publicBackup("k", 2) },
		"a private version": func(b *keystate.KeyBackup) {
			b.Key.Latest, b.Versions = 2, append(b.Versions, keyBackup("k", 2, 2).Versions...)
		},
		"a minimum":        func(b *keystate.KeyBackup) { b.Key.MinEncryption = 1 },
		"deletion_allowed": func(b *keystate.KeyBackup) { b.Key.DeletionAllowed = false },
		"certificates":     func(b *keystate.KeyBackup) { b.Versions[0].Certificates = [][]byte{[]byte("leaf")} },
	} {
		t.Run(name, func(t *testing.T) {
			create, c := publicOnlyKey("k"), &keystate.RestoreKey{Backup: publicBackup("k", 1), Force: true}
			create.Key.DeletionAllowed = true
			m, old := raised(t), AtLevel(t, feature.VaultTransit)
			m.ok(create)
			m.ok(c)
			change(&c.Backup)
			m.refused(c, stateerr.ErrVersionConflict)
			old.ok(create)
			old.ok(c) // an earlier log replays unchanged
			c.Backup.Versions[0].Sealed, c.Backup.Versions[0].Fingerprint = []byte("private"), []byte("proof")
			m.ok(c)
		})
	}
}
