package verify_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/verify"
)

// exampleIssuer stands in for Signet. Its token is for api://orders, with the scope orders:read.
func exampleIssuer() (issuer *httptest.Server, token string) {
	s := newSigner()
	issuer = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/jwks.json" {
			w.Write(jose.AppendJWKS(nil, s.jwk()))
		} else {
			fmt.Fprintf(w, `{"issuer":"http://%s","jwks_uri":"http://%[1]s/jwks.json"}`, r.Host)
		}
	}))
	return issuer, s.token(object{"iss": issuer.URL, "scope": "orders:read", "org": "acme"})
}

func Example() {
	issuer, token := exampleIssuer()
	defer issuer.Close()

	v, err := verify.New(issuer.URL, verify.Audience("api://orders"))
	if err != nil {
		log.Fatal(err)
	}
	defer v.Close()
	orders := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, "the orders of ", verify.FromContext(r.Context()).Subject)
	})
	mux := http.NewServeMux()
	mux.Handle("GET /orders", v.Require("orders:read")(orders))
	mux.Handle("POST /orders", v.Require("orders:write")(orders))

	for _, method := range []string{"GET", "POST"} {
		w, r := httptest.NewRecorder(), httptest.NewRequest(method, "/orders", nil)
		r.Header.Set("Authorization", "Bearer "+token)
		mux.ServeHTTP(w, r)
		fmt.Println(w.Code, w.Body)
	}
	// Output:
	// 200 the orders of ann
	// 403 Forbidden
}

func ExampleVerifier_Verify() {
	issuer, token := exampleIssuer()
	defer issuer.Close()
	v, err := verify.New(issuer.URL, verify.Audience("api://orders"), verify.Type("at+jwt"))
	if err != nil {
		log.Fatal(err)
	}
	defer v.Close()

	claims, err := v.Verify(context.Background(), token, "orders:read")
	if err != nil {
		log.Fatal(err)
	}
	var own struct {
		Org string `json:"org"`
	}
	if err := claims.Decode(&own); err != nil {
		log.Fatal(err)
	}
	fmt.Println(claims.Subject, own.Org)

	_, err = v.Verify(context.Background(), token, "orders:write")
	fmt.Println(verify.ReasonOf(err), errors.Is(err, verify.InsufficientScope), verify.Status(err))
	// Output:
	// ann acme
	// insufficient_scope true 403
}

// A revoked token passes for at most 10 seconds, and while Signet is down.
func ExampleCheckRevocation() {
	v, err := verify.New("https://signet.example/issuers/acme", verify.Audience("api://orders"),
		verify.CheckRevocation(verify.Revocation{
			RoleID: os.Getenv("ROLE_ID"), SecretID: os.Getenv("SECRET_ID"),
			CacheFor: 10 * time.Second, WhenDown: verify.Accept,
		}))
	if err != nil {
		log.Fatal(err)
	}
	defer v.Close()
}

// The SDK logs in, for example with a Pod's service account.
func ExampleRevocation() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	v, err := verify.New("https://signet.example/issuers/acme", verify.Audience("api://orders"),
		verify.CheckRevocation(verify.Revocation{
			Token: func(ctx context.Context) (string, error) {
				token, err := cl.CurrentToken(ctx)
				return token.Reveal(), err
			},
			CacheFor: 10 * time.Second, WhenDown: verify.Refuse,
		}))
	if err != nil {
		log.Fatal(err)
	}
	defer v.Close()
}

func ExampleDPoP() {
	nonceKey, err := os.ReadFile("/run/secrets/nonce-key") // the same for all instances
	if err != nil {
		log.Fatal(err)
	}
	v, err := verify.New("https://signet.example/issuers/acme", verify.Audience("api://orders"),
		verify.DPoP("https://api.example"), verify.NonceKey(nonceKey))
	if err != nil {
		log.Fatal(err)
	}
	defer v.Close()
}
