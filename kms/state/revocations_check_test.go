package state

import (
	"slices"
	"testing"

	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// A lookup finds entries by jti, payload, subject and application, alone and in combination.
func TestRevocationEntryLookup(t *testing.T) {
	t.Parallel()
	const before = 1_700_000_000
	web := revocation.Claims{JTI: "j", Payload: []byte(`{"jti":"j"}`), Subject: "user:1", Application: "web"}
	bare := web
	bare.JTI, bare.Payload = "", []byte(`{"sub":"user:1"}`)
	for name, c := range map[string]struct {
		entries func(k *revocation.Key) []issuerstate.Revocation
		asked   revocation.Claims
		want    revocation.Status
	}{
		"nothing": {nil, web, revocation.Status{}},
		"the token": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Token("j"))}}
		}, web, revocation.Status{Revoked: true}},
		"without a jti": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Payload(bare.Payload))}}
		}, bare, revocation.Status{Revoked: true}},
		"by the jti first": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Payload(web.Payload))}}
		}, web, revocation.Status{}},
		"the subject": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Subject("user:1")), CutOff: true, Before: before}}
		}, web, revocation.Status{RevokedBefore: before}},
		"the application": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Application("web")), CutOff: true, Before: before}}
		}, web, revocation.Status{RevokedBefore: before}},
		"the later of both": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Application("web")), CutOff: true, Before: before}, {ID: bytesOf(k.Subject("user:1")), CutOff: true, Before: before + 1}, {ID: bytesOf(k.Token("j"))}}
		}, web, revocation.Status{Revoked: true, RevokedBefore: before + 1}},
		"others": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{
				{ID: bytesOf(k.Token("user:1"))}, {ID: bytesOf(k.Token(""))}, {ID: bytesOf(k.Subject("web")), CutOff: true}, {ID: bytesOf(k.Subject("")), CutOff: true},
				{ID: bytesOf(k.Application("user:1")), CutOff: true}, {ID: bytesOf(k.Application("")), CutOff: true},
			}
		}, web, revocation.Status{}},
		"no claims at all": {func(k *revocation.Key) []issuerstate.Revocation {
			return []issuerstate.Revocation{{ID: bytesOf(k.Token(""))}, {ID: bytesOf(k.Payload(nil))}, {ID: bytesOf(k.Subject("")), CutOff: true}, {ID: bytesOf(k.Application("")), CutOff: true}}
		}, revocation.Claims{}, revocation.Status{}},
	} {
		m, i := issuing(t, "acme")
		if c.entries != nil {
			all := c.entries(m.key(i))
			for range 2 { // apply the revocations in order, then in reverse: it must not matter which came last
				m.ok(revoking(i, all...))
				slices.Reverse(all)
			}
		}
		if got := m.s.RevocationStatus(m.key(i), &c.asked); got != c.want {
			t.Errorf("%s: %+v, not %+v", name, got, c.want)
		}
		checkIssued(t, m.s.revocations)
	}
	m, i := issuing(t, "acme")
	m.ok(&issuerstate.SpendIssued{Issuer: i.Name, UUID: i.UUID, ID: bytesOf(m.key(i).Token("j")), Exp: m.now/1e9 + 60})
	if got := m.s.RevocationStatus(m.key(i), &web); got != (revocation.Status{Spent: true}) {
		t.Errorf("a token that was used: %+v", got)
	}
}
