package transittest

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"reflect"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/transit"
)

func (n vaultRoad) csr(name string, version int, template string) (*x509.CertificateRequest, error) {
	out, err := n.Transit.SignCSR(n.T.Context(), n.RootCall("transit/keys/"+name+"/csr"), n.ref(name), wire.CSRRequest{Version: wire.IntOf(version), CSR: wire.StringOf(template)})
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode([]byte(out.CSR))
	req, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		return nil, err
	}
	return req, req.CheckSignature()
}

// certificate returns a DER certificate for the public key spki.
func (n vaultRoad) certificate(spki []byte, ca bool) []byte {
	public, err := x509.ParsePKIXPublicKey(spki)
	n.Succeeds(err)
	_, signer, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{BasicConstraintsValid: true, IsCA: ca}, &x509.Certificate{}, public, signer)
	n.Succeeds(err)
	return der
}

func TestCSRIsSignedByTheVersion(t *testing.T) {
	n := newVaultRoad(t)
	_, other, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{
		Subject: pkix.Name{CommonName: "web"}, DNSNames: []string{"web.example"},
		ExtraExtensions: []pkix.Extension{{Id: asn1.ObjectIdentifier{2, 5, 29, 15}, Critical: true, Value: []byte{3, 2, 7, 0x80}}},
	}, other)
	n.Succeeds(err)
	want, _ := x509.ParseCertificateRequest(der)
	template := pemText("CERTIFICATE REQUEST", der)
	for typ, algorithm := range map[string]x509.SignatureAlgorithm{
		"ecdsa-p256": x509.ECDSAWithSHA256, "ecdsa-p384": x509.ECDSAWithSHA384, "ecdsa-p521": x509.ECDSAWithSHA512,
		"ed25519": x509.PureEd25519, "rsa-2048": x509.SHA256WithRSA,
	} {
		n.mustRestore(typ, backupSampleOf(t, "vault", typ).Backup, false)
		got, err := n.csr(typ, 0, template)
		if err != nil || got.SignatureAlgorithm != algorithm || !bytes.Equal(got.RawSubjectPublicKeyInfo, n.Latest(typ).Public) ||
			got.Subject.CommonName != "web" || !reflect.DeepEqual(got.Extensions, want.Extensions) {
			t.Errorf("%s signed %+v: %v", typ, got, err)
		}
	}
	if got, err := n.csr("ed25519", 2, ""); err != nil || len(got.Subject.Names) != 0 {
		t.Errorf("without a template: %+v: %v", got, err)
	}

	c := n.RootCall("transit/keys/ed25519/csr")
	_, err = n.Transit.SignCSR(t.Context(), c, n.ref("ed25519"), wire.CSRRequest{})
	if r := n.RecordsOf(c); err != nil || len(r) != 1 || r[0].KeyVersion != 2 || r[0].Input == "" || r[0].Output == "" {
		t.Errorf("the audit records are %+v: %v", r, err)
	}
	n.setState("ed25519", 2, keystate.Suspended)
	n.WantConfirm(c, "a suspension", errs.VersionState)

	n.Issuer("acme", "EdDSA", `{}`)
	n.Key("aes", "aes256-gcm96")
	n.mustRestore("derived", backupSampleOf(t, "vault", "ed25519-derived").Backup, false)
	for _, c := range []struct {
		name     string
		version  int
		template string
		want     error
		why      string
	}{
		{"ed25519", 0, "", errs.VersionState, "suspended"},
		{"ecdsa-p256", 1, "", errs.VersionTooOld, ""},
		{"ecdsa-p256", 3, "", errs.VersionTooNew, ""},
		{"ecdsa-p256", 0, "CN=web", errs.BadRequest, "must be PEM"},
		{"ecdsa-p256", 0, pemText("CERTIFICATE REQUEST", der[1:]), errs.BadRequest, "PKCS #10"},
		{"acme", 0, "", errs.KeyBound, ""},
		{"aes", 0, "", errs.KeyTypeUnsupported, "does not support signing"}, // Vault's text, which must not change
		{"derived", 0, "", errs.KeyTypeUnsupported, "derivation"},
		{"none", 0, "", errs.KeyNotFound, ""},
	} {
		_, err := n.csr(c.name, c.version, c.template)
		n.wantError(err, c.want, c.why)
	}
}

func TestCertificateChainIsStoredWithItsVersion(t *testing.T) {
	n := newVaultRoad(t)
	s := backupSampleOf(t, "vault", "ecdsa-p256")
	n.mustRestore("k", s.Backup, false)
	n.configure("k", wire.KeyConfigRequest{MinDecryptionVersion: wire.IntOf(1)})
	set := func(name string, version int, chain string) error {
		_, err := n.Transit.SetCertificate(t.Context(), n.RootCall("transit/keys/"+name+"/set-certificate"), n.ref(name), wire.CertificateRequest{Version: wire.IntOf(version), CertificateChain: wire.StringOf(chain)})
		return err
	}
	export := func(name string) (*wire.KeyExport, error) {
		return n.Transit.ExportCertificates(n.Call(n.Root, "GET", "transit/export/certificate-chain/"+name), n.ref(name), transit.VersionRange{InUse: true})
	}
	first, second := n.certificate(n.version("k", 1).Public, false), n.certificate(n.version("k", 2).Public, false)
	leaf, ca := pemText("CERTIFICATE", first), pemText("CERTIFICATE", n.certificate(n.version("k", 1).Public, true))
	for chain, why := range map[string]string{
		"":                                 "must be PEM",
		leaf + ca[:100]:                    "complete blocks",
		leaf:                               "it is for version 1",
		ca + leaf:                          "not a leaf",
		leaf + leaf:                        "more than one leaf",
		leaf + strings.Repeat(ca, 16):      "the limit is 16",
		pemText("CERTIFICATE", first[:99]): "not a valid X.509",
		pemText("CERTIFICATE", make([]byte, 65<<10)): "64 KiB",
	} {
		n.wantError(set("k", 0, chain), errs.BadRequest, why)
	}
	_, err := export("k")
	n.wantError(err, errs.BadRequest, "signet key set-certificate")

	n.Succeeds(set("k", 1, leaf))
	longest := leaf + strings.Repeat(ca, 15)
	n.Succeeds(set("k", 1, "subject=CN=web\n"+longest))
	n.Restart()
	if out, err := export("k"); err != nil || !reflect.DeepEqual(out.Keys, map[string]string{"1": strings.TrimSpace(longest)}) {
		t.Errorf("exported %v: %v", out, err)
	}

	for chain, want := range map[string]int{string(first): 0, string(second): 1} {
		k, warnings := n.mustRestore("restored-"+string(rune('0'+want)), s.edited(t, func(p, _ backupObject) { p.at("keys", "2")["certificate_chain"] = [][]byte{[]byte(chain)} }), false)
		if len(k.Versions[1].Certificates) != want || strings.Contains(warnings, "certificate chains") != (want == 0) {
			t.Errorf("restored %d certificates, want %d: %q", len(k.Versions[1].Certificates), want, warnings)
		}
	}

	n.setState("k", 1, keystate.Compromised)
	n.wantError(set("k", 1, leaf), errs.VersionState, "compromised")
	_, err = export("k")
	n.wantError(err, errs.BadRequest, "is usable")
	_, err = export(n.Key("aes", "aes256-gcm96").Name)
	n.wantError(err, errs.KeyTypeUnsupported, "not supported")
	n.Issuer("acme", "ES256", `{}`)
	n.wantError(set("acme", 0, leaf), errs.KeyBound, "")
}
