package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"net/http"

	"github.com/signet-kms/signet/client"
)

// level12 stores the fields that feature level 12 added to keys. It does nothing if the server's release is older.
// The level's other fields are in approvals.
func (d *server) level12() error {
	if supported, err := d.hasLevel(12); !supported {
		return err
	}

	public, _, _ := ed25519.GenerateKey(nil)
	spki, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return err
	}
	publicPEM := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))

	wrappingKey, err := d.api.WrappingKey(context.Background())
	if err != nil {
		return err
	}
	secret, err := client.WrapKey(wrappingKey, []byte(rand.Text()+rand.Text()))
	if err != nil {
		return err
	}
	ciphertext, err := secret.Ciphertext.Value()
	if err != nil {
		return err
	}

	type object = map[string]any
	for _, write := range []struct {
		path string
		body object
	}{
		{"transit/keys/moved/import", object{"type": "ed25519", "public_key": publicPEM, "jwt_kid": "2024-01"}},
		{"transit/keys/moved/config", object{"latest_is_signing": true}},
		{"transit/keys/moved-secret/import", object{"type": "hmac", "ciphertext": ciphertext}},
	} {
		if _, err := d.must(http.MethodPost, write.path, write.body); err != nil {
			return err
		}
	}

	d.readLater("transit/keys/moved", "transit/keys/moved-secret")
	return nil
}
