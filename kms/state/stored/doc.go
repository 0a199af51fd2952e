// Package stored defines the records of the replicated state (keys, issuers, tokens, roles and so
// on), the rules that concern a single record, and their tree keys and encodings.
//
// It knows nothing about commands or the state as a whole, and uses no I/O, clock or randomness.
//
// A record is immutable once it is in a state: to change it, store a modified copy. The codec tags
// are a stored format. Never rename, retype or remove one; state.Command explains how to add one.
//
// Start with key.go and version.go.
package stored
