// Package revocation implements the revocation table for issued JWTs: revoked tokens, used single-use
// tokens, and revoked-before times of subjects and applications.
//
// It never stores a jti or a name, only keyed hashes, so entries can be looked up but not listed.
// Package issuerstate decides how long entries are kept.
//
// A Table is immutable; updates produce a new one. No update removes an unexpired entry or makes it
// revoke fewer tokens.
//
// Start with table.go for the layout, then lookup.go.
//
// kms/jwt/DESIGN.md explains the trade-offs.
package revocation
