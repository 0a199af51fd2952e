// Package libcrypto lets the system's OpenSSL 3 perform RSA private operations and P-256 signatures. It has an
// effect only in a Linux build with cgo and the tag libcrypto, which loads libcrypto.so.3 on first use. Building
// needs no OpenSSL headers.
//
// It never generates, validates, verifies with or returns a key, and never reads OpenSSL's
// configuration.
//
// Invariant: a [Key] gives the results of crypto/rsa, and once Close has returned, libcrypto's heap
// holds no part of it.
//
// Start reading at Open in key.go, then binding.c. The keyring's DESIGN.md has the trade-offs.
package libcrypto

import "crypto"

// DisableVariable names the environment variable that, unless empty or false, keeps the library from being
// loaded.
const DisableVariable = "SIGNET_NO_LIBCRYPTO"

// Key is an RSA private key with a copy in libcrypto's memory. It signs and decrypts like the
// *rsa.PrivateKey that it was opened from, except that Decrypt needs *rsa.OAEPOptions. It is safe for
// concurrent use. Each operation in progress occupies a thread, so the caller must limit their number.
type Key interface {
	crypto.Signer
	crypto.Decrypter
	// Size returns the length of the modulus in bytes.
	Size() int
	// Close waits for the calls that are inside libcrypto, and wipes the copy. Later operations use
	// crypto/rsa. Close may be called more than once.
	Close()
}

// ECKey is an ECDSA private key that signs in libcrypto. Its rules for concurrency and Close are those of [Key].
type ECKey interface {
	// SignASN1 is like ecdsa.SignASN1.
	SignASN1(digest []byte) ([]byte, error)
	Close()
}
