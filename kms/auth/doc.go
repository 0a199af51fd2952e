// Package auth manages the identities and permissions of Signet's callers: service and batch tokens, token roles,
// logins, applications, and ACL policies. Its operations follow Vault's, and DESIGN.md explains the differences.
//
// It doesn't check a request's token (see kms/internal/node), implement the policy language (kms/policy), or issue
// JWTs (kms/jwt). A login's credentials are verified by a [Method], such as kms/auth/approle.
//
// Creating a token never escalates privileges. Without sudo, a caller can grant only its own policies, or those that
// a token role allows. Only a root token can grant the root policy, and a login never does. Tokens are stored only as
// hashes.
//
// Start reading at [Service.CreateToken]. token_grant.go decides a token's policies, and token_lifetime.go its TTL and
// renewals. [Service.Login] has the steps that all auth methods share.
package auth
