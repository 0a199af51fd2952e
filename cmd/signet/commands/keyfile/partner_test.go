package keyfile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"strconv"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
)

// partnerKey is a P-256 key in the forms that tests put into files.
type partnerKey struct {
	key                      *ecdsa.PrivateKey
	certificate              *x509.Certificate
	pkcs8                    []byte
	pem, certPEM, raw, point string
}

// newPartnerKey returns a key whose first byte is zero, and a certificate that ca signs, or the key itself.
func newPartnerKey(t *testing.T, seed byte, ca *partnerKey) *partnerKey {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	raw := append([]byte{0}, bytes.Repeat([]byte{0xfb, seed}, 16)[:31]...)
	key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), raw)
	must(err)
	k := &partnerKey{key: key, certificate: &x509.Certificate{Subject: pkix.Name{CommonName: strconv.Itoa(int(seed))}}}
	if ca == nil {
		ca = k
	}
	der, err := x509.CreateCertificate(rand.Reader, k.certificate, ca.certificate, key.Public(), ca.key)
	must(err)
	k.certificate, err = x509.ParseCertificate(der)
	must(err)
	k.pkcs8, err = x509.MarshalPKCS8PrivateKey(key)
	must(err)
	point, err := key.PublicKey.Bytes()
	must(err)
	k.pem = string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: k.pkcs8}))
	k.certPEM = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	k.raw, k.point = base64.RawURLEncoding.EncodeToString(raw), base64.RawURLEncoding.EncodeToString(point)
	return k
}

func serviceAccount(key string) string {
	return "{\n  \"type\": \"service_account\",\n  \"private_key_id\": \"0a1b\",\n  \"private_key\": " + strconv.Quote(key) + ",\n  \"client_email\": \"a@b.example\"\n}\n"
}

func TestFormsOfPartnerKeys(t *testing.T) {
	t.Parallel()
	ca := newPartnerKey(t, 1, nil)
	k, std := newPartnerKey(t, 2, ca), base64.StdEncoding.EncodeToString
	google, chain := Details{KID: "0a1b", Issuer: "a@b.example", Alg: "RS256"}, Details{Certificate: k.certPEM + ca.certPEM}
	jwk, err := jose.JSONWebKey{Key: k.key, KeyID: "k", Certificates: []*x509.Certificate{k.certificate}}.MarshalJSON()
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		content string
		want    Details
	}{
		"a .p8 file":              {strings.TrimSpace(k.pem), Details{}},
		"its body alone":          {strings.Join(strings.Split(k.pem, "\n")[1:4], "\n"), Details{}},
		"key and chain":           {k.pem + k.certPEM + ca.certPEM, chain},
		"the CA first, and twice": {ca.certPEM + "Bag Attributes\n" + k.certPEM + ca.certPEM + k.pem, chain},
		"both on one line":        {strconv.Quote(k.certPEM + ca.certPEM + k.pem), chain},
		"both in base64":          {std([]byte(k.pem + k.certPEM + ca.certPEM)), chain},
		"a JWK with x5c":          {string(jwk), Details{KID: "k", Certificate: k.certPEM}},
		"Google":                  {serviceAccount(k.pem), google},
		"Google, escaped twice":   {serviceAccount(strings.ReplaceAll(k.pem, "\n", `\n`)), google},
		"Google in an env file":   {"GOOGLE_KEY='" + serviceAccount(k.pem) + "'", google},
		"Google in base64":        {"export GOOGLE_KEY=" + std([]byte(serviceAccount(k.pem))), google},
		"VAPID":                   {k.raw, Details{}},
		"VAPID in plain base64":   {std(decodeBase64(k.raw)), Details{}},
		"VAPID with a label":      {`Private Key: "` + k.raw + `"`, Details{}},
		"VAPID as a setting":      {"VAPID_PRIVATE_KEY='" + k.raw + "'", Details{}},
		"VAPID in JSON":           {`{"publicKey":"` + k.point + `","privateKey":"` + k.raw + `"}`, Details{}},
		"a generator's output":    {"=====\n\nPublic Key:\n" + k.point + "\n\nPrivate Key:\n" + k.raw + "\n\n=====", Details{}},
		"a whole env file":        {"SESSION=" + ca.raw + "\nPUBLIC=" + k.point + "\nPRIVATE=" + k.raw, Details{}},
		"without its first zero":  {k.point + "\n" + base64.RawURLEncoding.EncodeToString(decodeBase64(k.raw)[1:]), Details{}},
	} {
		windows := strings.ReplaceAll(c.content+"\n", "\n", "\r\n")
		for saved, content := range map[string]string{"as it is": c.content, "Notepad": "\ufeff" + windows, "PowerShell": asUTF16(windows)} {
			if key, got, err := parsePartnerKey([]byte(content)); err != nil || !bytes.Equal(key, k.pkcs8) || got != c.want {
				t.Errorf("%s, %s: %+v, %v", name, saved, got, err)
			}
		}
	}
}

func TestPartnerKeysThatAreRefused(t *testing.T) {
	t.Parallel()
	k, other := newPartnerKey(t, 1, nil), newPartnerKey(t, 2, nil)
	for content, want := range map[string]string{
		k.pem + other.certPEM:             "belongs to another key",
		k.pem + k.certPEM + other.certPEM: "not part of the key's chain",
		k.pem + k.certPEM[:200]:           "is damaged",
		k.certPEM:                         "no private key",
		serviceAccount(k.pem)[:150]:       "not valid JSON",
		serviceAccount(""):                "must have private_key",
		k.point:                           "but not its private key",
		k.point + "\n" + other.raw:        "but not its private key",
		k.raw + "\n" + other.raw:          "can't identify",
		"SESSION=" + k.raw + "\nPORT=80":  "can't identify",
		k.raw[1:]:                         "no private key",
		`{"kty":"OKP","crv":"Ed25519","x":"` + k.raw + `"}`:                  "is a public key",
		strings.Join([]string{k.point, k.raw, other.point, other.raw}, "\n"): "more than one",
		"": "no private key",
	} {
		if _, _, err := parsePartnerKey([]byte(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", content, err, want)
		}
	}
	for content, want := range map[string]string{k.raw: "no private key", serviceAccount(k.pem): "Google service account"} {
		if _, err := parsePrivateKey([]byte(content)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("without an outbound issuer: %v, want %q", err, want)
		}
	}
}

func TestKIDInName(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"keys/AuthKey_ABC123DEFG.p8": "ABC123DEFG", "AuthKey_ABC123DEFG (1).p8.txt": "ABC123DEFG", "ApiKey_ABC123DEFG45.p8": "ABC123DEFG45",
		"AuthKey_prod.p8": "", "AuthKey_ABC123DEFG.p8/key.pem": "", "rsa_key.p8": "", "-": "",
	} {
		if got := kidInName(name); got != want {
			t.Errorf("%s: %q", name, got)
		}
	}
}
