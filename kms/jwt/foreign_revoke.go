package jwt

import (
	"cmp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/state/btree"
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

// findForeignToken is findOwnToken for a foreign issuer. Errors: errs.BadRequest, errs.IssuerUnavailable.
func (f *revokeItem) findForeignToken(r *revoker, text string) error {
	f.audited.Input = r.s.node.Hash(gate.HashToken, r.issuer.UUID, []byte(text))

	foreign := r.issuer.foreign
	t, err := foreign.parseForRevocation(text)
	if err != nil {
		return err
	}
	if expiredEverywhere(r.c, expiryOf(t.claims)) { // this needs no key, which may be gone
		f.out.Expired = true
		return nil
	}

	if checksSignatures := r.ctx != nil; checksSignatures {
		if err := checkOpen(foreign.Foreign); err != nil {
			return err
		}
		t, _, err = r.s.checkForeignSignature(r.ctx, r.keyWait, r.c, foreign, text)
		if err != nil {
			return err
		}
		if t.claims == nil {
			return foreign.errNotItsToken("its signature matches none of the issuer's current keys; " +
				"if an older key signed it, revoke it by 'jti' or 'sub'")
		}
	}

	f.setToken(r, &t)
	return nil
}

// parseForRevocation reads a token without checking its signature. It rejects a token with another iss, which would
// remain usable after a revocation here (invariant 11: anything that was revoked stays that way). Error:
// errs.BadRequest.
func (f *foreignView) parseForRevocation(text string) (t checkedToken, err error) {
	t.foreign = f
	t.token, err = jose.Parse(text)
	if err == nil {
		t.claims, err = jose.ParseClaims(t.token.Payload)
	}
	if err != nil {
		return t, f.errNotItsToken(cmp.Or(DescribeNonJWT(text), "it is not a well-formed signed JWT"))
	}

	if f.keyOf(t.claims.Issuer) == nil {
		return t, f.errNotItsToken("its iss belongs to another issuer; revoke it there")
	}
	return t, nil
}

func (f *foreignView) errNotItsToken(why string) error {
	return errs.Errorf(errs.BadRequest, "this is not a token of the foreign issuer %s: %s", f.Name, why)
}

// warnOfForeignSubjects warns of a subject that was probably meant for another issuer.
func (r *revoker) warnOfForeignSubjects() {
	others := slices.DeleteFunc(btree.Values(r.c.View.ForeignTree, nil), func(f *issuerstate.Foreign) bool { return f.Name == r.issuer.Name })
	r.warnOfUsers("'sub' starts with a foreign issuer's subject prefix, but that issuer's tokens weren't revoked; "+
		"to revoke them too, pass that issuer's name instead of this one", func(it *RevokeRequest) bool {
		return slices.ContainsFunc(others, func(f *issuerstate.Foreign) bool { return strings.HasPrefix(it.Subject, f.Rules.Prefix) })
	})
}
