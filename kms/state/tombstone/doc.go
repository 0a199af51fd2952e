// Package tombstone defines Set, the changes that a disaster-recovery restore must not undo, such
// as destroyed keys, blocked applications and revoked JWTs. It also defines a Set's text format.
//
// A Set holds no secrets. Package state builds and applies it; this package does no I/O.
//
// Each Set has exactly one encoding, and the parser accepts no other.
//
// Start with set.go.
package tombstone
