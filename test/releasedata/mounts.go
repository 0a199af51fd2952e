package main

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
)

// mounts creates, moves and deletes mounts, and fills one with the kinds of key that came with them. It
// does nothing if the server's release has fixed mounts.
func (d *server) mounts() error {
	transit := object{"type": "transit", "description": "a fixture", "options": object{"a": "b"}}
	if r, err := d.send(http.MethodPost, "sys/mounts/first", transit); err != nil || r.unsupported() {
		return err
	}
	public, certificate, err := certifiedKey()
	if err != nil {
		return err
	}
	for _, w := range []struct {
		path string
		body object
	}{
		{"first/config/keys", object{"disable_upsert": false}},
		{"first/keys/convergent", object{"derived": true, "convergent_encryption": true}},
		{"first/keys/quantum", object{"type": "ml-dsa", "parameter_set": "44"}},
		{"first/keys/partner/import", object{"type": "ed25519", "public_key": public}},
		{"first/keys/partner/set-certificate", object{"certificate_chain": certificate}},
		{"first/restore", object{"backup": vaultBackup()}},
		{"sys/remount", object{"from": "first", "to": "team/eu"}},
		{"sys/mounts/gone", transit}, {"gone/keys/k", nil},
		{"sys/auth/ci", object{"type": "approle", "config": object{"max_lease_ttl": "1h", "token_type": "batch"}}},
		{"auth/ci/role/deploy", object{"role_id": "deploy", "secret_id_num_uses": 5}},
		{"auth/ci/role/deploy/custom-secret-id", object{"secret_id": "the-secret-id-of-a-fixture"}},
		{"auth/ci/login", object{"role_id": "deploy", "secret_id": "the-secret-id-of-a-fixture"}},
	} {
		if _, err := d.must(http.MethodPost, w.path, w.body); err != nil {
			return err
		}
	}
	if _, err := d.must(http.MethodDelete, "sys/mounts/gone?grace=8760h", nil); err != nil {
		return err
	}
	d.readLater("sys/mounts/team/eu", "sys/auth/ci", "auth/ci/role/deploy", "team/eu/config/keys", "team/eu/keys/partner", "team/eu/keys/restored", "gone/keys/k")
	d.queueRequest("auth/ci/role/deploy/secret-id/lookup", object{"secret_id": "the-secret-id-of-a-fixture"})
	d.queueRequest("team/eu/encrypt/convergent", object{"plaintext": "aGk=", "context": "YQ=="})
	d.queueRequest("team/eu/encrypt/convergent", object{"plaintext": "aGk=", "context": "YQ==", "associated_data": "Yg=="})
	d.queueRequest("team/eu/hmac/restored", object{"input": "aGk="})
	signature, err := d.made("team/eu/sign/quantum", object{"input": "aGk="}, "signature")
	if err != nil {
		return err
	}
	d.queueRequest("team/eu/verify/quantum", object{"input": "aGk=", "signature": signature})
	return d.wrappedResponses()
}

// wrappedResponses stores three wrapped responses, and unwraps one and revokes another.
func (d *server) wrappedResponses() error {
	for _, end := range []string{"sys/wrapping/unwrap", "auth/token/revoke", ""} {
		token, err := d.wrap()
		if err == nil && end != "" {
			_, err = d.must(http.MethodPost, end, map[string]string{"token": token})
			d.queueRequest("sys/wrapping/unwrap", map[string]any{"token": token})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// wrap stores a wrapped response and returns its token.
func (d *server) wrap() (string, error) {
	var out struct {
		Info struct{ Token string } `json:"wrap_info"`
	}
	_, err := d.postWith("transit/random", &out, map[string]string{"X-Vault-Token": d.m.RootToken, "X-Vault-Wrap-TTL": "768h"})
	if err == nil && out.Info.Token == "" {
		err = errors.New("wrapping: no token in the response")
	}
	return out.Info.Token, err
}

// vaultBackup returns the backup of a new AES key named "restored", in Vault's format.
func vaultBackup() string {
	encode, keys := base64.StdEncoding.EncodeToString, make([]byte, 64)
	_, _ = rand.Read(keys) // never fails
	return encode(fmt.Appendf(nil, `{"policy":{"name":"restored","type":0,"latest_version":1,"keys":{"1":{"key":%q,"hmac_key":%q}}}}`, encode(keys[:32]), encode(keys[32:])))
}

// certifiedKey returns a new public key and a certificate for it, in PEM.
func certifiedKey() (public, certificate string, err error) {
	key, private, _ := ed25519.GenerateKey(nil)
	spki, _ := x509.MarshalPKIXPublicKey(key)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key, private)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki})), string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})), err
}
