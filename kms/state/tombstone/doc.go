// Package tombstone defines the set of destructions, blocks and revocations that a
// disaster-recovery restore must preserve, and its text format.
//
// A Set holds no secrets. Package state builds and applies it; this package does no I/O.
//
// Each Set has exactly one encoding, and the parser accepts no other.
//
// Start with set.go.
package tombstone
