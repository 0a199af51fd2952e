package stream_test

import (
	"bytes"
	"context"
	"io"
	"log"
	"os"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/stream"
)

func Example() {
	cl, err := client.New(client.FromEnvironment())
	if err != nil {
		log.Fatal(err)
	}
	ctx := context.Background()
	key := stream.Key{Transit: cl.Transit(""), Name: "backups"}

	var file bytes.Buffer
	encrypted, err := stream.NewWriter(ctx, &file, key)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := io.Copy(encrypted, os.Stdin); err != nil {
		log.Fatal(err) // without Close, so that the stream stays incomplete
	}
	if err := encrypted.Close(); err != nil {
		log.Fatal(err)
	}

	plaintext, err := stream.NewReader(ctx, &file, key)
	if err != nil {
		log.Fatal(err)
	}
	if _, err := io.Copy(os.Stdout, plaintext); err != nil {
		log.Fatal(err)
	}
}
