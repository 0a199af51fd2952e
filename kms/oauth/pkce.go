package oauth

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/profile"
)

// lacksPKCE reports whether the session's token is a code that only its nonce protects (RFC 9700, section 2.1.1).
func (w *session) lacksPKCE() bool { return w.token.Generation == 0 && w.token.Challenge == "" }

// checkNonceProtects rejects the exchange of a code without PKCE unless the response has an ID token. The client can
// detect an injected code only by the nonce in that token. Error: errs.InvalidScope.
func (w *session) checkNonceProtects() error {
	if w.lacksPKCE() && !(jose.ScopeIn(w.granted, profile.OpenID) && w.issuer.MakesIDTokens(w.token.Profile)) {
		return errs.Errorf(errs.InvalidScope, "a code without PKCE needs the scope openid, and a profile that issues ID tokens")
	}
	return nil
}

// verifierFault says why a PKCE verifier doesn't fit a code's challenge, or returns "". Either may be absent.
func verifierFault(verifier, challenge string) string {
	switch {
	case challenge == "" && verifier == "":
	case challenge == "": // an attacker may have removed it from the authorization request (RFC 9700, section 4.8.2)
		return "code_verifier was sent, but the login had no code_challenge"
	case verifier == "":
		return "code_verifier is missing, but the login had a code_challenge"
	case !validVerifier(verifier):
		return "code_verifier must be 43 to 128 letters, digits and -._~ (RFC 7636, section 4.1)"
	case verifier == challenge:
		return "code_verifier does not match the code_challenge: it is the challenge itself, " +
			"so send the text that was hashed to make it"
	case !verifies(verifier, challenge):
		return "code_verifier does not match the code_challenge"
	}
	return ""
}

// verifies reports whether a PKCE verifier fits a challenge (RFC 7636, sections 4.1 and 4.6).
func verifies(verifier, challenge string) bool {
	sum := sha256.Sum256([]byte(verifier))
	return subtle.ConstantTimeCompare([]byte(base64.RawURLEncoding.EncodeToString(sum[:])), []byte(challenge)) == 1
}

// validVerifier reports whether a verifier has the length and the characters of RFC 7636, section 4.1.
func validVerifier(text string) bool {
	const unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"
	return len(text) >= 43 && len(text) <= 128 && strings.Trim(text, unreserved) == ""
}
