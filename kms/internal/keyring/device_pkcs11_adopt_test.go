package keyring

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/signet-kms/signet/test/harness/softhsm"
)

func testRestrictedTokenKeys(t *testing.T, token *softhsm.Token) {
	want := map[string]Options{"RSA-PKCS-PSS": {}, "RSA-PKCS": {PKCS1v15: true}}
	for mechanism := range want {
		token.Generate("signet-"+mechanism, "RSA:2048", "--allowed-mechanisms", mechanism)
	}
	k := withToken(t, token, time.Minute)

	for mechanism, options := range want {
		adopted, err := k.adopt(Adoption{Device: "hsm", Key: "signet-" + mechanism})
		wantErrorIs(t, mechanism, err, nil)
		if adopted.Tested != options {
			t.Errorf("%s: the key signed with %+v, want %+v", mechanism, adopted.Tested, options)
		}
	}
	wantStarts(t, token, 1)
}

// storeWithCertificate stores a new private key with the given label, and a certificate in place of its public key.
func storeWithCertificate(t *testing.T, token *softhsm.Token, id, keyLabel, certificateLabel string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	wantErrorIs(t, "generate", err, nil)
	key, err := x509.MarshalPKCS8PrivateKey(private)
	wantErrorIs(t, "encode", err, nil)
	template := &x509.Certificate{}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	wantErrorIs(t, "certify", err, nil)

	store := func(der []byte, flags ...string) {
		file := filepath.Join(t.TempDir(), "object.der")
		wantErrorIs(t, "save", os.WriteFile(file, der, 0o600), nil)
		token.Tool(append([]string{"--write-object", file, "--id", id}, flags...)...)
	}
	store(key, "--type", "privkey", "--usage-sign", "--label", keyLabel)
	store(certificate, "--type", "cert", "--label", certificateLabel)
}

func testKeysNamedByCertificates(t *testing.T, token *softhsm.Token) {
	storeWithCertificate(t, token, "0a", "", "signet-java")
	storeWithCertificate(t, token, "0b", "signet-labeled", "another name")
	storeWithCertificate(t, token, "0c", "payroll", "signet-payroll")
	storeWithCertificate(t, token, "0d", "", "signet-twice")
	storeWithCertificate(t, token, "0e", "", "signet-twice")
	k := withToken(t, token, time.Minute)

	for _, label := range []string{"signet-java", "signet-labeled"} {
		wantErrorIs(t, label, k.trySign(k.adopted(label), Options{}), nil)
	}
	_, err := k.adopt(Adoption{Device: "hsm", Key: "signet-payroll"})
	wantErrorText(t, err, "no private key has this label")

	usable := map[string]bool{}
	for after, more := "", true; more; more = after != "" { // a busy machine can cut a page short
		page, err := k.devices.List(t.Context(), "hsm", after, false)
		wantErrorIs(t, "list", err, nil)
		for _, key := range page.Keys {
			usable[key.Label] = key.Problem == ""
		}
		after = page.Next
	}
	want := map[string]bool{"signet-1": true, "signet-java": true, "signet-labeled": true, "signet-twice": false}
	if diff := cmp.Diff(want, usable); diff != "" {
		t.Errorf("the usable keys (-want +got):\n%s", diff)
	}
}

func testEmptyPIN(t *testing.T, token *softhsm.Token) {
	token.SavePIN("")

	_, err := withToken(t, token, time.Minute).adopt(Adoption{Device: "hsm", Key: "signet-1"})
	wantErrorText(t, err, "the token requires a PIN")
	if attempts := len(token.Events("wrong-pins")); attempts != 0 {
		t.Errorf("the empty PIN used %d attempts", attempts)
	}
}
