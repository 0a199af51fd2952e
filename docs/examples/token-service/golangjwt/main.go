// Command golangjwt is a token service that uses golang-jwt and keeps its key in Signet.
// It gives a token to anyone who asks, so it listens only on loopback.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/golangjwt"
)

func main() {
	port := flag.String("port", "8080", "port to listen on")
	flag.Parse()

	signet, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	keys, err := signet.Transit("").KeySet(context.Background(), "tokens", "RS256", client.KeySetOptions{
		StartDuringOutage: true,
		OnError:           func(err error) { log.Print(err) },
	})
	if err != nil {
		log.Fatal(err)
	}
	http.Handle("/jwks.json", keys)

	http.HandleFunc("/token", func(w http.ResponseWriter, r *http.Request) {
		token, err := issue(r.Context(), keys, "user:1")
		if err != nil {
			log.Print(err)
			http.Error(w, "try again later", http.StatusServiceUnavailable)
			return
		}
		_, _ = fmt.Fprint(w, token)
	})
	log.Fatal(http.ListenAndServe("127.0.0.1:"+*port, nil))
}

func issue(ctx context.Context, keys *client.KeySet, subject string) (string, error) {
	token := jwt.NewWithClaims(jwt.SigningMethodRS256, jwt.RegisteredClaims{
		Subject:   subject,
		ExpiresAt: jwt.NewNumericDate(time.Now().Add(15 * time.Minute)),
	})
	return golangjwt.SignedString(ctx, keys, token) // was: token.SignedString(privateKey)
}
