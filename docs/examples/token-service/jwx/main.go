// Command jwx is a token service that uses jwx and keeps its key in Signet.
// It gives a token to anyone who asks, so it listens only on loopback.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"net/http"
	"time"

	"github.com/lestrrat-go/jwx/v3/jwa"
	"github.com/lestrrat-go/jwx/v3/jws"
	"github.com/lestrrat-go/jwx/v3/jwt"

	"github.com/signet-kms/signet/client"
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
	token, err := jwt.NewBuilder().Subject(subject).Expiration(time.Now().Add(15 * time.Minute)).Build()
	if err != nil {
		return "", err
	}

	signed, err := keys.Sign(ctx, func(key *client.Signer) ([]byte, error) {
		header := jws.NewHeaders()
		if err := header.Set(jws.KeyIDKey, key.KeyID()); err != nil {
			return nil, err
		}
		return jwt.Sign(token, jwt.WithKey(jwa.RS256(), key, jws.WithProtectedHeaders(header)))
	})
	return string(signed), err
}
