package keyring

import (
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Encrypt encrypts plaintext, which may be empty, with aad as associated data. It returns nonce ||
// ciphertext || 16-byte tag. The nonce is always random: 12 bytes for AES-GCM (SP 800-38D) and
// ChaCha20-Poly1305 (RFC 8439), 24 for XChaCha20-Poly1305 (draft-irtf-cfrg-xchacha-03). With
// 12-byte nonces, the caller must limit each version to 2^32 encryptions across all nodes.
//
// An RSA key encrypts with OAEP instead, within the limits of CheckOAEP. That needs no private key.
// Errors: ErrClosed, pass.ErrWrongUse, ErrSealed, ErrKeyType, ErrUnsupported, ErrDamaged.
func (u *Use) Encrypt(v *keystate.KeyVersion, plaintext, aad []byte) ([]byte, error) {
	release, err := u.acquireCPU(v)
	if err != nil {
		return nil, err
	}
	defer release()

	s, err := u.admitCipher(pass.Encrypt, v, "encryption")
	if err != nil {
		return nil, err
	}
	return u.encrypt(s, v, plaintext, aad)
}

// Decrypt reverses Encrypt, given the same aad. On success the plaintext is non-nil, even if it is
// empty. Errors: those of Encrypt, and ErrCiphertext if decryption fails.
func (u *Use) Decrypt(v *keystate.KeyVersion, ciphertext, aad []byte) ([]byte, error) {
	release, err := u.acquireCPU(v)
	if err != nil {
		return nil, err
	}
	defer release()

	s, err := u.admitCipher(pass.Decrypt, v, "decryption")
	if err != nil {
		return nil, err
	}
	return u.decrypt(s, v, ciphertext, aad)
}

// Rewrap decrypts ciphertext with one key version and re-encrypts it with another, using the same
// aad. The two versions must belong to the same key, and may be equal. The plaintext is never
// exposed. Errors are the same as for Decrypt.
func (u *Use) Rewrap(from, to *keystate.KeyVersion, ciphertext, aad []byte) ([]byte, error) {
	release, err := u.acquireCPU(from)
	if err != nil {
		return nil, err
	}
	defer release()

	if _, err := u.admitCipher(pass.Rewrap, from, "rewrapping"); err != nil {
		return nil, err
	}
	s, err := u.admitCipher(pass.Rewrap, to, "rewrapping")
	if err != nil {
		return nil, err
	}
	plaintext, err := u.decrypt(s, from, ciphertext, aad)
	if err != nil {
		return nil, err
	}
	defer clear(plaintext)
	return u.encrypt(s, to, plaintext, aad)
}

func (u *Use) encrypt(s *session, v *keystate.KeyVersion, plaintext, aad []byte) ([]byte, error) {
	if v.Type.RSA() {
		return s.encryptOAEP(v, plaintext, aad)
	}
	x, err := u.secret(s, v)
	if err != nil {
		return nil, err
	}
	return x.aead.Encrypt(plaintext, aad)
}

func (u *Use) decrypt(s *session, v *keystate.KeyVersion, ciphertext, aad []byte) ([]byte, error) {
	x, err := u.secret(s, v)
	if err != nil {
		return nil, err
	}
	if !v.Type.RSA() {
		return x.decrypt(ciphertext, aad)
	}
	if err := CheckOAEP(v.Type, 0, aad); err != nil {
		return nil, err
	}
	return x.decryptOAEP(ciphertext)
}

func (x *secret) decrypt(ciphertext, aad []byte) ([]byte, error) {
	plaintext, err := x.aead.Decrypt(ciphertext, aad)
	if err != nil {
		return nil, ErrCiphertext // hide Tink's error, which would reveal why decryption failed
	}
	if plaintext == nil {
		plaintext = []byte{}
	}
	return plaintext, nil
}

// admitCipher is like admit, and also checks that v's type encrypts.
func (u *Use) admitCipher(action pass.Action, v *keystate.KeyVersion, operation string) (*session, error) {
	s, err := u.admit(action, v)
	switch {
	case err != nil:
		return nil, err
	case !v.Type.Known():
		return nil, unknownType(v.Type)
	case !v.Type.Encrypts():
		return nil, unsupported(v.Type, operation)
	case v.Device != nil: // the public key could encrypt, but nothing could decrypt the result
		return nil, ErrDeviceKey
	}
	return s, nil
}
