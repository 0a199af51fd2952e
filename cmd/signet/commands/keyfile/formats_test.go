package keyfile

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/crypto/ssh"
)

// Every supported encoding of a private key yields the same key.
func TestFormsOfPrivateKeys(t *testing.T) {
	t.Parallel()
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	_, ed, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	for name, key := range map[string]any{"ecdsa": ec, "rsa": rsaKey, "ed25519": ed} {
		want, err := x509.MarshalPKCS8PrivateKey(key)
		if err != nil {
			t.Fatal(err)
		}
		text := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: want}))
		jwk, err := jose.JSONWebKey{Key: key, KeyID: "k"}.MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		open, err := ssh.MarshalPrivateKey(key, "me@here")
		if err != nil {
			t.Fatal(err)
		}
		forms := map[string]string{
			"PEM": text, "DER": string(want), "CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "a byte order mark": "\ufeff" + text,
			"indented": "  " + strings.ReplaceAll(text, "\n", "\n  "), "escaped": strings.ReplaceAll(text, "\n", `\n`), "quoted": `"` + strings.ReplaceAll(text, "\n", `\n`) + `"`,
			"UTF-16": asUTF16(text), "JWK": string(jwk), "JWK with a line break": string(jwk) + "\r\n", "OpenSSH": string(pem.EncodeToMemory(open)),
			"text before it": "Bag Attributes\n    friendlyName: x\n" + text,
		}
		switch k := key.(type) {
		case *ecdsa.PrivateKey:
			der, err := x509.MarshalECPrivateKey(k)
			if err != nil {
				t.Fatal(err)
			}
			forms["SEC 1"], forms["SEC 1 in DER"] = string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der})), string(der)
		case *rsa.PrivateKey:
			der := x509.MarshalPKCS1PrivateKey(k)
			forms["PKCS #1"], forms["PKCS #1 in DER"] = string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: der})), string(der)
		}
		for form, content := range forms {
			if got, err := parsePrivateKey([]byte(content)); err != nil || !bytes.Equal(got, want) {
				t.Errorf("%s, %s: another key, %v", name, form, err)
			}
		}
		public, err := x509.MarshalPKIXPublicKey(key.(crypto.Signer).Public())
		if err != nil {
			t.Fatal(err)
		}
		publicJWK, err := jose.JSONWebKey{Key: key.(crypto.Signer).Public()}.MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		for content, want := range map[string]string{
			string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})): "a public key", string(public): "a public key", string(publicJWK): "a public key",
			strings.Replace(text, "\nM", "\nN", 1): "damaged", text + text: "more than one", `{"kty":"oct","k":"AAAA"}`: "symmetric", "PuTTY-User-Key-File-3: x": "PuTTY", "a\x00b": "binary",
		} {
			if _, err := parsePrivateKey([]byte(content)); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", name, err, want)
			}
		}
	}
}

func asUTF16(text string) string {
	out := []byte{0xff, 0xfe}
	for _, u := range utf16.Encode([]rune(text)) {
		out = binary.LittleEndian.AppendUint16(out, u)
	}
	return string(out)
}

// Every text encoding of a secret yields the same key, and binary secrets are unchanged. Ambiguous
// input is rejected, and the error does not reveal it.
func TestFormsOfSecrets(t *testing.T) {
	t.Parallel()
	const secret = "Grüße, canary with = and spaces"
	for name, content := range map[string]string{
		"text": secret, "Notepad": "\ufeff" + secret, "PowerShell": asUTF16(secret),
	} {
		if got, exact, err := parseSecret([]byte(content)); string(got) != secret || exact || err != nil {
			t.Errorf("%s: %q, %v, %v", name, got, exact, err)
		}
	}
	for _, bytes := range []string{"", "\x00\x01\x02", "\xff\xfe\x00\x4e\x01\x4e\x02\x4e", "a\x00b\x00\x00\x4e\x01\x4e", "\xef\xbb\xbf\xff\x00\x01", "{\x00}"} {
		if got, exact, err := parseSecret([]byte(bytes)); string(got) != bytes || exact || err != nil {
			t.Errorf("%q became %q, %v, %v", bytes, got, exact, err)
		}
	}
	jwk, err := jose.JSONWebKey{Key: []byte(secret)}.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	for _, content := range []string{string(jwk), "\ufeff" + string(jwk) + "\r\n", `{"keys":[` + string(jwk) + `]}`} {
		if got, exact, err := parseSecret([]byte(content)); string(got) != secret || !exact || err != nil {
			t.Errorf("%s: %q, %v, %v", content, got, exact, err)
		}
	}
	ec, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	other, err := jose.JSONWebKey{Key: ec}.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	for content, want := range map[string]string{
		"-----BEGIN PRIVATE KEY-----\ncanary\n": "this is PEM", "JWT_SECRET=canary-0123456789\n": "around the secret", `"canary-0123456789"`: "around the secret",
		"canary-0123456789 \n": "around the secret", "canary\ncanary\n": "more than one line", string(other): "not a symmetric key",
		`{"keys":[` + string(jwk) + "," + string(jwk) + `]}`: "several JWKs", `{"canary":1}`: "is malformed",
	} {
		if _, _, err := parseSecret([]byte(content)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "canary") {
			t.Errorf("%q: %v, want %q", content, err, want)
		}
	}
}
