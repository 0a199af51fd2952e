package jwt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/revocation"
)

// keyOf returns the key for the revocations of tokens with this iss, or nil if it is not the issuer's.
func (f *foreignView) keyOf(iss string) *revocation.Key {
	if at := slices.Index(f.Rules.URLs, iss); at >= 0 {
		return &f.issued[at]
	}
	return nil
}

// spread repeats the entry of a jti or subject under every iss, so that removing one revives nothing. A
// subject that has the issuer's prefix is revoked with and without it, since a token's own sub may begin so.
func (f *revokeItem) spread(foreign *foreignView, it *RevokeRequest) {
	for n := range foreign.issued {
		key := &foreign.issued[n]
		ids := []revocation.ID{key.Token(it.JTI)}
		if it.Subject != "" {
			ids = []revocation.ID{key.Subject(it.Subject), key.Subject(strings.TrimPrefix(it.Subject, foreign.Rules.Prefix))}
		}
		for _, id := range slices.Compact(ids) {
			if entry := f.entry; id != f.id {
				entry.ID = id[:]
				f.more = append(f.more, entry)
			}
		}
	}
}

// findForeignToken is findToken for a foreign issuer. An expired token needs no key, which may be gone.
// Errors: errs.BadRequest, errs.IssuerUnavailable.
func (f *revokeItem) findForeignToken(r *revoker, text string) (err error) {
	f.audited.Input = r.s.node.Hash(gate.HashToken, r.issuer.UUID, []byte(text))
	refuse := func(why string) error {
		return errs.Errorf(errs.BadRequest, "this is not a token of the foreign issuer %s: %s", r.issuer.Name, why)
	}
	t := checkedToken{foreign: r.issuer.foreign}
	if t.token, err = jose.Parse(text); err == nil {
		t.claims, err = jose.ParseClaims(t.token.Payload)
	}
	switch {
	case err != nil:
		return refuse(cmp.Or(DescribeNonJWT(text), "it is not a well-formed signed JWT"))
	case t.foreign.keyOf(t.claims.Issuer) == nil:
		return refuse("its iss belongs to another issuer; revoke it there")
	case expiredEverywhere(r.c, t.claims.Expires.Unix()+1):
		f.out.Expired = true
		return nil
	case r.ctx == nil:
	case t.foreign.Closed:
		return checkOpen(t.foreign.Foreign)
	default:
		if t, _, err = r.s.checkForeignSignature(r.ctx, r.keyWait, r.c, t.foreign, text); err != nil {
			return err
		} else if t.claims == nil {
			return refuse("its signature matches none of the issuer's current keys; if an older key signed it, " +
				"revoke it by 'jti' or 'sub'")
		}
	}
	f.setToken(r, &t)
	return nil
}

// warnOfForeignSubjects warns of a subject that was probably meant for another issuer.
func (r *revoker) warnOfForeignSubjects() {
	others := slices.DeleteFunc(r.c.View.ForeignTree.Values(nil), func(f *issuerstate.Foreign) bool { return f.Name == r.issuer.Name })
	r.warnOfUsers("'sub' starts with a foreign issuer's subject prefix, but that issuer's tokens weren't revoked; "+
		"to revoke them too, pass that issuer's name instead of this one", func(it *RevokeRequest) bool {
		return slices.ContainsFunc(others, func(f *issuerstate.Foreign) bool { return strings.HasPrefix(it.Subject, f.Rules.Prefix) })
	})
}
