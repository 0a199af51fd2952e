// Command signjwt prints a JWT that a key in Signet signed.
package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/signet-kms/signet/client"
)

func main() {
	ctx := context.Background()

	signet, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}

	claims := map[string]any{"sub": "user:1", "exp": time.Now().Add(15 * time.Minute).Unix()}
	token, err := signet.Transit("").SignJWT(ctx, "tokens", "RS256", claims, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(token)
}
