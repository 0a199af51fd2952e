package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/kms/state/feature"
)

const commentedPolicy = `# A JSON policy may begin with a comment.
{"path": {"transit/keys/moved": {"capabilities": ["read"]}}}
`

// level12 stores what feature level 12 added to software keys, auth methods, and policies. It does nothing if the
// server's release is older. The level's other formats are in devices and approvals.
func (d *server) level12() error {
	if supported, err := d.hasLevel(feature.LatestIsSigning); !supported {
		return err
	}

	public, _, _ := ed25519.GenerateKey(nil)
	spki, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return err
	}
	publicPEM := string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))

	secret, err := d.wrapKey([]byte(rand.Text() + rand.Text()))
	if err != nil {
		return err
	}

	// Without the CA, the server can't fetch these keys. For a mount's first settings, that is only a warning.
	provider, _, err := d.proxyOverTLS()
	if err != nil {
		return err
	}
	defer func() { _ = provider.Close() }()
	issuers := "https://" + provider.Addr().String() + "/issuers/"
	pairs := []object{
		{"jwks_url": issuers + "acme/jwks.json"},
		{"jwks_url": issuers + "openid/jwks.json", "jwks_ca_pem": ""},
	}

	d.readLater("transit/keys/moved", "transit/keys/moved-secret", "auth/pairs/config", "sys/policies/acl/commented")
	return d.post([]write{
		{"transit/keys/moved/import", object{"type": "ed25519", "public_key": publicPEM, "jwt_kid": "2024-01"}},
		{"transit/keys/moved/config", object{"latest_is_signing": true}},
		{"transit/keys/moved-secret/import", object{"type": "hmac", "ciphertext": secret}},
		{"sys/auth/pairs", object{"type": "jwt"}},
		{"auth/pairs/config", object{"bound_issuer": "https://ci.example", "jwks_pairs": pairs}},
		{"sys/policies/acl/commented", object{"policy": commentedPolicy}},
	}...)
}

// wrapKey encrypts key material for an import.
func (d *server) wrapKey(material []byte) ([]byte, error) {
	wrappingKey, err := d.api.WrappingKey(context.Background())
	if err != nil {
		return nil, err
	}

	wrapped, err := client.WrapKey(wrappingKey, material)
	if err != nil {
		return nil, err
	}
	return wrapped.Ciphertext.Value()
}
