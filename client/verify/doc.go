// Package verify checks the access tokens of a Signet issuer inside a service, with the issuer's published
// keys. It applies the rules of jwt/verify and gives the same reasons, without a request to Signet.
//
//	v, err := verify.New("https://signet.example/issuers/acme", verify.Audience("api://orders"))
//	if err != nil {
//		log.Fatal(err)
//	}
//	defer v.Close()
//	mux.Handle("GET /orders", v.Require("orders:read")(orders))
//
// The handler gets the token's claims from [FromContext]. Outside net/http, call [Verifier.Verify].
//
// It never takes a key or a URL from a token, and holds no key that could sign or decrypt one. It learns of
// revocations only with [CheckRevocation]. A token that is bound to a key is refused unless [DPoP] or
// [BehindGateway] says who checks the proof.
//
// A token whose key is known never waits for the keys to be fetched. They serve for 24 hours while Signet is
// down, and a key that Signet no longer publishes is dropped with the next fetch.
//
// Start reading at Verifier.check in verifier.go.
package verify
