// This program encrypts, searches, and rewraps a PostgreSQL column, as docs/keys/encrypt-database-column.md describes.
// It connects with the usual SIGNET_ and PG environment variables. Start reading at jobs.go.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"strconv"

	"github.com/jackc/pgx/v5"

	"github.com/signet-kms/signet/client"
)

const usage = "usage: emails TENANT encrypt | decrypt | rewrap | find EMAIL | set ID EMAIL"

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal(usage)
	}
	if err := run(context.Background(), os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		log.Fatal(err)
	}
}

func run(ctx context.Context, name, command string, args []string) error {
	signet, err := client.New(client.FromEnvironment())
	if err != nil {
		return err
	}
	db, err := pgx.Connect(ctx, "")
	if err != nil {
		return err
	}
	defer func() { _ = db.Close(ctx) }() // every update has already been committed

	t := tenant{name: name, emailKey: "email-" + name, indexKey: "index-" + name, keys: signet.Transit(""), db: db}
	switch {
	case command == "encrypt" && len(args) == 0:
		return t.encrypt(ctx)
	case command == "decrypt" && len(args) == 0:
		return t.decrypt(ctx)
	case command == "rewrap" && len(args) == 0:
		return t.rewrap(ctx)
	case command == "find" && len(args) == 1:
		return t.find(ctx, args[0])
	case command == "set" && len(args) == 2:
		id, err := strconv.ParseInt(args[0], 10, 64)
		if err != nil {
			return err
		}
		return t.set(ctx, id, args[1])
	}
	return errors.New(usage)
}
