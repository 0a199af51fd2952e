package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/signet-kms/signet/client"
)

// encrypt replaces each plaintext with its ciphertext and its HMAC.
func (t tenant) encrypt(ctx context.Context) error {
	return t.eachPage(ctx, "email", "", func(ids []int64, emails []client.Value, updates *pgx.Batch) error {
		ciphertexts, err := t.keys.EncryptAll(ctx, t.emailKey, emails)
		if err != nil {
			return err
		}

		hmacs, err := t.index(ctx, emails...)
		for i, hmac := range hmacs {
			updates.Queue(`UPDATE customers SET email = NULL, email_encrypted = $1, email_hmac = $2
				WHERE id = $3 AND email = $4`, ciphertexts[i], hmac, ids[i], emails[i].Data)
		}
		return err
	})
}

// decrypt prints each row's ID and plaintext.
func (t tenant) decrypt(ctx context.Context) error {
	return t.eachPage(ctx, "email_encrypted", "", func(ids []int64, stored []client.Value, _ *pgx.Batch) error {
		emails, err := t.keys.DecryptAll(ctx, t.emailKey, stored)
		for i, email := range emails {
			fmt.Println(ids[i], email)
		}
		return err
	})
}

// rewrap moves each ciphertext to the key's latest version, unless its row has changed since it was read.
func (t tenant) rewrap(ctx context.Context) error {
	key, err := t.keys.ReadKey(ctx, t.emailKey)
	if err != nil {
		return err
	}

	skip := fmt.Sprintf("vault:v%d:", key.LatestVersion)
	return t.eachPage(ctx, "email_encrypted", skip, func(ids []int64, old []client.Value, updates *pgx.Batch) error {
		ciphertexts, err := t.keys.RewrapAll(ctx, t.emailKey, old)
		for i, ciphertext := range ciphertexts { // there are none if any value failed
			updates.Queue(`UPDATE customers SET email_encrypted = $1 WHERE id = $2 AND email_encrypted = $3`,
				ciphertext, ids[i], old[i].Data)
		}
		return err
	})
}
