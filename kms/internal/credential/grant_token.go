package credential

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"strings"

	"github.com/tink-crypto/tink-go/v2/daead/subtle"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/stored"
)

// An authorization code or a refresh token is its prefix, followed by the base64url of its content
// under AES-SIV (RFC 5297). Equal content gives equal text, so a token can be given out again
// without being stored.
//
// The content is a format byte, the family ID, the generation in 4 bytes, and texts that each follow
// their length as a varint: see GrantToken.texts. The audiences are the remaining texts.
const (
	codePrefix    = "sgc."
	refreshPrefix = "sgr."
	grantFormat   = 1
	longFormat    = 2 // has a nonce or a key's thumbprint; only nodes of feature level 10 open it
	lateFormat    = 3 // longFormat, for a token with BoundLate
	grantHead     = 1 + 16 + 4
)

// MaxGrantToken is the maximum length of an authorization code or a refresh token. Common servers
// accept a URL of 8 KiB, in which a code must fit.
const MaxGrantToken = 6 << 10

// bindingRoom is how much a refresh token grows when a refresh binds it to a key.
const bindingRoom = 64

// GrantToken is the content of an authorization code or a refresh token.
type GrantToken struct {
	redact.Secret
	Family     [16]byte // random, and stored only as FamilyHash
	Generation uint32   // 0 for an authorization code

	Profile, Subject, Client, Scope string
	Audience                        []string
	Identity                        string // identity and per_login claims as a JSON object, or empty
	RedirectURI, Challenge, Nonce   string // only in an authorization code
	KeyThumbprint                   string // of the DPoP key that the token is bound to, or empty

	// BoundLate is set if the login had a refresh token without a key. Each holder of that one may have bound a
	// successor to a key of their own.
	BoundLate bool
}

// VouchingKey returns the thumbprint of the one key that all tokens of the login are bound to, or "".
func (t *GrantToken) VouchingKey() string {
	if t.BoundLate {
		return ""
	}
	return t.KeyThumbprint
}

func (t *GrantToken) texts(format byte) []*string {
	texts := []*string{&t.Profile, &t.Subject, &t.Client, &t.Scope, &t.Identity, &t.RedirectURI, &t.Challenge}
	if format != grantFormat {
		texts = append(texts, &t.Nonce, &t.KeyThumbprint)
	}
	return texts
}

// FamilyHash returns the stored form of the family ID. A snapshot has the key that seals tokens, but
// without the ID it is not enough to make one.
func (t *GrantToken) FamilyHash() [8]byte {
	sum := sha256.Sum256(append([]byte("signet family v1\x00"), t.Family[:]...))
	return [8]byte(sum[:])
}

// IsGrantToken reports whether text has the prefix of an authorization code or a refresh token.
func IsGrantToken(text string) bool {
	return strings.HasPrefix(text, refreshPrefix) || strings.HasPrefix(text, codePrefix)
}

func (t *GrantToken) prefix() string {
	if t.Generation == 0 {
		return codePrefix
	}
	return refreshPrefix
}

// grantCipher derives an issuer's cipher from the cluster's token key and the issuer's UUID.
func grantCipher(key stored.Secret, issuer string) (*subtle.AESSIV, error) {
	derived, err := hkdf.Key(sha256.New, key.Reveal(), nil, "signet grant token v1\x00"+issuer, subtle.AESSIVKeySize)
	if err != nil {
		return nil, err
	}
	return subtle.NewAESSIV(derived)
}

// Seal returns the token's text. key is the cluster's token key, and issuer the issuer's UUID.
func (t *GrantToken) Seal(key stored.Secret, issuer string) (Token, error) {
	format := byte(grantFormat)
	switch {
	case t.BoundLate:
		format = lateFormat
	case t.Nonce != "" || t.KeyThumbprint != "":
		format = longFormat
	}
	b := binary.BigEndian.AppendUint32(append(append(make([]byte, 0, 256), format), t.Family[:]...), t.Generation)
	add := func(text string) { b = append(binary.AppendUvarint(b, uint64(len(text))), text...) }
	for _, text := range t.texts(format) {
		add(*text)
	}
	for _, audience := range t.Audience {
		add(audience)
	}
	cipher, err := grantCipher(key, issuer)
	if err != nil {
		return Token{}, err
	}
	sealed, err := cipher.EncryptDeterministically(b, []byte(t.prefix()))
	return TokenOf(t.prefix() + base64.RawURLEncoding.EncodeToString(sealed)), err
}

// OpenGrantToken is the inverse of Seal. It returns nil unless text is exactly what Seal returned
// for this issuer.
func OpenGrantToken(key stored.Secret, issuer, text string) *GrantToken {
	if !IsGrantToken(text) || len(text) > MaxGrantToken+bindingRoom || strings.ContainsAny(text, "\r\n") { // the decoder skips line breaks
		return nil
	}
	prefix := text[:len(refreshPrefix)]
	sealed, err := base64.RawURLEncoding.Strict().DecodeString(text[len(prefix):])
	if err != nil {
		return nil
	}
	cipher, err := grantCipher(key, issuer)
	if err != nil {
		return nil
	}
	b, err := cipher.DecryptDeterministically(sealed, []byte(prefix))
	if err != nil || len(b) < grantHead || b[0] < grantFormat || b[0] > lateFormat {
		return nil
	}
	t := &GrantToken{Family: [16]byte(b[1:]), Generation: binary.BigEndian.Uint32(b[17:]), BoundLate: b[0] == lateFormat}
	fields := t.texts(b[0])
	for n, rest := 0, b[grantHead:]; len(rest) > 0; n++ {
		size, width := binary.Uvarint(rest)
		if width <= 0 || size > uint64(len(rest)-width) {
			return nil
		}
		text := string(rest[width : width+int(size)])
		if rest = rest[width+int(size):]; n < len(fields) {
			*fields[n] = text
		} else {
			t.Audience = append(t.Audience, text)
		}
	}
	return t
}
