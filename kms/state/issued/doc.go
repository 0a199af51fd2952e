// Package issued implements the revocation table for issued JWTs: revoked tokens, used single-use
// tokens, and revoked-before times of subjects and applications.
//
// It never stores a jti or a name, only keyed hashes, so entries can be looked up but not listed.
// Package state decides how long entries are kept.
//
// A Table is immutable, and an entry is never weakened or removed before its expiry.
//
// Start with table.go for the layout, then lookup.go.
package issued
