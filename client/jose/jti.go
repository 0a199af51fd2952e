package jose

import "strings"

// Kind is what the form of a jti says about a token of Signet. Callers cannot influence a jti, and the
// signature covers it, so no profile can make a token of one kind pass for another.
type Kind string

// The kinds. Each value is the prefix of the jti.
const (
	Plain   Kind = ""      // any token without a kind of its own
	IDToken Kind = "id~"   // an ID token of the token endpoint, which no check of an access token accepts
	Bound   Kind = "dpop~" // an access token that needs a proof of the key in cnf.jkt (RFC 9449)
)

// NewJTI encodes 128 random bits as 22 base64url characters, after the kind's prefix. Every token
// Signet issues has a jti of this form.
func NewJTI(kind Kind, random *[16]byte) string { return string(kind) + b64.EncodeToString(random[:]) }

// Kind returns the kind of a token of one of Signet's own issuers.
func (c *Claims) Kind() Kind {
	kind, _ := kindOf(c.JTI)
	return kind
}

// issuedHere reports whether jti has the form that NewJTI produces, which suggests that Signet
// issued the token. Other issuers typically use UUIDs, custom formats, or no jti.
func issuedHere(jti string) bool {
	_, ok := kindOf(jti)
	return ok
}

func kindOf(jti string) (Kind, bool) {
	for _, kind := range [...]Kind{Plain, IDToken, Bound} {
		if random, ok := strings.CutPrefix(jti, string(kind)); ok && len(random) == b64.EncodedLen(16) {
			if _, err := b64.DecodeString(random); err == nil {
				return kind, true
			}
		}
	}
	return Plain, false
}
