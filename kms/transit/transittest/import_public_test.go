package transittest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/kmstest"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/transit"
)

func pemText(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

func (n vaultRoad) publicPEM(key crypto.PublicKey) wire.String {
	der, err := x509.MarshalPKIXPublicKey(key)
	n.Succeeds(err)
	return wire.StringOf(pemText("PUBLIC KEY", der))
}

func (n vaultRoad) importKey(name string, req wire.KeyImportRequest) error {
	_, err := n.Transit.ImportKey(n.T.Context(), n.RootCall("transit/keys/"+name+"/import"), n.ref(name), req)
	return err
}

func (n vaultRoad) importVersion(name string, req wire.KeyImportVersionRequest) error {
	_, err := n.Transit.ImportKeyVersion(n.T.Context(), n.RootCall("transit/keys/"+name+"/import_version"), n.ref(name), req)
	return err
}

func TestPublicKeyIsImportedAndCompleted(t *testing.T) {
	n := newVaultRoad(t)
	type next = wire.KeyImportVersionRequest
	wrapping, err := n.Transit.WrappingKey(t.Context(), n.RootCall("transit/wrapping_key"), "transit")
	n.Succeeds(err)
	var keys [4]ed25519.PrivateKey
	var public [4]wire.String
	var wrapped [4]wire.KeyImport
	for i := range keys {
		_, keys[i], _ = ed25519.GenerateKey(nil)
		der, _ := x509.MarshalPKCS8PrivateKey(keys[i])
		public[i] = n.publicPEM(keys[i].Public())
		wrapped[i], err = client.WrapKey(pemText("PUBLIC KEY", wrapping.Public), der)
		n.Succeeds(err)
	}
	signature := "vault:v1:" + base64.StdEncoding.EncodeToString(ed25519.Sign(keys[0], []byte("hello")))

	n.Succeeds(n.importKey("k", wire.KeyImportRequest{Type: "ed25519", PublicKey: public[0]}))
	n.Restart()
	n.Succeeds(n.verifies("k", transit.Item{Signature: signature}))
	_, err = n.Sign(n.ref("k"))
	n.wantError(err, errs.KeyTypeUnsupported, "only a public key")
	n.wantError(n.verifies("k", transit.Item{HMAC: signature}), errs.KeyTypeUnsupported, "only a public key")
	_, err = n.Transit.RotateKey(t.Context(), n.RootCall("transit/keys/k/rotate"), n.ref("k"))
	n.wantError(err, errs.RotationNotAllowed, "import_version")

	n.wantError(n.importVersion("k", next{PublicKey: public[0]}), errs.BadRequest, "already imported as version 1 of k")
	n.Succeeds(n.importVersion("k", next{PublicKey: public[1]}))
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[1], Version: wire.IntOf(1)}), errs.BadRequest, "already imported as version 2 of k")
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[2], Version: wire.IntOf(1)}), errs.KeyRejected, "does not match")
	n.wantError(n.importVersion("k", next{PublicKey: public[2], Version: wire.IntOf(1)}), errs.BadRequest, "has a public key already")
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[0], Version: wire.IntOf(3)}), errs.VersionTooNew, "no version 3")
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[0], Version: wire.IntOf(0)}), errs.BadRequest, "positive")
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[2], PublicKey: public[3]}), errs.KeyRejected, "does not belong")
	kid := n.version("k", 1).KID
	n.Succeeds(n.importVersion("k", next{KeyImport: wrapped[0], Version: wire.IntOf(1)}))
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[0], Version: wire.IntOf(1)}), errs.BadRequest, "already has a private key")
	r, err := n.Transit.Sign(n.RootCall("transit/sign/k"), n.ref("k"), transit.SignOptions{}, []transit.Item{{Input: kmstest.Field("hello"), Version: 1}}, false)
	if err != nil || r[0].Text != signature || n.version("k", 1).KID != kid {
		t.Errorf("the completed version signs %v: %v", r, err)
	}
	n.Succeeds(n.importVersion("k", next{KeyImport: wrapped[1], PublicKey: public[1]})) // completes the latest
	if got, err := n.Sign(n.ref("k")); !strings.HasPrefix(got, "vault:v2:") {
		t.Errorf("signed %q: %v", got, err)
	}

	n.Succeeds(n.importVersion("k", next{PublicKey: public[2]}))
	n.Succeeds(n.importKey("copy", wire.KeyImportRequest{Type: "ed25519", PublicKey: public[2]}))
	n.setState("k", 3, keystate.Compromised)
	n.wantError(n.importVersion("k", next{KeyImport: wrapped[2], Version: wire.IntOf(3)}), errs.VersionState, "compromised")
	n.wantError(n.importVersion("copy", next{KeyImport: wrapped[2]}), errs.BadRequest, "was marked as compromised")
	n.wantError(n.importKey("again", wire.KeyImportRequest{Type: "ed25519", PublicKey: public[2]}), errs.BadRequest, "was marked as compromised")
	n.Succeeds(n.importVersion("copy", next{KeyImport: wrapped[3]})) // another key is the next version
	if !n.version("copy", 1).PublicOnly() || n.Latest("copy").Number != 2 {
		t.Error("another private key did not become version 2")
	}

	n.wantError(n.importKey("derived", wire.KeyImportRequest{Type: "ed25519", Derived: wire.BoolOf(true), PublicKey: public[3]}), errs.BadRequest, "derived key cannot")
	secret, err := client.WrapKey(pemText("PUBLIC KEY", wrapping.Public), keys[0].Seed())
	n.Succeeds(err)
	n.Succeeds(n.importKey("derived", wire.KeyImportRequest{KeyImport: secret, Derived: wire.BoolOf(true), ConvergentEncryption: wire.BoolOf(true)}))
	if k := n.Core.Replica.View().Key(n.MountUUID(), "derived"); !k.Derived || !k.Convergent {
		t.Errorf("imported as %+v", k)
	}
}

