package client_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// Create an issuer and a profile for its access tokens. Verifiers find the public keys at the
// issuer's jwks_uri.
func ExampleJWT_WriteIssuer() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	ctx, jwt := context.Background(), cl.JWT()

	issuer, err := jwt.WriteIssuer(ctx, "acme", wire.IssuerRequest{
		Issuer: wire.StringOf("https://signet.example/issuers/acme"), Alg: wire.StringOf("ES256"),
	})
	if err != nil {
		log.Fatal(err)
	}
	_, err = jwt.WriteProfile(ctx, "acme", "access", wire.Profile{
		Audience: []string{"api://orders"}, Subject: wire.StringOf("^user:"), Scopes: []string{"orders:read"},
		Claims: wire.ProfileClaims{
			Forced:  map[string]jsontext.Value{"tenant": jsontext.Value(`"{{application.metadata.tenant}}"`)},
			Allowed: []string{"role"},
		},
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(issuer.JWKSURI)
	// Output: https://signet.example/issuers/acme/jwks.json
}

// Issue an access token for a user, then verify it as a receiving service would.
func ExampleJWT_Sign() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	ctx, jwt, user := context.Background(), cl.JWT(), "user:1"

	issued, err := jwt.Sign(ctx, "shop", "access", wire.JWTSignRequest{
		JWTSignInput: wire.JWTSignInput{
			Subject: &user, Audience: wire.Audience{"api://orders"}, Scope: "orders:read",
			TTL: wire.DurationOf(10 * time.Minute), Claims: jsontext.Value(`{"role":"clerk"}`),
		},
		Context: map[string]string{"ip": "203.0.113.7"},
	})
	if err != nil {
		log.Fatal(err)
	}
	verdict, err := jwt.Verify(ctx, "shop", wire.JWTVerifyRequest{
		Token: issued.Token, Audience: "api://orders", Scope: "orders:read",
	})
	switch {
	case err != nil:
		log.Fatal(err)
	case !verdict.Active:
		log.Fatal("not accepted: ", verdict.Reason)
	}
	fmt.Println("active:", verdict.Active)
	// Output: active: true
}

// Refresh a user's tokens as the client "shop", which has no secret.
func ExampleTokenEndpoint_Refresh() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	ctx, shop := context.Background(), cl.JWT().TokenEndpoint("acme", "shop", client.Secret{})
	stored := wire.SecretOf(os.Getenv("REFRESH_TOKEN"))

	tokens, err := shop.Refresh(ctx, stored, client.TokenOptions{})
	var refused *client.Error
	switch {
	case errors.As(err, &refused) && refused.Code == wire.InvalidGrant:
		log.Fatal("the user has to log in again")
	case err != nil:
		log.Fatal("keep the stored token, and try again: ", err)
	}
	// Store tokens.RefreshToken in place of the old one before using the access token.
	fmt.Println(tokens.Scope, tokens.ExpiresIn)
}
