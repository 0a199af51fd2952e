// Package auth manages the identities and permissions of Signet's callers: service tokens, token
// roles, AppRole, applications and ACL policies. Its operations follow Vault's; DESIGN.md explains
// the differences.
//
// It does not authenticate a request's token (see kms/internal/node), implement the policy
// language (kms/policy) or issue JWTs (kms/jwt). It stores only hashes of tokens and secret ids.
//
// Its invariant is that creating a token cannot escalate privileges: without sudo, a caller grants
// only its own policies or those that a role allows. Only root grants root, and no login does.
//
// Start reading at [Service.CreateToken], then token_grant.go for policies and token_lifetime.go
// for TTLs and their defaults. [Service.LoginAppRole] is the entry point for applications.
package auth