func TestPublicKeysThatAreRefused(t *testing.T) {
	n := newVaultRoad(t)
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	ec := n.publicPEM(key.Public()).Value
	rsa, _ := n.mustRestore("", backupSampleOf(t, "vault", "rsa-2048").Backup, false)
	for _, c := range []struct {
		typ, text string
		want      error
		why       string
	}{
		{"", ec, errs.KeyRejected, "does not support public_key import"}, // Vault's text, which must not change
		{"ecdsa-p384", ec, errs.KeyRejected, "on P-256"},
		{"rsa-4096", pemText("PUBLIC KEY", rsa.Versions[0].Public), errs.KeyRejected, "2048 bits"},
		{"ed25519", n.publicPEM(make(ed25519.PublicKey, 32)).Value, errs.KeyRejected, "not a valid public key"},
		{"ecdsa-p256", "PEM", errs.BadRequest, "must be PEM"},
		{"ecdsa-p256", ec + ec, errs.BadRequest, "the limit is 1"},
		{"ecdsa-p256", ec + pemText("EC PRIVATE KEY", []byte("secret")), errs.BadRequest, "contains a private key"},
		{"ecdsa-p256", ec + strings.Repeat(" ", 128<<10), errs.BadRequest, "larger than"},
	} {
		n.wantError(n.importKey("bad", wire.KeyImportRequest{Type: c.typ, PublicKey: wire.StringOf(c.text)}), c.want, c.why)
	}
	n.Succeeds(n.importKey("pasted", wire.KeyImportRequest{Type: "ecdsa-p256", PublicKey: wire.StringOf("\ufeff" + strings.ReplaceAll(ec, "\n", `\n  `))}))
}

func TestPublicOnlyVersionsOfABackup(t *testing.T) {
	n := newVaultRoad(t)
	for _, typ := range []string{"ed25519", "ecdsa-p521", "rsa-2048"} {
		s := backupSampleOf(t, "vault", typ)
		public := s.edited(t, func(p, _ backupObject) {
			e := p.at("keys", "2")
			e["key"], e["ec_d"], e["rsa_key"] = nil, nil, nil
		})
		if _, warnings := n.mustRestore(typ, public, false); !strings.Contains(warnings, "only a public key for 1 of") {
			t.Errorf("%s has the warnings %q", typ, warnings)
		}
		n.Succeeds(n.verifies(typ, transit.Item{Signature: s.Signatures[1]}))
		_, err := n.Transit.SignCSR(t.Context(), n.RootCall("transit/keys/"+typ+"/csr"), n.ref(typ), wire.CSRRequest{})
		n.wantError(err, errs.KeyTypeUnsupported, "only a public key")
		if typ == "rsa-2048" { // a token is encrypted to the public key, and cannot be decrypted here
			n.Issuer("acme", "EdDSA", `{}`)
			n.Profile("acme", "sealed", `{"encrypt": {"alg": "RSA-OAEP-256", "enc": "A256GCM", "transit_key": "rsa-2048"}}`)
			n.MustNest("acme", "sealed")
		}
		n.mustRestore(typ, s.Backup, true)
		n.Succeeds(n.verifies(typ, transit.Item{HMAC: s.HMACs[1]}))
		n.wantRefused(typ, public, true, errs.BadRequest, "its version 2 is not")
	}
}
