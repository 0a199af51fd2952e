package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/signet-kms/signet/client"
)

// indexVersion is the version of the index key that computed the stored HMACs.
const indexVersion = 1

// A tenant has its own rows and its own two keys.
type tenant struct {
	name     string
	emailKey string
	indexKey string

	keys client.Transit
	db   *pgx.Conn
}

// valueOf binds a value to its column and row, so that its ciphertext doesn't decrypt anywhere else.
func valueOf(id int64, data string) client.Value {
	return client.Value{Data: data, AssociatedData: fmt.Sprintf("customers.email:%d", id)}
}

// index returns the HMACs by which the addresses are looked up.
func (t tenant) index(ctx context.Context, emails ...client.Value) ([]string, error) {
	var inputs []string
	for _, email := range emails {
		inputs = append(inputs, t.name+":"+email.Data)
	}
	return t.keys.HMACAll(ctx, t.indexKey, indexVersion, inputs)
}

// set changes one row's address, as your application would.
func (t tenant) set(ctx context.Context, id int64, email string) error {
	value := valueOf(id, email)
	ciphertexts, err := t.keys.EncryptAll(ctx, t.emailKey, []client.Value{value})
	if err != nil {
		return err
	}
	hmacs, err := t.index(ctx, value)
	if err != nil {
		return err
	}

	updated, err := t.db.Exec(ctx, `UPDATE customers SET email = NULL, email_encrypted = $1, email_hmac = $2
		WHERE tenant = $3 AND id = $4`, ciphertexts[0], hmacs[0], t.name, id)
	if err == nil && updated.RowsAffected() == 0 {
		return fmt.Errorf("%s has no row %d", t.name, id)
	}
	return err
}

// find prints the rows that have an address, without decrypting anything.
func (t tenant) find(ctx context.Context, email string) error {
	hmacs, err := t.index(ctx, client.Value{Data: email})
	if err != nil {
		return err
	}

	const query = `SELECT id FROM customers WHERE tenant = $1 AND email_hmac = $2 ORDER BY id`
	rows, _ := t.db.Query(ctx, query, t.name, hmacs[0]) // CollectRows returns the error
	ids, err := pgx.CollectRows(rows, pgx.RowTo[int64])
	for _, id := range ids {
		fmt.Println("found row", id)
	}
	return err
}
