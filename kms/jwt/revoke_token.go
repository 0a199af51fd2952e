package jwt

// This file has the decisions about revoking a single token, which jwt/revoke and the RFC 7009 endpoint share.

import (
	"cmp"
	"time"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// findJTI builds the revocation for the token with a jti.
func (f *revokeItem) findJTI(r *revoker, it *RevokeRequest) {
	f.id = r.issuer.issued.Token(it.JTI)
	f.exp = it.Expires
	f.out.JTI = it.JTI
	f.audited.JTI = it.JTI

	exp := r.issuer.plausibleExpiry(it.Expires, wallSeconds(r.c))
	if expiredEverywhere(r.c, exp) {
		f.out.Expired = true
		return
	}
	f.entry = issuerstate.Revocation{ID: f.id[:], Exp: exp}
}

// plausibleExpiry returns the exp that a caller gave for a jti, or 0 if none of the issuer's tokens can expire that
// late. A revocation without an exp is kept for the issuer's longest token lifetime. Times are in Unix seconds.
func (i *IssuerView) plausibleExpiry(exp, now int64) int64 {
	if exp > now+i.maxTokenLifetime()+jose.MaxLeeway {
		return 0
	}
	return exp
}

// findToken builds the revocation for a JWT, an opaque token, a code, or a refresh token. Errors: errs.BadRequest,
// errs.IssuerUnavailable.
func (f *revokeItem) findToken(r *revoker, u *keyring.Use, text string) error {
	switch {
	case r.issuer.foreign != nil:
		return f.findForeignToken(r, text)
	case credential.IsGrantToken(text):
		return f.findFamily(r, text)
	}
	return f.findOwnToken(r, u, text)
}

// findOwnToken checks a token's signature and builds the revocation for that token. It accepts tokens signed by a
// suspended key version, because the version may be reactivated. Error: errs.BadRequest.
func (f *revokeItem) findOwnToken(r *revoker, u *keyring.Use, text string) error {
	f.audited.Input = r.s.node.Hash(gate.HashToken, r.issuer.UUID, []byte(text))

	t, err := r.issuer.signedBy(u, text)
	switch {
	case err != nil:
		return err
	case t == nil && r.issuer.outlivedKey(r.c, text):
		f.out.Expired = true
		return nil
	case t == nil:
		return errNotOwnToken(r.issuer.Name, text)
	}

	if err := r.issuer.checkRevocable(r.c, t.claims, errs.BadRequest); err != nil {
		return err
	}
	f.setToken(r, t)
	return nil
}

func errNotOwnToken(issuer, text string) error {
	why := cmp.Or(DescribeNonJWT(text),
		"its format, key or signature is invalid; if it is another issuer's, revoke it there")
	if _, err := jose.ParseEncrypted(text); err == nil {
		why = "it is encrypted; revoke the inner token by its jti, or send this one to jwt/revocation"
	}
	return errs.Errorf(errs.BadRequest, "this is not a token of the issuer %s: %s", issuer, why)
}

// setToken builds the revocation for a token of the issuer.
func (f *revokeItem) setToken(r *revoker, t *checkedToken) {
	f.id = r.issuer.entryOf(t.claims)
	f.exp = expiryOf(t.claims)
	f.out.JTI = t.claims.JTI
	f.audited.JTI = t.jti()
	f.audited.KeyVersion = t.number()

	if expiredEverywhere(r.c, f.exp) {
		f.out.Expired = true
		return
	}
	f.entry = r.issuer.tokenEntry(t.claims)
}

// tokenEntry returns the revocation that covers a token for its whole lifetime.
func (i *IssuerView) tokenEntry(claims *jose.Claims) issuerstate.Revocation {
	id := i.entryOf(claims)
	return issuerstate.Revocation{ID: id[:], Exp: min(expiryOf(claims), issuerstate.MaxCutOff)}
}

// expiryOf returns a Unix second by which a token has expired. It adds a second because exp may have a fraction.
func expiryOf(claims *jose.Claims) int64 { return claims.Expires.Unix() + 1 }

// expiredEverywhere decides whether all nodes reject a token that expires at exp, in Unix seconds, so that it needs no
// revocation. An exp of 0 is unknown. It uses the time of the replicated state, because this node's clock may be ahead
// (invariant 11: anything that was revoked stays that way).
func expiredEverywhere(c *node.Call, exp int64) bool {
	return exp != 0 && exp+jose.MaxLeeway <= c.View.WallTime()/int64(time.Second)
}

// outlivedKey decides whether text claims to be a token of the issuer whose key version is gone, as happens to every
// token some time after a rotation. Its signature can't be checked, so its revocation may succeed only if the token
// can never verify again (invariant 11: anything that was revoked stays that way).
func (i *IssuerView) outlivedKey(c *node.Call, text string) bool {
	text, _, _ = i.openOpaque(text) // "" if it does not open
	t, err := jose.Parse(text)
	if err != nil || t.Header.KID == "" {
		return false
	}
	claims, err := jose.ParseClaims(t.Payload)
	if err != nil || claims.Issuer != i.URL {
		return false
	}

	if v := i.byKID[t.Header.KID]; v != nil {
		return v.State == keystate.Destroyed && !v.IsLost() // a backup can bring a lost version back
	}
	return expiredEverywhere(c, expiryOf(claims))
}

// checkRevocable rejects a token that the issuer's key has signed, but that would remain usable after a revocation here
// (invariant 11: anything that was revoked stays that way). The error is errs.BadRequest for another issuer's token,
// and of the kind forIDToken for an ID token.
func (i *IssuerView) checkRevocable(c *node.Call, claims *jose.Claims, forIDToken *errs.Error) error {
	// Two issuers may have imported the same key, so the signature doesn't tell them apart.
	namesOtherIssuer := claims.Issuer != i.URL && c.View.IssuerURLTaken(claims.Issuer)
	if namesOtherIssuer {
		return errs.Errorf(errs.BadRequest,
			"the token's iss does not match the issuer %s: revoke it at the issuer that it names", i.Name)
	}
	return refuseIDToken(forIDToken, claims)
}
