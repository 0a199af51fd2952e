package keyfile

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"github.com/signet-kms/signet/test/harness/testca"
)

func TestDamagedBlockIsNotSkipped(t *testing.T) {
	t.Parallel()
	der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	if err != nil {
		t.Fatal(err)
	}

	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	if _, err := fromPEM([]byte(key[1:] + key)); err == nil {
		t.Error("a damaged key was skipped")
	}

	ca := testca.Root(t, "ca").PEM()
	if _, err := certificatesIn([]byte(ca + ca[1:])); err == nil {
		t.Error("a damaged certificate was skipped")
	}
}

func TestImportedJWKMayHaveEmptyKeyOps(t *testing.T) {
	t.Parallel()
	text, err := json.Marshal(jose.JSONWebKey{Key: ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))})
	if err != nil {
		t.Fatal(err)
	}

	if _, err := fromJWK([]byte(strings.Replace(string(text), "{", `{"key_ops":[],`, 1))); err != nil {
		t.Error(err)
	}
}
