package random

import (
	"crypto/rand"
	"fmt"
)

func Bytes(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b) // does not fail: crypto/rand ends the process instead
	return b
}

// UUID returns a random UUID (RFC 9562, version 4). UUIDs name things here
// and are never a secret.
func UUID() string {
	b := Bytes(16)
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// ProposalID returns the id of one intended change: 16 random bytes, the same
// in the intent, in the outcome and in the command.
func ProposalID() []byte {
	id := make([]byte, 16)
	_, _ = rand.Read(id) // does not fail: crypto/rand ends the process instead
	return id
}

// Text returns n random characters of 0-9, A-Z and a-z, for names that are
// no secret (accessors).
func Text(n int) string {
	const alphabet = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	out := make([]byte, 0, n)
	for len(out) < n {
		for _, b := range Bytes(n) {
			// 248 is the largest multiple of 62 that fits: no character is likelier.
			if b < 248 && len(out) < n {
				out = append(out, alphabet[b%62])
			}
		}
	}
	return string(out)
}
