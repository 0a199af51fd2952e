//go:build libcrypto && cgo && linux

package libcrypto

import (
	"crypto"
	"crypto/rand"
	"crypto/rsa"
	"errors"
	"io"
	"sync"

	"github.com/signet-kms/signet/client/redact"
)

var (
	errSign    = errors.New("libcrypto could not sign")
	errOptions = errors.New("only RSA-OAEP decryption is supported")
)

// key implements Key. libcrypto gets only well-formed requests. All others go to crypto/rsa, so that
// refusals are the same in both builds.
type key struct {
	redact.Secret
	lib *library
	std *rsa.PrivateKey

	mu  sync.RWMutex // read-locked during each call into libcrypto
	evp evpKey       // zero after Close
}

// Open copies a validated and precomputed key into libcrypto. It returns nil if the library is not in
// use or does not take the key, or if crypto/rsa cannot sign with it. The caller must close the result,
// and must not modify k.
func Open(k *rsa.PrivateKey) Key {
	l, err := loaded()
	if err != nil {
		return nil
	}
	// Validation does not test the primes. With a composite one crypto/rsa refuses to sign, whereas
	// libcrypto returns a wrong signature, which reveals the other prime.
	if _, err := rsa.SignPSS(rand.Reader, k, crypto.SHA256, make([]byte, crypto.SHA256.Size()), nil); err != nil {
		return nil
	}
	return l.open(k)
}

func (l *library) open(k *rsa.PrivateKey) Key {
	if len(k.Primes) != 2 {
		return nil
	}
	evp := newEVPKey(k)
	if evp == (evpKey{}) {
		return nil
	}
	l.keys.Add(1)
	return &key{lib: l, std: k, evp: evp}
}

func (k *key) Close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.evp != (evpKey{}) {
		k.evp.free()
		k.evp = evpKey{}
		k.lib.keys.Add(-1)
	}
}

// use calls f with libcrypto's copy of the key, and reports whether there still is one.
func (k *key) use(f func(evpKey)) bool {
	k.mu.RLock()
	defer k.mu.RUnlock()
	if k.evp == (evpKey{}) {
		return false
	}
	f(k.evp)
	return true
}

func (k *key) Public() crypto.PublicKey { return k.std.Public() }

func (k *key) Size() int { return k.std.Size() }

// Sign implements crypto.Signer. libcrypto takes PSS salts from its own generator, not from random.
func (k *key) Sign(random io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	hash, salt, ok := k.signParameters(len(digest), opts)
	sig, n := make([]byte, k.Size()), 0
	if !ok || !k.use(func(evp evpKey) { n = evp.sign(hash, salt, digest, sig) }) {
		return k.std.Sign(random, digest, opts)
	}
	if n != len(sig) {
		return nil, errSign
	}
	return sig, nil
}

// signParameters returns libcrypto's name of the hash, and the PSS salt length or -1 for PKCS #1 v1.5.
// It reports whether the request is well-formed (RFC 8017, sections 9.1.1 and 9.2).
func (k *key) signParameters(digestSize int, opts crypto.SignerOpts) (hash string, salt int, ok bool) {
	pss, isPSS := opts.(*rsa.PSSOptions)
	if opts.HashFunc() == 0 {
		return "", -1, !isPSS && digestSize > 0 && digestSize <= k.Size()-11
	}
	hash = signatureHash(opts.HashFunc())
	if hash == "" || digestSize != opts.HashFunc().Size() {
		return "", 0, false
	}
	if !isPSS {
		return hash, -1, true
	}
	// The length is always explicit, because the meaning of OpenSSL's "auto" depends on its version.
	longest := (k.std.N.BitLen()+6)/8 - digestSize - 2
	switch salt = pss.SaltLength; salt {
	case rsa.PSSSaltLengthAuto:
		salt = longest
	case rsa.PSSSaltLengthEqualsHash:
		salt = digestSize
	}
	return hash, salt, salt > 0 && salt <= longest
}

// Decrypt implements crypto.Decrypter. Every invalid ciphertext gives rsa.ErrDecryption, and is not
// tried again with crypto/rsa, which would make a failure take longer than a success.
func (k *key) Decrypt(random io.Reader, ciphertext []byte, opts crypto.DecrypterOpts) ([]byte, error) {
	o, isOAEP := opts.(*rsa.OAEPOptions)
	if !isOAEP {
		return nil, errOptions
	}
	hash := oaepHash(o.Hash)
	ok := hash != "" && o.MGFHash == 0 && len(o.Label) == 0 && len(ciphertext) == k.Size()
	plaintext, n := make([]byte, k.Size()), 0
	if !ok || !k.use(func(evp evpKey) { n = evp.decrypt(hash, ciphertext, plaintext) }) {
		return k.std.Decrypt(random, ciphertext, opts)
	}
	if n < 0 {
		return nil, rsa.ErrDecryption
	}
	return plaintext[:n], nil
}

// signatureHash returns libcrypto's name of a hash that the keyring signs with, or "".
func signatureHash(h crypto.Hash) string {
	switch h {
	case crypto.SHA224, crypto.SHA256, crypto.SHA384, crypto.SHA512, crypto.SHA3_224, crypto.SHA3_256, crypto.SHA3_384, crypto.SHA3_512:
		return h.String() // such as SHA-256 or SHA3-256, as in OpenSSL
	}
	return ""
}

// oaepHash returns libcrypto's name of a hash that the keyring decrypts with, or "".
func oaepHash(h crypto.Hash) string {
	switch h {
	case crypto.SHA1, crypto.SHA224, crypto.SHA256, crypto.SHA384, crypto.SHA512:
		return h.String()
	}
	return ""
}
