package keyring

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"fmt"

	"github.com/signet-kms/signet/kms/state/keystate"
)

// CheckOAEP returns ErrUnsupported unless an RSA key of type t can encrypt a plaintext of the given
// length with that associated data. There must be none: Vault's OAEP label is always empty, and
// ignoring the data would promise a binding that does not exist.
func CheckOAEP(t keystate.KeyType, length int, aad []byte) error {
	if len(aad) != 0 {
		return unsupported(t, "associated_data: omit it, or use an AEAD key such as aes256-gcm96")
	}
	if longest := rsaBits(t)/8 - 2*sha256.Size - 2; length > longest { // RFC 8017, section 7.1.1
		return unsupported(t, fmt.Sprintf("plaintexts of more than %d bytes, and this one has %d: encrypt it with a data key", longest, length))
	}
	return nil
}

// encryptOAEP encrypts with RSAES-OAEP, SHA-256 and MGF1-SHA-256. It uses only v's public key.
func (s *session) encryptOAEP(v *keystate.KeyVersion, plaintext, aad []byte) ([]byte, error) {
	if err := CheckOAEP(v.Type, len(plaintext), aad); err != nil {
		return nil, err
	}
	e, err := s.lookup(v)
	if err != nil {
		return nil, err
	}
	return rsa.EncryptOAEP(sha256.New(), rand.Reader, e.public.rsa, plaintext, nil)
}

// decryptOAEP reverses encryptOAEP. Every failure is ErrCiphertext, and both libraries check the
// padding in constant time, so that a caller learns nothing about the cause (Manger 2001).
func (x *secret) decryptOAEP(ciphertext []byte) ([]byte, error) {
	if len(ciphertext) != x.rsa.Size() { // crypto/rsa would accept a ciphertext without its leading zeros
		return nil, ErrCiphertext
	}
	plaintext, err := x.rsaKey().Decrypt(nil, ciphertext, &rsa.OAEPOptions{Hash: crypto.SHA256})
	if err != nil {
		return nil, ErrCiphertext
	}
	return plaintext, nil
}
