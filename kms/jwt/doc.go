// Package jwt issues, verifies, and revokes JSON Web Tokens. An issuer has an iss value and a rotating signing key, and
// its profiles restrict the claims that callers may request. The package also builds each issuer's JWKS and discovery
// documents. An issuer can import the key of a former signer, which is the system that signed its tokens before Signet.
//
// It doesn't store the tokens that it issues, and uses private keys only through the keyring. Token formats are in
// client/jose, and claim rules in kms/profile. Clients, grants, and the token endpoint are in kms/oauth, which signs
// through a [Signer]. Tokens for Signet's own API are in kms/auth. Package kms/audit/provenance finds out whether this
// cluster issued a token, starting from [Service.Examine].
//
// It keeps two invariants. An issuer's key signs only claims that a profile allows. Once a revocation returns, no new
// request sees the token as active.
//
// Start reading at [Service.Sign], [Service.Verify], and [Service.Revoke]. The checks that reject a token are in
// signature.go, verify.go, and revocation_status.go. DESIGN.md explains the trade-offs.
package jwt
