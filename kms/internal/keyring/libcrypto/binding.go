//go:build libcrypto && cgo && linux

package libcrypto

/*
#cgo CFLAGS: -Wall -fstack-protector-strong
#cgo LDFLAGS: -ldl
#include "binding.h"
*/
import "C"

import (
	"crypto/ecdsa"
	"crypto/rsa"
	"encoding/binary"
	"errors"
	"math/big"
	"slices"
	"unsafe"
)

// evpKey is a key in libcrypto's memory. The zero value is no key.
type evpKey struct{ p unsafe.Pointer }

// openLibrary loads and initializes the library, and returns its version, such as "OpenSSL 3.0.19".
func openLibrary(file string, oldest uint32) (string, error) {
	var text [256]C.char
	if C.signet_load(cString(file), C.ulong(oldest), &text[0], C.size_t(len(text))) == 0 {
		return "", errors.New(C.GoString(&text[0]))
	}
	return C.GoString(&text[0]), nil
}

// newEVPKey copies a precomputed key of two primes into libcrypto. It returns no key on failure.
func newEVPKey(k *rsa.PrivateKey) evpKey {
	numbers := [C.SIGNET_KEY_PARTS]*big.Int{
		k.N, big.NewInt(int64(k.E)), k.D, k.Primes[0], k.Primes[1], k.Precomputed.Dp, k.Precomputed.Dq, k.Precomputed.Qinv,
	}
	size := k.Size()
	parts := make([]byte, len(numbers)*size)
	defer clear(parts)
	for i, n := range numbers {
		if n == nil || n.BitLen() > 8*size {
			return evpKey{}
		}
		toNativeOrder(n.FillBytes(parts[i*size : (i+1)*size]))
	}
	return evpKey{C.signet_key_new(cBytes(parts), C.size_t(size))}
}

func (k evpKey) free() { C.signet_key_free(k.p) }

// sign writes a signature to out, and returns its length or -1. A negative salt selects PKCS #1 v1.5.
func (k evpKey) sign(hash string, salt int, digest, out []byte) int {
	return int(C.signet_sign(k.p, cString(hash), C.int(salt), cBytes(digest), C.size_t(len(digest)), cBytes(out), C.size_t(len(out))))
}

// decrypt writes the plaintext to out, and returns its length or -1.
func (k evpKey) decrypt(hash string, ciphertext, out []byte) int {
	return int(C.signet_decrypt(k.p, cString(hash), cBytes(ciphertext), C.size_t(len(ciphertext)), cBytes(out), C.size_t(len(out))))
}

// p256Context is a copy of a P-256 key in libcrypto's memory, for one signature at a time.
type p256Context struct{ p unsafe.Pointer }

// newP256Context returns the zero value on failure.
func newP256Context(k *ecdsa.PrivateKey) p256Context {
	scalar, err := k.Bytes()
	if err != nil {
		return p256Context{}
	}
	scalar = slices.Clone(scalar) // Bytes returns the memory that crypto/ecdsa signs with
	defer clear(scalar)

	toNativeOrder(scalar)
	return p256Context{C.signet_p256_new(cBytes(scalar), C.size_t(len(scalar)))}
}

func (c p256Context) free() { C.signet_p256_free(c.p) }

// sign writes a DER signature to out, and returns its length or -1.
func (c p256Context) sign(digest, out []byte) int {
	return int(C.signet_p256_sign(c.p, cBytes(digest), C.size_t(len(digest)), cBytes(out), C.size_t(len(out))))
}

// toNativeOrder converts a big-endian number to the machine's byte order, in place.
func toNativeOrder(number []byte) {
	if binary.NativeEndian.Uint16([]byte{1, 0}) == 1 {
		slices.Reverse(number)
	}
}

// cBytes and cString return Go memory, which C may use only during a call.
func cBytes(b []byte) *C.uchar { return (*C.uchar)(unsafe.SliceData(b)) }
func cString(s string) *C.char { return (*C.char)(unsafe.Pointer(unsafe.StringData(s + "\x00"))) }
