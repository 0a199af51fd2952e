package apitest_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
)

// vaultKeyBackup returns a key backup in Vault's format, with one fresh AES version.
func vaultKeyBackup(name string) string {
	encode := base64.StdEncoding.EncodeToString
	return encode(fmt.Appendf(nil, `{"policy":{"name":%q,"type":0,"latest_version":1,"keys":{"1":{"key":%q,"hmac_key":%q}}}}`, name, encode(randomBytes(32)), encode(randomBytes(32))))
}

// certifiedKey imports a public key and returns a certificate for it in PEM.
func certifiedKey(t *testing.T, n *apitest.Node, name string) string {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	spki, _ := x509.MarshalPKIXPublicKey(public)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}, &x509.Certificate{}, public, private)
	if err != nil {
		t.Fatal(err)
	}
	n.Must("transit/keys/"+name+"/import", object{"type": "ed25519", "public_key": string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: spki}))})
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}
