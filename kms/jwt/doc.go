// Package jwt issues, verifies and revokes JSON Web Tokens. It manages issuers, each with an iss
// value and a rotating signing key, and their profiles, which restrict the claims that callers may
// request. It also builds each issuer's JWKS and discovery documents. An issuer can import the key
// of a former signer: the system that signed its tokens before Signet.
//
// It does not store the tokens that it issues, and uses private keys only through the keyring.
// Token formats are in client/jose, and claim rules in kms/profile. Clients, grants and the token
// endpoint are in kms/oauth, which signs through a [Signer]. Tokens for Signet's own API are in
// kms/auth. Whether a token was issued here is for kms/audit/provenance, which starts from [Service.Examine].
//
// Its invariants are that an issuer's key signs only claims that a profile allows, and that once a
// revocation returns, no new request sees the token as active.
//
// Start reading at [Service.Sign] and [Service.Verify]. The checks that reject a token are in
// signature.go and verify.go. DESIGN.md explains the trade-offs.
package jwt
