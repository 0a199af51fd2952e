// Package random generates random bytes and identifiers from crypto/rand.
package random
