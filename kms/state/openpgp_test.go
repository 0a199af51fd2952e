package state

import (
	"testing"

	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func putOpenPGP(revoked bool) *keystate.PutOpenPGP {
	record := keystate.OpenPGP{Certificate: []byte{1}, Fingerprint: "AB", Revocation: []byte{2}, Published: revoked, Revoked: revoked}
	return &keystate.PutOpenPGP{Mount: testMount, Name: "k", Versions: []keystate.OpenPGPVersion{{Number: 1, Record: record}}}
}

func TestOpenPGPRevocationIsPermanent(t *testing.T) {
	t.Parallel()
	m := raised(t)
	noKey := m.s
	m.refused(putOpenPGP(false), stateerr.ErrKeyMissing)
	m.ok(createKey("k", 1))
	noCertificate := m.s
	first := putOpenPGP(false)
	first.Basis = stored.BasedOn(new([]*keystate.KeyVersion))
	m.ok(first)
	m.refused(first, stateerr.ErrStale)
	valid := m.s
	m.ok(putOpenPGP(true))
	m.refused(putOpenPGP(false), stateerr.ErrVersionConflict)

	merged := func(cluster, backup *State) *State {
		s, _ := Merge(cluster, backupOf(t, backup), hash("root"))
		return s
	}
	recovered := func(backup *State) *State {
		s, _ := disasterRestore(t, backup, m.s)
		return s
	}
	for name, s := range map[string]*State{
		"a backup without the certificate":     merged(m.s, noCertificate),
		"a backup without the revocation":      merged(m.s, valid),
		"a cluster that lost the revocation":   merged(valid, m.s),
		"a cluster that lost the certificate":  merged(noCertificate, m.s),
		"disaster recovery":                    recovered(valid),
		"a certificate that is restored later": merged(recovered(noCertificate), valid),
		"a key that is restored later":         merged(recovered(noKey), valid),
	} {
		p := reread(t, s).Version(testMount, "k", 1).OpenPGP
		if !p.IsRevoked() || !p.Published || len(p.Certificate) == 0 || len(p.Revocation) == 0 {
			t.Errorf("%s: the record is %+v", name, p)
		}
	}

	older := *noCertificate
	older.Membership.Level = feature.OpenPGP - 1
	if level := recovered(&older).Membership.Level; level != feature.OpenPGP {
		t.Errorf("a state with a revocation has feature level %d", level)
	}
}
