package main

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"errors"
	"slices"

	"github.com/miekg/pkcs11"
)

// A wrapping is the nonce, the ciphertext and the tag of AES-GCM, without associated data. If the token chose a
// 16-byte nonce, longNonceMark comes first. The mark is as long as a nonce, so no random nonce is mistaken for it.
const (
	nonceSize     = 12
	longNonceSize = 16
	longNonceMark = "signet-iv-16"
	tagSize       = 16
)

// A gcmKey does AES-GCM in a token. Its errors are the token's own.
type gcmKey interface {
	// encrypt returns the token's output, and what the nonce's buffer contains afterward.
	encrypt(nonce, plaintext []byte) (nonceAfter, output []byte, err error)
	decrypt(nonce, ciphertext []byte) ([]byte, error)
}

// wrap encrypts plaintext. Tokens differ in who chooses the nonce, so it tries each convention until the token accepts one:
//
//   - A random nonce, which most tokens use and some replace.
//   - Twelve zero bytes, which AWS CloudHSM requires and overwrites.
//   - No nonce. A Thales Luna in FIPS mode generates 16 bytes, and appends them to its output.
//
// If a token accepts one of the last two without choosing a nonce, the result is discarded, because that nonce would repeat.
func wrap(key gcmKey, plaintext []byte) ([]byte, error) {
	random := make([]byte, nonceSize)
	rand.Read(random)
	var first error
	for _, offered := range [][]byte{random, make([]byte, nonceSize), nil} {
		nonce, output, err := key.encrypt(offered, plaintext)
		if err != nil && !mayRejectNonce(err) {
			return nil, explain(err)
		} else if err != nil {
			first = cmp.Or(first, err)
			continue
		}
		mark, size := "", nonceSize
		if end := len(plaintext) + tagSize; len(output) == end+longNonceSize {
			mark, size, nonce, output = longNonceMark, longNonceSize, output[end:], output[:end]
		}
		if len(nonce) != size || bytes.Equal(nonce, make([]byte, size)) {
			return nil, errors.Join(errors.New("the token neither accepts a random nonce nor generates one"), first)
		}
		return slices.Concat([]byte(mark), nonce, output), nil
	}
	return nil, explain(first)
}

// mayRejectNonce reports whether a token's error could be about the nonce. Vendors use different codes for that, so
// every code without another known cause counts.
func mayRejectNonce(err error) bool {
	_, known := errors.AsType[failure](explain(err))
	return !known || errors.Is(err, pkcs11.Error(pkcs11.CKR_MECHANISM_PARAM_INVALID))
}

func unwrap(key gcmKey, wrapping []byte) ([]byte, error) {
	size := nonceSize
	wrapping, long := bytes.CutPrefix(wrapping, []byte(longNonceMark))
	if long {
		size = longNonceSize
	}
	if len(wrapping) <= size+tagSize {
		return nil, fail(exitRejected, "the input is too short to be a wrapped root key")
	}
	plaintext, err := key.decrypt(wrapping[:size], wrapping[size:])
	if err != nil {
		return nil, explain(err)
	}
	return plaintext, nil
}
