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
	version *keystate.KeyVersion // the version that the kid names or, without a kid, that verifies it; may be nil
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
	if t.version == nil {
		return t.foreignKeyBad
	}
	return t.version.State == keystate.Compromised
}

// jti returns the token's jti for the audit log. It omits a foreign jti that is too long.
func (t *checkedToken) jti() string {
	if t.claims == nil {
		return ""
	}
	if t.foreign != nil && len(t.claims.JTI) > MaxRevokedName {
		return ""
	}
	return t.claims.JTI
}

// versionFilter selects the key versions that a signature is checked against.
type versionFilter func(*keystate.KeyVersion) bool

// acceptedOrCompromised is the filter for verification. It includes retired versions, because a token remains
// verifiable across rotations (invariant 12). It includes compromised versions only so that checkClaims can report
// key_compromised. The tokens of all other versions get unknown_key.
func acceptedOrCompromised(v *keystate.KeyVersion) bool {
	return v.State.Accepts() || v.State == keystate.Compromised
}

// notDestroyed is the filter for revocation and jwt/status. A suspended version may become active again, and the key
// of a pending one may have leaked.
func notDestroyed(v *keystate.KeyVersion) bool { return v.State != keystate.Destroyed }

// checkSignature parses a compact JWS, or its opaque form, and finds the eligible version of the issuer's key that
// signed it. If u is nil, the signature is assumed valid. Verification, introspection, and revocation all start here,
// so they agree on which tokens are the issuer's. The claims are parsed last, so forged claims reach neither the
// audit log nor the response.
//
// An invalid token gives the reason malformed, unknown_key, or bad_signature. An error means that the node could not
// perform the check.
func (i *IssuerView) checkSignature(
	u *keyring.Use, text string, eligible versionFilter,
) (t checkedToken, reason jose.Reason, err error) {
	t.opaque = credential.IsOpaqueToken(text)
	t.jwt, reason, err = i.openOpaque(text)
	if err != nil || reason != jose.ReasonNone {
		return t, reason, err
	}

	t.token, err = jose.Parse(t.jwt)
	if err != nil {
		return t, jose.ReasonMalformed, nil
	}

	if t.token.Header.KID == "" {
		t.version, reason, err = i.verifyWithoutKID(u, t.token, eligible)
	} else {
		t.version, reason, err = i.verifyByKID(u, t.token, eligible)
	}
	if err != nil || reason != jose.ReasonNone {
		return t, reason, err
	}

	t.claims, err = jose.ParseClaims(t.token.Payload)
	if err != nil {
		return t, jose.ReasonMalformed, nil
	}
	return t, jose.ReasonNone, nil
}

// verifyByKID checks a token against the version that its kid names. It returns that version even if the signature
// is wrong, for the audit record.
func (i *IssuerView) verifyByKID(
	u *keyring.Use, token *jose.Token, eligible versionFilter,
) (*keystate.KeyVersion, jose.Reason, error) {
	v := i.byKID[token.Header.KID]
	if v == nil || !eligible(v) {
		return nil, jose.ReasonUnknownKey, nil
	}

	valid, err := i.hasSigned(u, v, token)
	if err != nil {
		return v, "", err
	}
	if !valid {
		return v, jose.ReasonBadSignature, nil
	}
	return v, jose.ReasonNone, nil
}

// verifyWithoutKID tries each imported version. Signet always sets a kid, so this token was signed elsewhere. Trying
// several keys is safe because each is already trusted. An attacker can't strip a kid, because the signature covers it.
func (i *IssuerView) verifyWithoutKID(
	u *keyring.Use, token *jose.Token, eligible versionFilter,
) (*keystate.KeyVersion, jose.Reason, error) {
	reason := jose.ReasonUnknownKey
	for _, v := range i.imported {
		if !eligible(v) {
			continue
		}

		valid, err := i.hasSigned(u, v, token)
		if err != nil {
			return nil, "", err
		}
		if valid {
			return v, jose.ReasonNone, nil
		}
		reason = jose.ReasonBadSignature
	}
	return nil, reason, nil
}

// hasSigned decides whether version v signed a token. The algorithm comes from the version and never from the token,
// so nobody can forge a JWT that its profile doesn't allow (invariant 12). If u is nil, it checks only the algorithm.
func (i *IssuerView) hasSigned(u *keyring.Use, v *keystate.KeyVersion, token *jose.Token) (bool, error) {
	alg := i.algOf(v)
	if alg.Check(&token.Header) != nil {
		return false, nil
	}
	if u == nil {
		return true, nil
	}
	return u.VerifyJOSE(v, alg, token.SigningInput, token.Signature)
}

// checkOtherImports is an extra check for a token that has a valid signature but no kid. The same shared secret may
// have been imported as several versions, and such a token matches all of them. It is rejected if any of them is
// suspended or compromised, so that a compromised secret stays that way (invariant 11).
func (w *verifier) checkOtherImports(t *checkedToken) (jose.Reason, error) {
	if w.c.View.NeedsKID(&w.issuer.issued, t.version) {
		return jose.ReasonUnknownKey, nil
	}
	if !w.issuer.algOf(t.version).Symmetric() {
		return jose.ReasonNone, nil // an asymmetric key can't be imported twice
	}

	for _, v := range w.issuer.imported {
		compromised := v.Compromised != 0
		disabled := compromised || v.State == keystate.Suspended
		if v == t.version || !disabled {
			continue
		}

		same, err := w.sharesSecret(v, t)
		switch {
		case err != nil:
			return "", err
		case same && compromised:
			w.c.NoteCompromised(v)
			return jose.ReasonKeyCompromised, nil
		case same:
			return jose.ReasonUnknownKey, nil
		}
	}
	return jose.ReasonNone, nil
}

// sharesSecret reports whether v has the same secret as the version that verified t.
func (w *verifier) sharesSecret(v *keystate.KeyVersion, t *checkedToken) (bool, error) {
	if v.SameKey(t.version) {
		return true, nil
	}
	if v.State == keystate.Destroyed {
		return false, nil
	}

	// SameKey can't compare keys that were imported below feature level 3.
	return w.issuer.hasSigned(w.use, v, t.token)
}

// signedBy returns the parsed token if any undestroyed version of the issuer's key signed it, and
// nil otherwise. It ignores expiry and revocation. If u is nil, the signature is assumed valid.
func (i *IssuerView) signedBy(u *keyring.Use, text string) (*checkedToken, error) {
	t, reason, err := i.checkSignature(u, text, notDestroyed)
	if err != nil || reason != jose.ReasonNone {
		return nil, err
	}
	return &t, nil
}
