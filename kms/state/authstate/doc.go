// Package authstate holds the credentials of the replicated state, and what they may do: tokens, roles,
// secret IDs, applications, policies and rate limits. It stores only hashes of credentials, and evaluates no policy.
//
// Start with table.go, then command_token.go.
//
// kms/auth/DESIGN.md explains the trade-offs.
package authstate
