package credential

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state"
)

// Token is an auth token in clear, on its way to the one who asked for it. It is
// never stored. It redacts itself everywhere but in Reveal.
type Token struct {
	redact.Secret
	text *string // behind a pointer: fmt would print a string field of an enclosing struct
}

// A token is "sgt." and the base64url of 24 random bytes and an 8-byte MAC of
// them under the cluster's token key: 192 bits to guess, and a forged one is
// told from a real one without a look at the state. The MAC is no authorisation;
// that is the lookup of the whole token's hash.
const (
	tokenPrefix = "sgt."
	tokenRandom = 24
	tokenMAC    = 8
	tokenDomain = "signet token mac v1"
)

func NewToken(key state.Secret) Token { return newText(key, tokenPrefix, tokenDomain) }

// newText makes a random text with a MAC over it. Each sort of text has a domain of
// its own, so that none passes for another.
func newText(key state.Secret, prefix, domain string) Token {
	raw := make([]byte, tokenRandom, tokenRandom+tokenMAC)
	_, _ = rand.Read(raw) // does not fail: crypto/rand ends the process instead
	raw = append(raw, macOf(key, domain, raw)...)
	return TokenOf(prefix + base64.RawURLEncoding.EncodeToString(raw))
}

// TokenFrom wraps a token that a caller sent in a body, perhaps as a file has it, with
// the end of its line.
func TokenFrom(text string) Token { return TokenOf(strings.TrimSpace(text)) }

func TokenOf(text string) Token { return Token{text: &text} }

func macOf(key state.Secret, domain string, random []byte) []byte {
	m := hmac.New(sha256.New, key)
	m.Write([]byte(domain))
	m.Write(random)
	return m.Sum(nil)[:tokenMAC]
}

// ValidToken says whether this cluster made text, as far as its MAC tells.
func ValidToken(key state.Secret, text string) bool {
	return validText(key, text, tokenPrefix, tokenDomain)
}

func validText(key state.Secret, text, prefix, domain string) bool {
	encoded, ok := strings.CutPrefix(text, prefix)
	if !ok || len(encoded) != base64.RawURLEncoding.EncodedLen(tokenRandom+tokenMAC) {
		return false
	}
	var raw [tokenRandom + tokenMAC]byte
	if _, err := base64.RawURLEncoding.Strict().Decode(raw[:], []byte(encoded)); err != nil {
		return false
	}
	return hmac.Equal(raw[tokenRandom:], macOf(key, domain, raw[:tokenRandom]))
}

// Reveal returns the token itself, for the answer to the one who asked for it.
func (t Token) Reveal() string {
	if t.text == nil {
		return ""
	}
	return *t.text
}

func (t Token) Hash() []byte {
	h := TokenHash(t.Reveal())
	return h[:]
}

// TokenHash is all that is stored of a token. A token holds 192 random bits, so
// a plain hash hides it.
func TokenHash(token string) [32]byte {
	const domain = "signet token v1\x00"
	var buf [128]byte
	return sha256.Sum256(append(append(buf[:0], domain...), token...))
}
