package jwt

import (
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// checkedToken is a parsed token and its verdict. The claims field is set only if the signature is
// valid.
type checkedToken struct {
	token   *jose.Token
	version *keystate.KeyVersion // key version named by the token's kid; without a kid, the one that verifies its signature; may be nil
	foreign *foreignView         // the issuer, if it is foreign; version is then nil
	claims  *jose.Claims
	reason  jose.Reason

	verified bool // true if the verifier accepted the form, key and signature

	foreignKey    []byte // public key that verified a foreign token, as SPKI DER
	foreignKeyBad bool   // true if that key was marked as compromised while this cluster had it

	jwt        string // the compact JWS
	opaque     bool   // true if it was presented in its opaque form
	proofError error  // the cause of the reason bad_proof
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

func (t *checkedToken) compromised() bool {
	return t.foreignKeyBad || t.version != nil && t.version.State == keystate.Compromised
}

func (t *checkedToken) jti() string {
	if t.claims == nil || t.foreign != nil && len(t.claims.JTI) > MaxRevokedName {
		return ""
	}
	return t.claims.JTI
}

// signed parses a compact JWS, or its opaque form, and finds the version of the issuer's key that
// signed it. It tries only versions for which the eligible callback returns true. If u is nil, the
// signature is assumed valid. Verification, introspection and revocation all start here, so they
// agree on which tokens are the issuer's.
//
// An invalid token gives the reason malformed, unknown_key or bad_signature. An error means that
// the node could not perform the check.
//
// The kid selects the version. Signet always sets a kid, so a token without one was signed
// elsewhere and is tried against each imported key. This is safe because those keys are already
// trusted, and each has one algorithm, which the token's header must name. An attacker
// cannot strip a kid, because the signature covers it.
func (i *IssuerView) signed(u *keyring.Use, text string, eligible func(*keystate.KeyVersion) bool) (t checkedToken, reason jose.Reason, err error) {
	t.opaque = credential.IsOpaqueToken(text)
	if t.jwt, reason, err = i.openOpaque(text); err != nil || reason != jose.ReasonNone {
		return t, reason, err
	}
	if t.token, err = jose.Parse(t.jwt); err != nil {
		return t, jose.ReasonMalformed, nil
	}
	candidates := i.imported
	if kid := t.token.Header.KID; kid != "" {
		candidates = nil
		if v := i.byKID[kid]; v != nil && eligible(v) {
			t.version, candidates = v, []*keystate.KeyVersion{v}
		}
	}
	reason = jose.ReasonUnknownKey
	for _, v := range candidates {
		if !eligible(v) {
			continue
		}
		alg := i.algOf(v)
		if reason = jose.ReasonBadSignature; alg.Check(&t.token.Header) != nil {
			continue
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

// checkOtherImports is an extra check for a token that has a valid signature but no kid. The same
// shared secret may have been imported as several key versions, and such a token matches all of
// them. The token is rejected if any of those versions is suspended or compromised. An error means
// that the node could not perform the check.
func (w *verifier) checkOtherImports(t *checkedToken) (jose.Reason, error) {
	if w.c.View.NeedsKID(&w.issuer.issued, t.version) {
		return jose.ReasonUnknownKey, nil
	}
	alg := w.issuer.algOf(t.version)
	if !alg.Symmetric() { // an asymmetric key cannot be imported twice, so no other version can hold the same key
		return jose.ReasonNone, nil
	}
	for _, v := range w.issuer.imported {
		if v == t.version || v.Compromised == 0 && v.State != keystate.Suspended {
			continue
		}
		same := v.SameKey(t.version)
		if !same && v.State != keystate.Destroyed && w.issuer.algOf(v) == alg {
			// SameKey cannot compare keys imported below feature level 3. If v also verifies the
			// token's signature, it holds the same key.
			var err error
			if same, err = w.use.VerifyJOSE(v, alg, t.token.SigningInput, t.token.Signature); err != nil {
				return jose.ReasonNone, err
			}
		}
		switch {
		case same && v.Compromised != 0:
			w.c.NoteCompromised(v)
			return jose.ReasonKeyCompromised, nil
		case same:
			return jose.ReasonUnknownKey, nil
		}
	}
	return jose.ReasonNone, nil
}

// signedBy returns the parsed token if any undestroyed version of the issuer's key signed it, and
// nil otherwise. It ignores expiry and revocation. If u is nil, the signature is assumed valid.
func (i *IssuerView) signedBy(u *keyring.Use, text string) (*checkedToken, error) {
	t, reason, err := i.signed(u, text, func(v *keystate.KeyVersion) bool { return v.State != keystate.Destroyed })
	if err != nil || reason != jose.ReasonNone {
		return nil, err
	}
	return &t, nil
}
