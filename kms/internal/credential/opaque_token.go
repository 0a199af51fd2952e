package credential

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"strings"

	"github.com/tink-crypto/tink-go/v2/daead/subtle"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/stored"
)

// An opaque access token is its prefix, followed by the base64url of a signed JWT under AES-SIV (RFC 5297).
// Zero bytes after the JWT make the token's length a multiple of opaqueStep, so that it tells little about
// the claims.
const (
	opaquePrefix = "sgo."
	opaqueStep   = 256
	opaqueTag    = 16
)

// Errors of [OpaqueKey.Open].
var (
	ErrOpaqueForm = errors.New("the opaque token is truncated, or contains extra text")
	ErrOpaqueKey  = errors.New("the opaque token can't be decrypted: it was modified, or it comes from another issuer")
)

// IsOpaqueToken reports whether text has the prefix of an opaque access token.
func IsOpaqueToken(text string) bool { return strings.HasPrefix(text, opaquePrefix) }

// HasOpaqueLen reports whether text is as long as an opaque token can be.
func HasOpaqueLen(text string) bool { return len(text)%opaqueStep == 0 && len(text) <= jose.MaxToken }

// OpaqueLen returns the length of the opaque form of a JWT of n bytes.
func OpaqueLen(n int) int {
	return (len(opaquePrefix) + base64.RawURLEncoding.EncodedLen(opaqueTag+n) + opaqueStep - 1) / opaqueStep * opaqueStep
}

// OpaqueKey seals and opens the opaque tokens of one issuer. It is safe for concurrent use.
type OpaqueKey struct {
	redact.Secret
	cipher *subtle.AESSIV
}

// NewOpaqueKey derives an issuer's key from the cluster's token key and the issuer's UUID.
func NewOpaqueKey(key stored.Secret, issuer string) (*OpaqueKey, error) {
	derived, err := hkdf.Key(sha256.New, key.Reveal(), nil, "signet opaque token v1\x00"+issuer, subtle.AESSIVKeySize)
	if err != nil {
		return nil, err
	}
	cipher, err := subtle.NewAESSIV(derived)
	return &OpaqueKey{cipher: cipher}, err
}

// Seal returns the opaque form of a signed JWT.
func (k *OpaqueKey) Seal(jwt []byte) ([]byte, error) {
	size := OpaqueLen(len(jwt))
	padded := make([]byte, base64.RawURLEncoding.DecodedLen(size-len(opaquePrefix))-opaqueTag)
	copy(padded, jwt)
	sealed, err := k.cipher.EncryptDeterministically(padded, []byte(opaquePrefix))
	return base64.RawURLEncoding.AppendEncode(append(make([]byte, 0, size), opaquePrefix...), sealed), err
}

// Open returns the JWT if text is exactly what Seal returned for it. Errors: ErrOpaqueForm, ErrOpaqueKey.
func (k *OpaqueKey) Open(text string) (string, error) {
	if !IsOpaqueToken(text) || !HasOpaqueLen(text) {
		return "", ErrOpaqueForm
	}
	encoded := text[len(opaquePrefix):]
	sealed, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || base64.RawURLEncoding.EncodedLen(len(sealed)) != len(encoded) { // the decoder skips line breaks
		return "", ErrOpaqueForm
	}
	padded, err := k.cipher.DecryptDeterministically(sealed, []byte(opaquePrefix))
	if err != nil {
		return "", ErrOpaqueKey
	}
	jwt, _, _ := bytes.Cut(padded, []byte{0})
	return string(jwt), nil
}
