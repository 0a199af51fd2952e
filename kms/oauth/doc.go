// Package oauth is the OAuth 2.0 authorization server of each issuer. It manages clients, records a
// user's consent as a grant, and exchanges codes, refresh tokens and client credentials for access
// tokens.
//
// It never authenticates a user or a client, and holds no key. Package jwt signs, verifies and
// revokes the tokens, and kms/state/grant decides whether a refresh token is current.
//
// A request that fails a check uses up no code or refresh token. An access token for a user is signed
// only after its command is committed, so every later revocation covers it.
//
// Start reading at [Service.Consent] and [Service.Token], then session.go. DESIGN.md explains the
// trade-offs, and lists what this package uses of package jwt.
package oauth
