// Package gojose signs the tokens of github.com/go-jose/go-jose/v4 with a key in Signet.
//
// Replace jose.NewSigner, and build your token as before:
//
//	keys, err := cl.Transit("").KeySet(ctx, "tokens", "RS256", client.KeySetOptions{})
//	...
//	signer := gojose.NewSigner(ctx, keys, new(jose.SignerOptions).WithType("JWT"))
//	signed, err := jwt.Signed(signer).Claims(claims).Serialize()
//
// The package needs go-jose v4. A framework that uses v3, such as fosite, doesn't accept its signers.
//
// Don't use go-jose's own adapter, cryptosigner. For PS256, PS384, and PS512, it asks for a longer salt than RFC 7518
// allows, so most other libraries reject its tokens.
package gojose
