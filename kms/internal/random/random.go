package random

import (
	"crypto/rand"
	"fmt"
)

// Bytes returns n random bytes.
func Bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // never fails; crypto/rand crashes the process instead
	return b
}

// UUID returns a random UUID (RFC 9562, version 4), for use as an identifier and never as a secret.
func UUID() string {
	b := Bytes(16)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// ProposalID returns 16 random bytes that link a command to its intent and outcome records.
func ProposalID() []byte { return Bytes(16) }

// Text returns n random alphanumeric characters, for public identifiers such as accessors.
func Text(n int) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	out := make([]byte, 0, n)
	for len(out) < n {
		for _, b := range Bytes(n) {
			// 248 is the largest multiple of 62 in a byte; rejecting the rest avoids modulo bias.
			if b < 248 && len(out) < n {
				out = append(out, alphabet[b%62])
			}
		}
	}
	return string(out)
}
