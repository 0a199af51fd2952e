// Package golangjwt signs and verifies the tokens of github.com/golang-jwt/jwt/v5 with a key in Signet.
//
// Build your token as before, and replace token.SignedString(privateKey):
//
//	keys, err := cl.Transit("").KeySet(ctx, "tokens", "RS256", client.KeySetOptions{})
//	...
//	token := jwt.NewWithClaims(jwt.SigningMethodRS256, claims)
//	signed, err := golangjwt.SignedString(ctx, keys, token)
//
// If your service verifies its own tokens, pass [Keyfunc] to jwt.Parse.
package golangjwt
