package keyring

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"

	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/secretdata"
	"github.com/tink-crypto/tink-go/v2/tink"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// newAEAD returns the cipher of type t with the given key, which is either a stored or a derived one.
// Errors: ErrKeyType, ErrDamaged.
func newAEAD(t keystate.KeyType, key []byte) (cipher.AEAD, error) {
	a := algorithmOf(t)
	if a.newCipher == nil {
		return nil, ErrKeyType
	}

	aead, err := a.newCipher(key)
	if err != nil {
		return nil, ErrDamaged
	}
	return aead, nil
}

func newAESGCM(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCM(block)
}

// fromTinkCipher builds the cipher for a key whose parameters match t. Error: ErrDamaged.
func fromTinkCipher(t keystate.KeyType, k key.Key) (*secret, error) {
	symmetric, ok := k.(tinkSymmetricKey)
	if !ok {
		return nil, ErrDamaged
	}
	raw := clearBytes(symmetric.KeyBytes())
	defer clear(raw)

	aead, err := newAEAD(t, raw)
	if err != nil {
		return nil, ErrDamaged
	}
	return newParentCipher(&randomNonce{aead: aead}, raw)
}

// tinkSymmetricKey is the Tink key of any AEAD type.
type tinkSymmetricKey interface {
	key.Key
	KeyBytes() secretdata.Bytes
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

// symmetricKey builds the Tink key of an AEAD type from its raw bytes.
func symmetricKey(t keystate.KeyType, raw secretdata.Bytes) (key.Key, error) {
	newTinkKey := algorithmOf(t).newTinkKey
	if newTinkKey == nil {
		return nil, ErrKeyType
	}

	p, err := parameters(t)
	if err != nil {
		return nil, err
	}
	return newTinkKey(raw, p)
}

// withoutID adapts one of Tink's NewKey functions to algorithm.newTinkKey. A key without an output prefix has no ID.
func withoutID[P key.Parameters, K tinkSymmetricKey](
	newKey func(raw secretdata.Bytes, id uint32, p P) (K, error),
) func(secretdata.Bytes, key.Parameters) (key.Key, error) {
	return func(raw secretdata.Bytes, p key.Parameters) (key.Key, error) {
		own, ok := p.(P)
		if !ok {
			return nil, ErrKeyType
		}
		return newKey(raw, 0, own)
	}
}
