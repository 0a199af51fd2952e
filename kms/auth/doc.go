// Package auth manages the identities and permissions of Signet's callers: service and batch tokens,
// token roles, logins, applications and ACL policies. Its operations follow Vault's; DESIGN.md explains
// the differences.
//
// It does not authenticate a request's token (see kms/internal/node), verify the credentials of a login
// (a [Method] does, such as kms/auth/approle), implement the policy language (kms/policy) or issue JWTs
// (kms/jwt). Tokens are stored only as hashes.
//
// Creating a token never escalates privileges. Without sudo, a caller can grant only its own
// policies or those that a token role allows. Only a root token can grant the root policy, and a
// login never grants it.
//
// Start reading at [Service.CreateToken], then token_grant.go for policies and token_lifetime.go
// for TTLs and their defaults. [Service.Login] is what all auth methods share.
package auth
