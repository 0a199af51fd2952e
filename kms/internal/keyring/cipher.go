package keyring

import (
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"

	"github.com/tink-crypto/tink-go/v2/aead/aesgcm"
	"github.com/tink-crypto/tink-go/v2/aead/chacha20poly1305"
	"github.com/tink-crypto/tink-go/v2/aead/xchacha20poly1305"
	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/secretdata"
	"github.com/tink-crypto/tink-go/v2/tink"
	chacha "golang.org/x/crypto/chacha20poly1305"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// fromTinkCipher builds the AEAD for k, or returns ErrDamaged. Tink exports a constructor only for
// AES-GCM. For ChaCha20-Poly1305 we call x/crypto directly, as Tink does internally.
func fromTinkCipher(k key.Key) (*secret, error) {
	switch k := k.(type) {
	case *aesgcm.Key:
		aead, err := aesgcm.NewAEAD(k)
		if err != nil {
			return nil, ErrDamaged
		}
		raw := clearBytes(k.KeyBytes())
		defer clear(raw)
		return newParentCipher(aead, raw)
	case *chacha20poly1305.Key:
		return fromChaCha(chacha.New, k.KeyBytes())
	case *xchacha20poly1305.Key:
		return fromChaCha(chacha.NewX, k.KeyBytes())
	}
	return nil, ErrDamaged
}

func fromChaCha(newCipher func(key []byte) (cipher.AEAD, error), key secretdata.Bytes) (*secret, error) {
	raw := clearBytes(key)
	defer clear(raw)
	aead, err := newCipher(raw)
	if err != nil {
		return nil, ErrDamaged
	}
	return newParentCipher(&randomNonce{aead: aead}, raw)
}

// parentCipher is the AEAD of a symmetric key, from which keys can also be derived.
type parentCipher struct {
	redact.Secret
	tink.AEAD
	extracted *[sha256.Size]byte // HKDF-Extract of the key, the step that all contexts share
}

func newParentCipher(aead tink.AEAD, raw []byte) (*secret, error) {
	extracted, err := hkdf.Extract(sha256.New, raw, nil)
	if err != nil {
		return nil, ErrDamaged
	}
	return &secret{aead: &parentCipher{AEAD: aead, extracted: (*[sha256.Size]byte)(extracted)}}, nil
}

// randomNonce is an AEAD that picks a fresh random nonce for each plaintext. Its output is nonce ||
// ciphertext || tag.
type randomNonce struct {
	redact.Secret
	aead cipher.AEAD
}

// Encrypt implements tink.AEAD.
func (a *randomNonce) Encrypt(plaintext, aad []byte) ([]byte, error) {
	n := a.aead.NonceSize()
	out := make([]byte, n, n+len(plaintext)+a.aead.Overhead())
	_, _ = rand.Read(out) // never fails; crypto/rand crashes the process instead
	return a.aead.Seal(out, out, plaintext, aad), nil
}

// Decrypt implements tink.AEAD.
func (a *randomNonce) Decrypt(ciphertext, aad []byte) ([]byte, error) {
	n := a.aead.NonceSize()
	if len(ciphertext) < n {
		return nil, ErrCiphertext
	}
	return a.aead.Open(nil, ciphertext[:n], ciphertext[n:], aad)
}

// symmetricKey builds a Tink encryption key from its parameters and raw bytes.
func symmetricKey(p key.Parameters, raw secretdata.Bytes) (key.Key, error) {
	switch p := p.(type) {
	case *aesgcm.Parameters:
		return aesgcm.NewKey(raw, 0, p)
	case *chacha20poly1305.Parameters:
		return chacha20poly1305.NewKey(raw, 0, p)
	case *xchacha20poly1305.Parameters:
		return xchacha20poly1305.NewKey(raw, 0, p)
	}
	return nil, ErrKeyType
}

// symmetricBytes returns the key length in bytes for type t. It returns 0 for asymmetric keys, and
// for HMAC keys, whose length varies.
func symmetricBytes(t keystate.KeyType) int {
	switch t {
	case keystate.ChaCha20, keystate.XChaCha20:
		return chacha.KeySize
	}
	return aesBytes(t)
}

// aesBytes returns the key length in bytes for an AES key type, and 0 for other types.
func aesBytes(t keystate.KeyType) int {
	switch t {
	case keystate.AES128GCM:
		return 16
	case keystate.AES256GCM:
		return 32
	}
	return 0
}
