// Package shamir splits a fresh random secret into n values, any k of which recover it. It uses
// github.com/cloudflare/circl/secretsharing over the Ristretto255 scalar field, whose arithmetic is
// constant time and uses no lookup tables.
//
// The package never stores, prints or authenticates anything. Values are plain 32-byte strings, and
// a wrong value yields a wrong secret, not an error. Package seal uses commitments to detect wrong
// shares.
//
// Invariant: fewer than k values reveal nothing about the secret, even with unlimited computing
// power. Only canonical values with distinct indexes are accepted.
//
// Start reading at Split and Recover.
package shamir
