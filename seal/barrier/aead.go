package barrier

import (
	"crypto/cipher"
	"crypto/rand"

	"golang.org/x/crypto/chacha20"
	"golang.org/x/crypto/chacha20poly1305"
)

const (
	keySize   = chacha20poly1305.KeySize
	nonceSize = chacha20poly1305.NonceSizeX // 192 bits, long enough that random nonces do not collide
	tagSize   = chacha20poly1305.Overhead
	overhead  = nonceSize + tagSize
)

type key = [keySize]byte

// appendSealed appends nonce || ciphertext || tag to dst.
func appendSealed(dst []byte, k *key, plaintext, ad []byte) []byte {
	start := len(dst)
	dst = append(dst, make([]byte, nonceSize)...)
	nonce := dst[start:]
	_, _ = rand.Read(nonce) // never fails; crypto/rand crashes the process instead
	aead, short := messageCipher(k, nonce)
	return aead.Seal(dst, short[:], plaintext, ad)
}

// appendOpened reverses appendSealed and appends the plaintext to dst, or returns ErrOpen.
func appendOpened(dst []byte, k *key, sealed, ad []byte) ([]byte, error) {
	if len(sealed) < overhead {
		return nil, ErrOpen
	}
	aead, short := messageCipher(k, sealed[:nonceSize])
	out, err := aead.Open(dst, short[:], sealed[nonceSize:], ad)
	if err != nil {
		return nil, ErrOpen
	}
	return out, nil
}

// messageCipher returns the ChaCha20-Poly1305 cipher and nonce for one XChaCha20-Poly1305 message
// (draft-irtf-cfrg-xchacha-03, section 2.3). The first 16 nonce bytes derive a per-message key, and
// the last 8 form the new nonce.
//
// A test checks that this is equivalent to chacha20poly1305.NewX. We avoid NewX because it keeps a
// copy of the long-lived key that cannot be wiped. The cipher returned here also keeps its key, but
// that key decrypts only one message.
func messageCipher(k *key, nonce []byte) (cipher.AEAD, [chacha20poly1305.NonceSize]byte) {
	var short [chacha20poly1305.NonceSize]byte
	copy(short[4:], nonce[16:nonceSize])
	sub, err := chacha20.HChaCha20(k[:], nonce[:16])
	if err != nil {
		panic("barrier: " + err.Error()) // unreachable: HChaCha20 fails only for a wrong key or nonce length
	}
	defer clear(sub)
	aead, err := chacha20poly1305.New(sub)
	if err != nil {
		// The key length is constant, so the only possible cause is GODEBUG=fips140=only, which
		// disables this cipher.
		panic("barrier: " + err.Error())
	}
	return aead, short
}
