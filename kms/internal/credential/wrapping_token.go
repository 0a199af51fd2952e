package credential

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"strings"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/stored"
)

// A wrapping token is "sgw." followed by the base64url of 24 random bytes, its expiry in 8 bytes,
// and a MAC of both under the cluster's token key. The expiry tells a used token from an expired
// one, although the state keeps nothing of either.
const (
	wrappingPrefix = "sgw."
	wrappingSigned = tokenRandom + 8
	wrappingLength = len(wrappingPrefix) + ((wrappingSigned+tokenMAC)*8+5)/6
	wrappingDomain = "signet wrapping token mac v1"
)

// NewWrappingToken generates a wrapping token. expire is in Unix nanoseconds.
func NewWrappingToken(key stored.Secret, expire int64) Token {
	raw := binary.BigEndian.AppendUint64(random.Bytes(tokenRandom), uint64(expire))
	raw = append(raw, macOf(key, wrappingDomain, raw)...)
	return TokenOf(wrappingPrefix + base64.RawURLEncoding.EncodeToString(raw))
}

// IsWrapping reports whether t has the prefix of a wrapping token.
func (t Token) IsWrapping() bool { return strings.HasPrefix(t.Reveal(), wrappingPrefix) }

// WrappingExpiry returns the expiry of a wrapping token in Unix nanoseconds. ok is false unless t
// was made under key.
func (t Token) WrappingExpiry(key stored.Secret) (expire int64, ok bool) {
	encoded, ok := strings.CutPrefix(t.Reveal(), wrappingPrefix)
	if !ok || len(encoded) != base64.RawURLEncoding.EncodedLen(wrappingSigned+tokenMAC) {
		return 0, false
	}
	raw, err := base64.RawURLEncoding.Strict().DecodeString(encoded)
	if err != nil || len(raw) != wrappingSigned+tokenMAC || !hmac.Equal(raw[wrappingSigned:], macOf(key, wrappingDomain, raw[:wrappingSigned])) {
		return 0, false
	}
	return int64(binary.BigEndian.Uint64(raw[tokenRandom:])), true
}

// SealResponse encrypts a response under a key derived from t alone. The hash of t does not yield
// that key.
func (t Token) SealResponse(response []byte) ([]byte, error) {
	aead, err := t.responseCipher()
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, response, nil), nil
}

// OpenResponse is the inverse of SealResponse.
func (t Token) OpenResponse(sealed []byte) ([]byte, error) {
	aead, err := t.responseCipher()
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, nil, sealed, nil)
}

func (t Token) responseCipher() (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, []byte(t.Reveal()), nil, "signet wrapped response v1", 32)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
