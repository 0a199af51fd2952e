package credential

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Token is the plaintext of a service or batch token. It is never stored. Only Reveal returns the text; all
// other output is redacted.
type Token struct {
	redact.Secret
	text *string // a pointer, so that fmt prints only an address when it bypasses the redacting methods
}

// A token is "sgt." followed by the base64url of 24 random bytes and an 8-byte MAC. The MAC is made
// with the cluster's token key, and lets a node that does not find a token reject a forgery without
// asking the leader. Only the token's hash in the state authenticates.
const (
	tokenPrefix = "sgt."
	tokenRandom = 24
	tokenMAC    = 8
	tokenDomain = "signet token mac v1"
)

// TokenLength is the number of characters in a token from NewToken.
const TokenLength = len(tokenPrefix) + ((tokenRandom+tokenMAC)*8+5)/6

// NewToken generates a token with a MAC under key.
func NewToken(key stored.Secret) Token { return newText(key, tokenPrefix, tokenDomain) }

// newText generates a random credential with a MAC. Tokens and secret ids use different MAC domain
// strings, so that one cannot be passed off as the other.
func newText(key stored.Secret, prefix, domain string) Token {
	raw := make([]byte, tokenRandom, tokenRandom+tokenMAC)
	_, _ = rand.Read(raw) // never fails; crypto/rand crashes the process instead
	raw = append(raw, macOf(key, domain, raw)...)
	return TokenOf(prefix + base64.RawURLEncoding.EncodeToString(raw))
}

// TokenFrom wraps a token from a request body. It trims whitespace, such as a token file's final
// newline.
func TokenFrom(text string) Token { return TokenOf(strings.TrimSpace(text)) }

// TokenOf wraps text unchanged.
func TokenOf(text string) Token { return Token{text: &text} }

func macOf(key stored.Secret, domain string, random []byte) []byte {
	m := hmac.New(sha256.New, key.Reveal())
	m.Write([]byte(domain))
	m.Write(random)
	return m.Sum(nil)[:tokenMAC]
}

// ValidToken reports whether text is a service or batch token with a valid MAC under key.
func ValidToken(key stored.Secret, text string) bool {
	return validText(key, text, tokenPrefix, tokenDomain) || SealedBatch(key, text) != nil
}

func validText(key stored.Secret, text, prefix, domain string) bool {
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

// Reveal returns the token in clear.
func (t Token) Reveal() string {
	if t.text == nil {
		return ""
	}
	return *t.text
}

// Hash returns the TokenHash of t.
func (t Token) Hash() []byte {
	h := TokenHash(t.Reveal())
	return h[:]
}

// TokenHash returns the hash under which a token is stored. The hash needs no key, because a
// token's 192 random bits cannot be guessed.
func TokenHash(token string) [32]byte {
	const domain = "signet token v1\x00"
	var buf [128]byte
	return sha256.Sum256(append(append(buf[:0], domain...), token...))
}

// AsRoot returns the record that makes t a root token without expiry or parent. now is in Unix
// nanoseconds.
func (t Token) AsRoot(now int64) authstate.Token {
	return authstate.Token{Hash: t.Hash(), Accessor: random.Text(24), Policies: []string{"root"}, DisplayName: "root", Path: authstate.RootPath, Created: now}
}
