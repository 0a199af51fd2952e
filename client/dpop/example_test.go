package dpop_test

import (
	"context"
	"log"
	"net/http"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/signet-kms/signet/client/dpop"
)

// With x/oauth2, the same transport proves the key at the token endpoint and at the service.
func ExampleProver_Transport() {
	prover, err := dpop.GenerateProver()
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient, &http.Client{Transport: prover.Transport(nil)})
	config := clientcredentials.Config{ClientID: "billing", ClientSecret: "…", TokenURL: "https://signet.example/issuers/acme/token"}
	resp, err := config.Client(ctx).Get("https://api.example/orders")
	if err != nil {
		log.Fatal(err)
	}
	defer resp.Body.Close()
}
