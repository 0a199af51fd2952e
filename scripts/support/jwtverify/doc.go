// Command jwtverify verifies a token as a resource server does, with the library
// github.com/go-jose/go-jose/v4 and the issuer's JWKS (RFC 7515, 7517, 7519):
//
//	jwtverify JWKS-URL ISSUER AUDIENCE <TOKEN
//
// scripts/quickstart uses it as an independent check. It imports nothing from this module and needs
// no secret.
//
// It exits with 0 only if the token has a valid signature, has the given issuer and audience, and
// has not expired. The token's kid selects the JWKS key, and that key determines the algorithm. The
// exit code is 1 for any other token, and 2 if the token or the JWKS is missing.
//
// Start reading at verify.
package main
