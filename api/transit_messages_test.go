package api_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// startWithKeys returns the root client of a node that has a key of each kind.
func startWithKeys(t *testing.T) *resttest.Client {
	t.Helper()
	root := resttest.Start(t)
	for name, typ := range map[string]string{
		"aes": "aes256-gcm96",
		"ec":  "ecdsa-p256",
		"ed":  "ed25519",
		"rsa": "rsa-2048",
		"pq":  "ml-dsa-44",
		"mac": "hmac",
	} {
		root.Post("transit/keys/"+name, `{"type":"`+typ+`"}`).WantStatus(200)
	}
	return root
}

func withInput(more string, args ...any) string {
	return `{"input":"aGk=",` + fmt.Sprintf(more, args...) + `}`
}

func TestTransitParametersWithoutEffect(t *testing.T) {
	t.Parallel()
	root := startWithKeys(t)

	sealed := root.Post("transit/encrypt/aes", `{"plaintext":"aGk="}`).WantStatus(200).Value("data.ciphertext")
	mac := root.Post("transit/hmac/mac", `{"input":"aGk="}`).WantStatus(200).Value("data.hmac")
	sig := root.Post("transit/sign/ed", `{"input":"aGk="}`).WantStatus(200).Value("data.signature")
	sum := sha256.Sum256(nil)
	digest, digits := base64.StdEncoding.EncodeToString(sum[:]), hex.EncodeToString(sum[:])
	text := base64.StdEncoding.EncodeToString([]byte(digits))
	const defaults = `"hash_algorithm":"sha2-256","prehashed":false,"signature_algorithm":"pss",` +
		`"marshaling_algorithm":"asn1","salt_length":"auto","context":""`
	root.Post("transit/sign/ed", withInput(defaults)).WantStatus(200).WantNoWarnings()
	root.Post("transit/sign/pq", withInput(defaults)).WantStatus(200).WantNoWarnings()
	root.Post("transit/sign/ec/sha2-256", withInput(defaults)).WantStatus(200).WantNoWarnings()
	root.Post("transit/verify/mac", withInput(defaults+`,"hmac":%q`, mac)).WantStatus(200).WantNoWarnings()
	root.Post("transit/encrypt/rsa",
		`{"plaintext":"","type":"aes256-gcm96","convergent_encryption":false,"context":"","nonce":""}`).
		WantStatus(200).
		WantNoWarnings()
	root.Post("transit/sign/ec",
		`{"input":"`+digest+`","prehashed":true,"hash_algorithm":"none","signature_algorithm":"pkcs1v15"}`).
		WantStatus(200).
		WantNoWarnings()

	root.Post("transit/sign/ed", withInput(`"hash_algorithm":"sha2-512"`)).
		WantStatus(200).
		WantWarning("ignored hash_algorithm")
	root.Post("transit/sign/pq/sha2-384", `{"input":""}`).WantStatus(200).WantWarning("ignored hash_algorithm")
	root.Post("transit/sign/ec", withInput(`"signature_algorithm":"pkcs1v15"`)).
		WantStatus(200).
		WantWarning("ignored signature_algorithm")
	root.Post("transit/sign/ec", withInput(`"salt_length":"hash"`)).WantStatus(200).WantWarning("ignored salt_length")
	root.Post("transit/sign/rsa", withInput(`"salt_length":20,"signature_algorithm":"pkcs1v15"`)).
		WantStatus(200).
		WantWarning("ignored salt_length")
	root.Post("transit/sign/ec/sha2-512", withInput(`"hash_algorithm":"sha2-256"`)).
		WantStatus(200).
		WantWarning(`second hash algorithm and used "sha2-512"`)
	root.Post("transit/hmac/mac", withInput(`"hash_algorithm":"sha2-384","algorithm":"sha2-512"`)).
		WantStatus(200).
		WantWarning(`second hash algorithm and used "sha2-384"`)
	root.Post("transit/sign/ed", withInput(`"context":"YQ=="`)).WantStatus(200).WantWarning("ignored context")
	root.Post("transit/verify/ed", withInput(`"context":"YQ==","signature":%q`, sig)).
		WantStatus(200).
		WantWarning("ignored context")
	root.Post("transit/verify/mac", withInput(`"context":"YQ==","hmac":%q`, mac)).
		WantStatus(200).
		WantWarning("ignored context")
	root.Post("transit/verify/mac", withInput(`"prehashed":true,"hmac":%q`, mac)).
		WantStatus(200).
		WantWarning("ignored prehashed")
	root.Post("transit/verify/mac", withInput(`"marshaling_algorithm":"jws","hmac":%q`, mac)).
		WantStatus(200).
		WantWarning("ignored marshaling_algorithm")
	root.Post("transit/verify/mac", withInput(`"signature_algorithm":"pkcs1v15","hmac":%q`, mac)).
		WantStatus(200).
		WantWarning("ignored signature_algorithm")
	root.Post("transit/verify/mac", withInput(`"salt_length":"hash","hmac":%q`, mac)).
		WantStatus(200).
		WantWarning("ignored salt_length")
	root.Post("transit/encrypt/aes", `{"batch_input":[{"plaintext":"","context":"YQ=="}]}`).
		WantStatus(200).
		WantWarning("ignored context")
	root.Post("transit/datakey/wrapped/aes", `{"context":"YQ=="}`).WantStatus(200).WantWarning("ignored context")
	root.Post("transit/rewrap/aes", `{"ciphertext":"`+sealed+`","context":"YQ=="}`).
		WantStatus(200).
		WantWarning("ignored context")
	root.Post("transit/decrypt/aes", `{"ciphertext":"`+sealed+`","nonce":"YQ=="}`).
		WantStatus(200).
		WantWarning("ignored nonce")
	root.Post("transit/decrypt/aes", `{"ciphertext":"`+sealed+`","partial_failure_response_code":207}`).
		WantStatus(200).
		WantWarning("only to batch_input")
	root.Post("transit/encrypt/aes", `{"plaintext":"","type":"chacha20-poly1305"}`).
		WantStatus(200).
		WantWarning("ignored type")
	root.Post("transit/encrypt/aes", `{"plaintext":"","convergent_encryption":true}`).
		WantStatus(200).
		WantWarning("ignored convergent_encryption")
	root.Post("transit/random/16", `{"bytes":8}`).WantStatus(200).WantWarning("ignored bytes")
	root.Post("transit/random/all", `{"source":"platform"}`).WantStatus(200).WantWarning("second source")

	root.Post("transit/sign/ec/sha2-512", `{"prehashed":true,"input":"`+text+`"}`).
		WantStatus(200).
		WantWarning("is hex digits")
	root.Post("transit/sign/ec", `{"prehashed":true,"input":"`+text+`"}`).
		WantError(400, wire.BadRequest, "input").
		WantMessage("is hex digits")
	root.Post("transit/sign/ec/sha2-384", `{"prehashed":true,"input":"`+digits+`"}`).
		WantStatus(200).
		WantWarning("read as base64")
	root.Post("transit/verify/ec", `{"prehashed":true,"signature":"vault:v1:AAAA","input":"`+digits+`"}`).
		WantError(400, wire.BadRequest, "input").
		WantMessage("read as base64")

	root.Post("transit/keys/rotate", nil).WantStatus(200).WantWarning("created a key named rotate")
	root.Post("transit/keys/a", `{"parameter_set":"65"}`).WantStatus(200).WantWarning("ignored parameter_set")
	root.Post("transit/keys/b", `{"derived":true,"context":"YQ=="}`).WantStatus(200).WantWarning("ignored context")
	root.Post("transit/keys/c", `{"auto_rotate_period":"1h500ms"}`).WantStatus(200).WantWarning("whole seconds: 1h0m0s")
	root.Post("transit/keys/c/config", `{"auto_rotate_period":"2h500ms"}`).
		WantStatus(200).
		WantWarning("whole seconds: 2h0m0s")
	root.Post("transit/keys/c", `{"auto_rotate_period":"3h"}`).
		WantStatus(200).
		WantWarning("ignored auto_rotate_period: the key keeps 2h0m0s")
	root.Post("transit/keys/c", `{"type":"ed25519"}`).WantStatus(200).WantWarning("ignored type")
	root.Post("transit/keys/b", `{"derived":false}`).WantStatus(200).WantWarning("derived=true")
	root.Post("transit/keys/mac", `{"type":"hmac","key_size":64}`).WantStatus(200).WantWarning("ignored key_size")
	root.Get("transit/keys/ed?context=YQ==").WantStatus(200).WantWarning("not derived")
	root.Get("transit/keys/b?context=+w==").WantStatus(200).WantWarning("no public key to derive")
	root.Get("transit/keys/ed?version=1&limit=5").WantStatus(200).WantWarning("ignored after and limit")
	root.Get("transit/export/public-key/ed?version=1").WantStatus(200).WantWarning("version")
	if got := root.Post("transit/random/48/platform", nil).WantStatus(200).Value("data.random_bytes"); len(got) != 64 {
		t.Errorf("48 bytes with the source last are %q", got)
	}
}

