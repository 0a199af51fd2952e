package state

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

func putForeign(name, prefix string, urls ...string) *issuerstate.PutForeign {
	return &issuerstate.PutForeign{Name: name, UUID: "u-" + name, Rules: issuerstate.ForeignRules{
		URLs: urls, JWKSURL: "https://idp.example/keys", JWKSCA: "ca", Algs: []string{"RS256"}, Audiences: []string{"app"}, Prefix: prefix,
		MaxTTL: 3600, Leeway: 30, Claims: []issuerstate.ClaimRule{{Pointer: "/typ", Values: []string{"Bearer"}}},
	}}
}

// withForeign returns a machine with the foreign issuer corp.
func withForeign(t *testing.T) *machine {
	m := raised(t)
	m.ok(putForeign("corp", "corp:", "https://idp.example"))
	return m
}

// foreignKey returns the key of the revocations of a foreign issuer's first iss.
func foreignKey(s *State, name string) *revocation.Key {
	return new(s.RevocationKey(s.Foreign(name).RevocationOwners()[0]))
}

func TestForeignIssuersShareNothing(t *testing.T) {
	t.Parallel()
	m := withForeign(t)
	acme := createIssuer("acme", 1)
	acme.Issuer.DeletionAllowed = true
	m.ok(acme)
	m.ok(&issuerstate.DeleteIssuer{Name: "acme", Grace: day})
	m.refused(putForeign("acme", "a:", "https://a.example"), stateerr.ErrForeignName)
	m.refused(putForeign("a", "a:", "https://a.example", "https://acme.example/"), stateerr.ErrIssuerTaken)
	m.refused(putForeign("a", "a:", "https://a.example", "https://idp.example/"), stateerr.ErrIssuerTaken)
	for _, prefix := range []string{"corp:", "corp:eu:", "co"} {
		m.refused(putForeign("a", prefix, "https://a.example"), stateerr.ErrForeignSubject)
	}
	m.refused(createIssuer("corp", 1), stateerr.ErrIssuerIsForeign)
	m.refused(createIssuer("idp", 1), stateerr.ErrIssuerIsForeign)

	again := putForeign("corp", "corp:eu:", "https://idp.example")
	again.Basis = stored.BasedOn[issuerstate.Foreign](nil)
	m.refused(again, stateerr.ErrStale)
	again.UUID, again.Basis = "other", stored.BasedOn(m.s.Foreign("corp"))
	if f := m.ok(again).(*issuerstate.Foreign); f.UUID != "u-corp" || f.Rules.Prefix != "corp:eu:" {
		t.Errorf("after a second write: %+v", f)
	}

	for n := 1; n < issuerstate.MaxForeign; n++ {
		m.ok(putForeign(fmt.Sprint(n), fmt.Sprint(n, ":"), fmt.Sprint("iss", n)))
	}
	m.refused(putForeign("more", "more:", "more"), stateerr.ErrTooManyForeign)
	m.ok(putForeign("corp", "corp:", "https://idp.example"))
}

// Invariant 11.
func TestForeignRevocationsOutliveEverySetting(t *testing.T) {
	t.Parallel()
	m := withForeign(t)
	key, began := foreignKey(m.s, "corp"), m.now
	revoke := &issuerstate.RevokeIssued{Issuer: "corp", UUID: "u-corp", Entries: []issuerstate.Revocation{
		{ID: bytesOf(key.Token("j"))}, {ID: bytesOf(key.Subject("alice")), CutOff: true},
	}}
	before := m.ok(revoke).([]issuerstate.Kept)[1].CutOff
	if want := began/second + 1 + 30; before != want {
		t.Errorf("revoked before %d, want %d, which includes the leeway", before, want)
	}
	m.ok(&issuerstate.DeleteForeign{Name: "corp"})
	m.refused(revoke, stateerr.ErrIssuerMissing)
	m.refused(&issuerstate.SpendIssued{Issuer: "corp", UUID: "u-corp", ID: bytesOf(key.Token("k")), Exp: before}, stateerr.ErrIssuerMissing)

	m.now = (before + issuerstate.MaxForeignTTL + issuerstate.IssuedLeeway) * second
	widest := putForeign("other", "other:", "https://idp.example/")
	widest.Rules.MaxTTL, widest.Rules.Leeway = issuerstate.MaxForeignTTL, issuerstate.IssuedLeeway
	m.ok(widest)
	claims := &revocation.Claims{JTI: "j", Subject: "alice"}
	if got := m.s.RevocationStatus(foreignKey(m.s, "other"), claims); !got.Revoked || got.RevokedBefore != before {
		t.Errorf("at the last moment of the longest token: %+v", got)
	}
	if got := m.s.RevocationStatus(new(m.s.RevocationKey("https://idp.example")), claims); got != (revocation.Status{}) {
		t.Errorf("an issuer of Signet with that URL: %+v", got)
	}
	m.now += day
	if m.ok(&clusterstate.Tick{}); m.s.CountIssued().All() != 0 {
		t.Error("the entries do not expire")
	}
}

