// Command jwtverify verifies a token as a resource server does, with the library
// github.com/go-jose/go-jose/v4 and the issuer's JWKS (RFC 7515, 7517, 7519):
//
//	jwtverify JWKS-URL ISSUER AUDIENCE <TOKEN
//
// scripts/quickstart uses it as an independent check. It imports nothing from this module and needs
// no secret.
//
// It exits with 0 only if the token is signed by the JWKS key with its kid, using that key's
// algorithm, has the given issuer and audience, and has not expired. It exits with 1 for any other
// token, and with 2 if the token or the JWKS is missing.
//
// Start reading at verify.
package main