func TestTransitMessagesNameTheCause(t *testing.T) {
	t.Parallel()
	root := startWithKeys(t)

	sealed := root.Post("transit/encrypt/aes", `{"plaintext":"aGk="}`).WantStatus(200).Value("data.ciphertext")
	sig := root.Post("transit/sign/ed", `{"input":"aGk="}`).WantStatus(200).Value("data.signature")
	large := strings.Repeat(" ", rest.DataBody+1)
	open := func(text string) string { return fmt.Sprintf(`{"ciphertext":%q}`, text) }
	root.Post("transit/encrypt/aes", `{"plaintext":"hello world"}`).
		WantError(400, wire.BadRequest, "plaintext").
		WantMessage("decode plaintext as base64")
	root.Post("transit/encrypt/aes", `{"plaintext":"-_8="}`).
		WantError(400, wire.BadRequest, "plaintext").
		WantMessage("plain text or base64url")
	root.Post("transit/sign/ed", `{"plaintext":"aGk="}`).
		WantError(400, wire.BadRequest, "input").
		WantMessage("the field 'input'")
	root.Post("transit/decrypt/aes", open(sealed[len("vault:v1:"):])).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("put vault:v1: before")
	root.Post("transit/decrypt/aes", open(`"`+sealed+`"`)).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("quotes")
	root.Post("transit/decrypt/aes", open(base64.StdEncoding.EncodeToString([]byte(sealed)))).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("encoded twice")
	root.Post("transit/decrypt/aes", open("eyJh.e30.AA")).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("a JWT")
	root.Post("transit/decrypt/aes", open("vault:v1:"+sealed)).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("one prefix")
	root.Post("transit/decrypt/aes", open("vault:v1:AA A")).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("%2B")
	root.Post("transit/decrypt/aes", open("vault:v1:-_8=")).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("it is base64url")
	root.Post("transit/decrypt/aes", open(sealed[:len(sealed)-1])).
		WantError(400, wire.BadCiphertext, "ciphertext").
		WantMessage("truncated")
	root.Post("transit/decrypt/aes", open("vault:v3:AAAA")).
		WantError(400, wire.VersionTooNew, "ciphertext").
		WantMessage("another key, mount or cluster")
	root.Post("transit/decrypt/aes", open(sig)).
		WantError(400, wire.BadCiphertext, "").
		WantMessage("key version, and associated data")
	root.Post("transit/decrypt/rsa", open(sealed)).WantError(400, wire.BadCiphertext, "").WantMessage("MGF1")
	root.Post("transit/verify/ed", withInput(`"signature":%q`, sealed)).
		WantStatus(200).
		WantWarning("isn't a ciphertext")
	root.Post("transit/verify/ed", withInput(`"signature":%q,"marshaling_algorithm":"jws"`, sig)).
		WantError(400, wire.BadSignatureFormat, "signature").
		WantMessage("this is standard base64")
	signature := root.Post("transit/sign/ed", withInput(`"marshaling_algorithm":"jws"`)).
		WantStatus(200).
		Value("data.signature")
	root.Post("transit/verify/ed", withInput(`"signature":%q`, signature)).
		WantError(400, wire.BadSignatureFormat, "signature").
		WantMessage("signed with marshaling_algorithm=jws")
	root.Post("transit/verify/ed", fmt.Sprintf(`{"input":"","signature":%q}`, sig)).WantStatus(200).WantNoWarnings()
	root.Post("transit/verify/ec", withInput(`"signature":%q`, sig)).
		WantStatus(200).
		WantWarning("other marshaling_algorithm")
	signature = root.Post("transit/sign/ec/sha2-384", `{"input":"aGk="}`).WantStatus(200).Value("data.signature")
	root.Post("transit/verify/ec", withInput(`"signature":%q`, signature)).
		WantStatus(200).
		WantWarning("other options: hash_algorithm=sha2-384")
	signature = root.Post("transit/sign/rsa", withInput(`"signature_algorithm":"pkcs1v15"`)).
		WantStatus(200).
		Value("data.signature")
	root.Post("transit/verify/rsa", withInput(`"signature":%q`, signature)).
		WantStatus(200).
		WantWarning("signature_algorithm=pkcs1v15")
	mac := root.Post("transit/hmac/mac/sha2-512", `{"input":"aGk="}`).WantStatus(200).Value("data.hmac")
	root.Post("transit/verify/mac", withInput(`"hmac":%q`, mac)).WantStatus(200).WantWarning("check hash_algorithm")
	root.Post("transit/verify/mac", withInput(`"signature":%q`, sig)).
		WantError(400, wire.KeyTypeUnsupported, "").
		WantMessage("the field 'hmac'")
	root.Post("transit/sign/aes", `{"input":""}`).WantError(400, wire.KeyTypeUnsupported, "").WantMessage("ecdsa-p256")
	root.Post("transit/encrypt/ec", `{"plaintext":""}`).
		WantError(400, wire.KeyTypeUnsupported, "").
		WantMessage("aes256-gcm96")
	root.Post("transit/sign/sha2-256/ec", `{"input":""}`).
		WantError(400, wire.KeyNotFound, "").
		WantMessage("comes before the hash")
	root.Post("transit/sign/ec", withInput(`"key_version":2`)).
		WantError(400, wire.VersionTooNew, "key_version").
		WantMessage("which is 1")
	root.Post("transit/sign/ec/SHA-256", `{"input":""}`).
		WantError(400, wire.BadRequest, "hash_algorithm").
		WantMessage("calls that sha2-256")
	root.Post("transit/sign/rsa", withInput(`"signature_algorithm":"RS256"`)).
		WantError(400, wire.BadRequest, "signature_algorithm").
		WantMessage("calls that pkcs1v15")
	root.Post("transit/sign/ec", withInput(`"marshaling_algorithm":"der"`)).
		WantError(400, wire.BadRequest, "marshaling_algorithm").
		WantMessage("calls that asn1")
	root.Post("transit/keys/x", `{"type":"ES256"}`).
		WantError(400, wire.UnknownKeyType, "type").
		WantMessage("calls that ecdsa-p256")
	root.Post("transit/keys/x", `{"type":"rsa-2048","key_size":2048}`).
		WantError(400, wire.BadRequest, "key_size").
		WantMessage("name includes the size")
	root.Post("transit/keys/x/import", `{"ciphertext":"AAAA","hash_function":"sha2-256"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("calls that SHA256")
	root.Post("transit/keys/x/import", `{"public_key":"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("contains a certificate")
	root.Post("transit/keys/ec/sign", nil).WantError(404, wire.UnsupportedPath, "").WantMessage("before its name")
	root.Post("transit/import/ec", nil).WantError(404, wire.UnsupportedPath, "").WantMessage("after its name")
	root.Get("transit/keys/ec%E2%80%8B").WantError(400, wire.BadPath, "").WantMessage("invisible character")
	root.Post("transit/encrypt/aes", large).
		WantError(413, wire.BodyTooLarge, "").
		WantMessage("32 MiB; encrypt larger data yourself, with a data key")
	root.Post("transit/sign/ec", large).WantError(413, wire.BodyTooLarge, "").WantMessage("prehashed=true")
	root.Post("transit/random/hex", nil).WantError(400, wire.BadRequest, "").WantMessage("send 'format' in the body")
	root.Get("transit/export/ec/public-key").WantError(400, wire.ExportRefused, "").WantMessage("unknown export type")
	root.Get("transit/export/signing-key/ec").
		WantError(400, wire.ExportRefused, "").
		WantMessage("export/public-key/NAME")
	root.Post("transit/keys/aes/rotate", nil).WantStatus(200)
	root.Post("transit/keys/aes/config", `{"min_decryption_version":2,"min_encryption_version":2}`).WantStatus(200)
	root.Post("transit/decrypt/aes", open(sealed)).
		WantError(400, wire.VersionTooOld, "ciphertext").
		WantMessage("min_decryption_version of the key aes is 2")
	root.Post("transit/keys/aes/trim", `{"min_available_version":2}`).WantStatus(200).WantNoWarnings()
	root.Post("transit/decrypt/aes", open(sealed)).
		WantError(400, wire.VersionTooOld, "ciphertext").
		WantMessage("version 1 was permanently deleted")
}

func newP256(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func pemOf(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

func TestCertificatesCarryNothingOverInSilence(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	other := newP256(t)
	root.Post("transit/keys/ec", `{"type":"ecdsa-p256"}`).WantStatus(200)
	template := func(last int, value ...byte) string {
		extension := pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, last}, Value: value}
		der, err := x509.CreateCertificateRequest(rand.Reader,
			&x509.CertificateRequest{DNSNames: []string{"web.example"}, ExtraExtensions: []pkix.Extension{extension}},
			other)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf(`{"csr":%q}`, pemOf("CERTIFICATE REQUEST", der))
	}

	identified := template(14, 4, 1, 7)
	block, _ := pem.Decode([]byte(root.Post("transit/keys/ec/csr", identified).WantStatus(200).Data()["csr"].(string)))
	request, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil {
		t.Fatalf("parse the CSR: %v", err)
	}
	if err := request.CheckSignature(); err != nil {
		t.Errorf("check the CSR's signature: %v", err)
	}
	resttest.WantEqual(t, "the number of extensions", len(request.Extensions), 1)
	resttest.WantEqual(t, "the number of DNS names", len(request.DNSNames), 1)
	certificate := func(subject, issuer string, key any, isCA bool, left time.Duration) string {
		cert := &x509.Certificate{
			SerialNumber:          big.NewInt(1),
			Subject:               pkix.Name{CommonName: subject},
			NotAfter:              time.Now().Add(left),
			IsCA:                  isCA,
			BasicConstraintsValid: true,
		}
		der, err := x509.CreateCertificate(rand.Reader, cert, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}},
			key, other)
		if err != nil {
			t.Fatal(err)
		}
		return pemOf("CERTIFICATE", der)
	}

	const day, set = 24 * time.Hour, "transit/keys/ec/set-certificate"
	leaf := certificate("web", "middle", request.PublicKey, false, day)
	middle := certificate("middle", "root", other.Public(), true, day)
	rootCA := certificate("root", "root", other.Public(), true, day)
	chain := func(text string) string { return fmt.Sprintf(`{"certificate_chain":%q}`, text) }
	root.Post("transit/keys/ec/csr", identified).WantStatus(200).WantWarning("key identifier")
	root.Post("transit/keys/ec/csr", template(15, 3, 2, 5, 0xa0)).WantStatus(200).WantWarning("keyEncipherment")
	root.Post("transit/keys/ec/csr", template(15, 3, 2, 7, 0x80)).WantStatus(200).WantNoWarnings()
	root.Post(set, chain(leaf+middle+rootCA)).WantStatus(200).WantNoWarnings()
	root.Post(set, chain(leaf+rootCA+middle)).
		WantStatus(200).
		WantWarning("certificate 2 of the chain is not the issuer of certificate 1")
	root.Post(set, chain(rootCA+middle+leaf)).WantError(400, wire.BadRequest, "").WantMessage("put certificate 3 first")
	root.Post(set, chain(certificate("web", "web", request.PublicKey, true, day))).
		WantError(400, wire.BadRequest, "").
		WantMessage("CA:TRUE")
	root.Post(set, chain(certificate("web", "root", request.PublicKey, false, -day))).
		WantStatus(200).
		WantWarning("expired")
	root.Post(set, chain(pemOf("CERTIFICATE REQUEST", block.Bytes))).
		WantError(400, wire.BadRequest, "").
		WantMessage("contains a certificate request")
	root.Get("transit/export/certificate-chain/ec?format=der").WantStatus(200).WantWarning("ignored format")
}