// Invariant 11.
func TestRestoreNeverWidensAForeignIssuer(t *testing.T) {
	t.Parallel()
	narrower, deleted := putForeign("corp", "corp:", "https://idp.example"), &issuerstate.DeleteForeign{Name: "corp"}
	narrower.Rules.MaxTTL = 60
	for name, tc := range map[string]struct {
		since              []Command
		restored, withheld bool
	}{
		"unchanged":     {},
		"narrowed":      {since: []Command{narrower}, withheld: true},
		"deleted":       {since: []Command{deleted}, restored: true},
		"name taken":    {since: []Command{deleted, createIssuer("corp", 1)}, withheld: true},
		"URL taken":     {since: []Command{deleted, createIssuer("idp", 1)}, withheld: true},
		"subject taken": {since: []Command{deleted, putForeign("b", "corp:b:", "b")}, withheld: true},
	} {
		m := withForeign(t)
		backup, id := backupOf(t, m.s), foreignKey(m.s, "corp").Token("j")
		m.ok(&issuerstate.RevokeIssued{Issuer: "corp", UUID: "u-corp", Entries: []issuerstate.Revocation{{ID: id[:]}}})
		for _, c := range tc.since {
			m.ok(c)
		}
		merged, changes := Merge(m.s, backup, hash("root"))
		var change clusterstate.Change
		if at := slices.IndexFunc(changes, func(c clusterstate.Change) bool { return c.RecordType == "foreign_issuers" }); at >= 0 {
			change = changes[at]
		}
		f := merged.Foreign("corp")
		if tc.restored && !f.Closed || !tc.restored && f != m.s.Foreign("corp") || tc.restored != (change.Restored.Count == 1) || tc.withheld != (change.Withheld.Count == 1) {
			t.Errorf("%s: %+v, reported as %+v", name, f, change)
		}
		if again, _ := Merge(merged, backup, hash("root")); !reflect.DeepEqual(again.Foreign("corp"), f) {
			t.Errorf("%s: a second restore changes the issuer", name)
		}
		rebuilt, report := disasterRestore(t, backup, m.s)
		if revoked, _ := rebuilt.Issued(id); !revoked || !rebuilt.Foreign("corp").Closed || report.ForeignIssuers != 1 {
			t.Errorf("%s: after a rebuild: %+v, revoked %v", name, rebuilt.Foreign("corp"), revoked)
		}
		if m.s = merged; tc.restored && m.ok(narrower).(*issuerstate.Foreign).Closed {
			t.Errorf("%s: a write does not open it", name)
		}
	}
}

func TestRestoreBringsNoIssuerInPlaceOfAForeignOne(t *testing.T) {
	t.Parallel()
	old := raised(t)
	old.ok(createIssuer("corp", 1))
	old.ok(createIssuer("idp", 1))
	if merged, _ := Merge(withForeign(t).s, backupOf(t, old.s), hash("root")); merged.IssuerCount() != 0 {
		t.Errorf("restored: %v", merged.IssuerNamesAfter("", 9))
	}
}

func foreignWithAudienceClaim() *issuerstate.PutForeign {
	c := putForeign("pool", "pool:", "https://idp.example")
	c.Rules.AudienceClaim = "client_id"
	return c
}
