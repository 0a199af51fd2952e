//go:build linux

package main

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func pemOf(kind string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}))
}

func spkiOf(t *testing.T, public any) publicKey {
	der, err := x509.MarshalPKIXPublicKey(public)
	must(t, err)
	return publicKey(der)
}

func newPublicKey(t *testing.T) (_ publicKey, text string) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must(t, err)
	key := spkiOf(t, private.Public())
	return key, pemOf("PUBLIC KEY", []byte(key))
}

func TestPublicKeyFiles(t *testing.T) {
	t.Parallel()
	read := func(text string) ([]publicKey, error) {
		path := filepath.Join(t.TempDir(), "sa.pub")
		must(t, os.WriteFile(path, []byte(text), 0o600))
		return readPublicKeys(path)
	}
	ec, text := newPublicKey(t)
	private, err := rsa.GenerateKey(rand.Reader, 1024)
	must(t, err)
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, private.Public(), private)
	must(t, err)
	for _, form := range []string{pemOf("RSA PUBLIC KEY", x509.MarshalPKCS1PublicKey(&private.PublicKey)), pemOf("CERTIFICATE", certificate)} {
		saved := "\ufeffold keys\r\n" + strings.ReplaceAll(text+form, "\n", "\r\n")
		if keys, err := read(saved); err != nil || !slices.Equal(keys, []publicKey{ec, spkiOf(t, private.Public())}) {
			t.Errorf("%.30s: %d keys, %v", form, len(keys), err)
		}
	}
	for text, want := range map[string]string{
		pemOf("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(private)):            "contains a private key",
		pemOf("PUBLIC KEY", []byte(spkiOf(t, make(ed25519.PublicKey, 32)))):       "only RSA and ECDSA",
		pemOf("CERTIFICATE", []byte("x")):                                         "isn't a public key",
		text + "-----BEGIN PUBLIC KEY-----\n?\n-----END PUBLIC KEY-----\n" + text: "damaged",
		text + text[:100]: "damaged",
		string(ec):        "not PEM",
	} {
		_, err := read(text)
		wantError(t, err, want)
	}
}
