// Package issuerstate holds the JWT issuers of the replicated state: their profiles, the rotation of
// their keys, and how long revocations are kept. No version leaves the JWKS by itself while its tokens are valid.
//
// Start with issuer.go, then command_rotation.go.
//
// kms/jwt/DESIGN.md explains the trade-offs.
package issuerstate
