package jwt

import (
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state/stored"
)

// checkedToken is a token with the verdict. Claims are there only if the signature
// is right.
type checkedToken struct {
	token   *jose.Token
	version *stored.KeyVersion // which the kid names, or which signed a token without one; nil: none that counts
	claims  *jose.Claims
	reason  jose.Reason
}

func (t *checkedToken) kid() string {
	if t.version == nil {
		return ""
	}
	return t.version.KID
}

func (t *checkedToken) number() uint32 {
	if t.version == nil {
		return 0
	}
	return t.version.Number
}

func (t *checkedToken) jti() string {
	if t.claims == nil {
		return ""
	}
	return t.claims.JTI
}

// signed finds the version of the issuer's key that signed a compact JWS. Whatever asks
// about a token asks here first, so that verification, introspection and revocation agree
// on which are the issuer's. counts says which versions are considered. Without u the
// signature is taken for right. Reasons: malformed, unknown_key, bad_signature. Error: the
// node's own.
//
// The kid names the version. A token without one was signed elsewhere, since every token
// that is issued here has one: so the keys that were imported are tried, and the signature
// says which of them it was. That confuses nothing. Each of them is a key of this issuer,
// whose tokens are taken under its kid as well; all have the issuer's one algorithm, which
// the header has to name; and the kid is part of what is signed, so none can be taken off.
func (i *issuerView) signed(u *keyring.Use, text string, counts func(*stored.KeyVersion) bool) (t checkedToken, reason jose.Reason, err error) {
	if t.token, err = jose.Parse(text); err != nil {
		return t, jose.ReasonMalformed, nil
	}
	candidates := i.imported
	if kid := t.token.Header.KID; kid != "" {
		candidates = nil
		if v := i.byKID[kid]; v != nil && counts(v) {
			t.version, candidates = v, []*stored.KeyVersion{v}
		}
	}
	alg, reason := jose.Alg(i.Alg), jose.ReasonUnknownKey
	for _, v := range candidates {
		if !counts(v) {
			continue
		}
		if reason = jose.ReasonBadSignature; alg.Check(&t.token.Header) != nil {
			break
		}
		good := u == nil
		if !good {
			if good, err = u.VerifyJOSE(v, alg, t.token.SigningInput, t.token.Signature); err != nil {
				return t, "", err
			}
		}
		if good {
			t.version, reason = v, jose.ReasonNone
			break
		}
	}
	if reason != jose.ReasonNone {
		return t, reason, nil
	}
	if t.claims, err = jose.ParseClaims(t.token.Payload); err != nil {
		return t, jose.ReasonMalformed, nil
	}
	return t, jose.ReasonNone, nil
}
