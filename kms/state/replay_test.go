package state

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// A log written at feature level 2 must replay to the same state as it did on a level 2 build. The
// expected hashes come from such a build. If a hash differs, do not update it: gate the change in
// behaviour on a new feature level.
func TestLogsOfLevel2ReplayUnchanged(t *testing.T) {
	t.Parallel()
	for name, log := range map[string]struct {
		replay func(t *testing.T, m *machine)
		want   string
	}{
		"renewal":             {renewalOfARoleMadeAgain, "a4d121d40e60ea50"},
		"earlier revocation":  {revocationBeforeLevel2, "2b6afdd89028644f"},
		"revocation":          {revocationUnderAnImport, "463eb2d82458452c"},
		"destroyed issuer":    {destructionOfAnOlderIssuer, "db1f13c811af8db0"},
		"deleted application": {deletionBetweenIssuers, "44b2d32cceb6efc7"},
		"pending version":     {mergeOfAPendingVersion, "44524f23f5918a76"},
		"dropped version":     {mergeWithoutARecord, "586804c0effc9e72"},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			log.replay(t, m)
			sum := sha256.New()
			if err := m.s.Write(sum); err != nil {
				t.Fatal(err)
			}
			if got := fmt.Sprintf("%.8x", sum.Sum(nil)); got != log.want {
				t.Errorf("the snapshot has the hash %s, want %s", got, log.want)
			}
		})
	}
}

func (m *machine) toLevel2() { m.ok(&SetClusterLevel{Level: 2, Version: 1}) }

func renewalOfARoleMadeAgain(_ *testing.T, m *machine) {
	m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: "r"}})
	created := token("t", "root", m.now+day)
	created.Token.Renewable, created.Token.Role = true, "r"
	m.ok(created)
	m.ok(&authstate.DeleteTokenRole{Name: "r"})
	m.toLevel2()
	m.ok(&authstate.PutTokenRole{Role: authstate.TokenRole{Name: "r"}})
	m.ok(&authstate.RenewToken{Hash: hash("t"), Expire: m.now + 2*day})
}

func revocationBeforeLevel2(_ *testing.T, m *machine) {
	i := m.importIssuer("acme", "https://a.example", "old", 0)
	m.ok(revoking(i, issuerstate.Revocation{ID: bytesOf(m.key(i).Subject("user:1")), CutOff: true}))
	m.toLevel2()
}

func revocationUnderAnImport(_ *testing.T, m *machine) {
	m.toLevel2()
	i := m.importIssuer("acme", "https://a.example", "old", 60)
	m.ok(revoking(i, issuerstate.Revocation{ID: bytesOf(m.key(i).Token("jti"))}))
}

func destructionOfAnOlderIssuer(_ *testing.T, m *machine) {
	m.importIssuer("acme", "https://a.example", "old", 0)
	m.toLevel2()
	m.destroyIssuer("acme")
}

func deletionBetweenIssuers(_ *testing.T, m *machine) {
	m.toLevel2()
	m.importIssuer("acme", "https://a.example", "old", 0)
	m.destroyIssuer("acme")
	m.ok(&authstate.PutApplication{Application: authstate.Application{Name: "a"}})
	m.ok(&DeleteApplication{Name: "a"})
}

func mergeOfAPendingVersion(t *testing.T, m *machine) {
	m.toLevel2()
	m.ok(createIssuer("acme", 1))
	first := *m.s
	m.rotated("acme")
	first.Time += day
	restored, _ := disasterRestore(t, &first, nil)
	m.s, _ = Merge(restored, backupOf(t, m.s), hash("new-root"))
}

func mergeWithoutARecord(t *testing.T, m *machine) {
	m.toLevel2()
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
	m.s, _ = Merge(before, backupOf(t, m.s), hash("root"))
}
