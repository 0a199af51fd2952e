package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// publicVersion returns a version of the key "web" that was imported without its private key.
func publicVersion(number uint32, label string) keystate.KeyVersion {
	v := version("web", number)
	v.Imported = true
	v.Public = []byte(v.KID)
	v.Sealed = nil
	v.JWTKID = label
	return v
}

func importPublicKey(label string) *keystate.CreateKey {
	create := createKey("web", 1)
	create.Key.Imported = true
	create.Version = publicVersion(1, label)
	return create
}

func completeWithLabel(number uint32, label string) *keystate.AmendVersion {
	return &keystate.AmendVersion{
		Mount:  testMount,
		Name:   "web",
		Number: number,
		Public: publicVersion(number, "").Public,
		Sealed: []byte("sealed"),
		JWTKID: label,
	}
}

// Two nodes may each have checked a label before the other's command was applied.
func TestJWTKIDStaysUniqueInRaces(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(importPublicKey("old"))
	m.refused(&keystate.RotateKey{Version: publicVersion(2, "old")}, stateerr.ErrVersionConflict)
	m.ok(&keystate.RotateKey{Version: publicVersion(2, "")})
	m.refused(completeWithLabel(2, "old"), stateerr.ErrVersionConflict)

	// The label of version 2 is the thumbprint of version 3.
	m.ok(completeWithLabel(2, "web3"))
	m.refused(&keystate.RotateKey{Version: publicVersion(3, "")}, stateerr.ErrVersionConflict)
	m.ok(&keystate.RotateKey{Version: publicVersion(3, "new")})
}

func TestRestoreMergesJWTKID(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(importPublicKey(""))
	m.ok(&keystate.RotateKey{Version: publicVersion(2, "")})
	unlabeled := m.s
	m.ok(completeWithLabel(1, "old"))
	labeled := m.s

	other := newMachine(t)
	other.ok(importPublicKey(""))
	other.ok(&keystate.RotateKey{Version: publicVersion(2, "old")})

	for name, test := range map[string]struct {
		cluster, backup *State
		want            string
	}{
		"only in the cluster":      {labeled, unlabeled, "old"},
		"only in the backup":       {unlabeled, labeled, "old"},
		"taken by another version": {other.s, labeled, ""},
	} {
		merged, _ := Merge(test.cluster, backupOf(t, test.backup), hash("root"))
		v := merged.Version(testMount, "web", 1)
		if v.PublicOnly() {
			t.Errorf("%s: the version has no private key", name)
		}
		if v.JWTKID != test.want {
			t.Errorf("%s: the label is %q, want %q", name, v.JWTKID, test.want)
		}
	}
}

func TestRestoresAndLatestIsSigning(t *testing.T) {
	t.Parallel()
	m := newMachine(t)
	m.ok(createKey("web", 1))
	before := m.s
	m.ok(&keystate.ConfigKey{Mount: testMount, Name: "web", LatestIsSigning: ptr(true)})

	merged, _ := Merge(before, backupOf(t, m.s), hash("root"))
	if !merged.Key(testMount, "web").LatestIsSigning {
		t.Error("a cluster backup didn't restore the setting")
	}

	fromVault := keystate.KeyBackup{Key: *before.Key(testMount, "web")}
	if !fromVault.Updated(m.s.Key(testMount, "web")).LatestIsSigning {
		t.Error("a key backup from Vault reset the setting")
	}
}