func TestKeyAndMountSettingsCanBeWrittenBack(t *testing.T) {
	t.Parallel()
	root := startWithKeys(t)

	root.Post("transit/keys/ec/rotate", nil).WantStatus(200)
	root.Post("transit/keys/ec/config",
		`{"min_decryption_version":2,"auto_rotate_period":"24h","rotation_lead_time":60,"deletion_allowed":true,`+
			`"deletion_allowed":true}`).
		WantStatus(200).
		WantValueOmits("warnings", "ignored")
	root.Post("transit/keys/ec/config", `{"type":"ed25519","name":"other","derived":false}`).
		WantStatus(200).
		WantWarning("differ from what is stored: name, type")
	root.Post("transit/keys/rows", `{"derived":true,"convergent_encryption":true}`).WantStatus(200).WantNoWarnings()
	root.Post("sys/mounts/eu", `{"type":"transit","options":{"a":"b"},"config":{"max_lease_ttl":"1h"}}`).
		WantStatus(200).
		WantWarning("no effect")
	root.Post("sys/auth/ci", `{"type":"approle","config":{"max_lease_ttl":"1h","token_type":"batch"}}`).
		WantStatus(204).
		WantNoWarnings()
	root.Post("sys/auth/ci/tune", `{"default_lease_ttl":"2h"}`).
		WantError(400, wire.BadRequest, "").
		WantMessage("cannot be greater")
	read := func(path string) string {
		text, _ := json.Marshal(root.Get(path).WantStatus(200).Data())
		return string(text)
	}
	if got := read("sys/mounts/eu/tune"); !strings.Contains(got, `"options":{"a":"b"}`) {
		t.Errorf("the options are missing from %s", got)
	}

	for _, c := range []struct {
		path, suffix string
		status       int
		warning      string
	}{
		{"transit/keys/ec", "/config", 200, ""},
		{"transit/keys/aes", "/config", 200, ""},
		{"transit/keys/pq", "/config", 200, ""},
		{"transit/keys/mac", "/config", 200, ""},
		{"transit/keys/rows", "/config", 200, ""},
		{"transit/config/keys", "", 200, ""},
		{"sys/mounts/eu/tune", "", 200, "no effect: options"},
		{"sys/mounts/transit/tune", "", 204, ""},
		{"sys/mounts/sys/tune", "", 204, ""},
		{"sys/auth/ci/tune", "", 204, ""}, {"sys/auth/token/tune", "", 204, ""},
	} {
		before := read(c.path)
		root.Post(c.path+c.suffix, before).WantStatus(c.status).WantWarning(c.warning)
		if after := read(c.path); after != before {
			t.Errorf("%s changed from %s to %s", c.path, before, after)
		}
	}
}
