package api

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

	"github.com/signet-kms/signet/api/apitest/daemon"
	"github.com/signet-kms/signet/api/internal/rest"
	sdk "github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
)

// A remark is a request, with its status and a part of its errors or warnings. "" means that it has none.
type remark struct {
	request, body string // the request is a path, after a method unless that is POST
	status        int
	want          string
}

func checkRemarks(t *testing.T, s *Server, remarks []remark) {
	t.Helper()
	for _, c := range remarks {
		method, path, ok := strings.Cut(c.request, " ")
		if !ok {
			method, path = "POST", c.request
		}
		w := do(s, method, "/v1/"+path, rootToken, c.body)
		var response struct{ Errors, Warnings []string }
		if err := json.Unmarshal(w.Body.Bytes(), &response); err != nil && w.Code != 204 {
			t.Fatalf("%s: %v", c.request, err)
		}
		said := strings.Join(append(append(response.Errors, response.Warnings...), w.Header().Values(wire.HeaderWarning)...), "\n")
		if w.Code != c.status || !says(t, said, c.want) || c.want == "" && said != "" {
			t.Errorf("%s %.200s: %d %q, want %d %q", c.request, c.body, w.Code, said, c.status, c.want)
		}
	}
}

// serverWithKeys returns a server with a key of each kind, and a function that returns a field of the
// response to a request below transit/.
func serverWithKeys(t *testing.T) (*Server, func(field, path, body string) string) {
	t.Helper()
	s := newServer(t)
	for name, typ := range map[string]string{"aes": "aes256-gcm96", "ec": "ecdsa-p256", "ed": "ed25519", "rsa": "rsa-2048", "pq": "ml-dsa-44", "mac": "hmac"} {
		ask(t, s, "POST", "transit/keys/"+name, `{"type":"`+typ+`"}`, 200)
	}
	return s, func(field, path, body string) string {
		return ask(t, s, "POST", "transit/"+path, body, 200)[field].(string)
	}
}

func withInput(more string, args ...any) string {
	return `{"input":"aGk=",` + fmt.Sprintf(more, args...) + `}`
}

func TestTransitParametersWithoutEffect(t *testing.T) {
	t.Parallel()
	s, made := serverWithKeys(t)
	sealed, mac, sig := made("ciphertext", "encrypt/aes", `{"plaintext":"aGk="}`), made("hmac", "hmac/mac", `{"input":"aGk="}`), made("signature", "sign/ed", `{"input":"aGk="}`)
	sum := sha256.Sum256(nil)
	digest, digits := base64.StdEncoding.EncodeToString(sum[:]), hex.EncodeToString(sum[:])
	text := base64.StdEncoding.EncodeToString([]byte(digits))
	const defaults = `"hash_algorithm":"sha2-256","prehashed":false,"signature_algorithm":"pss","marshaling_algorithm":"asn1","salt_length":"auto","context":""`
	checkRemarks(t, s, []remark{
		{"transit/sign/ed", withInput(defaults), 200, ""},
		{"transit/sign/pq", withInput(defaults), 200, ""},
		{"transit/sign/ec/sha2-256", withInput(defaults), 200, ""},
		{"transit/verify/mac", withInput(defaults+`,"hmac":%q`, mac), 200, ""},
		{"transit/encrypt/rsa", `{"plaintext":"","type":"aes256-gcm96","convergent_encryption":false,"context":"","nonce":""}`, 200, ""},
		{"transit/sign/ec", `{"input":"` + digest + `","prehashed":true,"hash_algorithm":"none","signature_algorithm":"pkcs1v15"}`, 200, ""},

		{"transit/sign/ed", withInput(`"hash_algorithm":"sha2-512"`), 200, "ignored hash_algorithm"},
		{"transit/sign/pq/sha2-384", `{"input":""}`, 200, "ignored hash_algorithm"},
		{"transit/sign/ec", withInput(`"signature_algorithm":"pkcs1v15"`), 200, "ignored signature_algorithm"},
		{"transit/sign/ec", withInput(`"salt_length":"hash"`), 200, "ignored salt_length"},
		{"transit/sign/rsa", withInput(`"salt_length":20,"signature_algorithm":"pkcs1v15"`), 200, "ignored salt_length"},
		{"transit/sign/ec/sha2-512", withInput(`"hash_algorithm":"sha2-256"`), 200, `second hash algorithm and used "sha2-512"`},
		{"transit/hmac/mac", withInput(`"hash_algorithm":"sha2-384","algorithm":"sha2-512"`), 200, `second hash algorithm and used "sha2-384"`},
		{"transit/sign/ed", withInput(`"context":"YQ=="`), 200, "ignored context"},
		{"transit/verify/ed", withInput(`"context":"YQ==","signature":%q`, sig), 200, "ignored context"},
		{"transit/verify/mac", withInput(`"context":"YQ==","hmac":%q`, mac), 200, "ignored context"},
		{"transit/verify/mac", withInput(`"prehashed":true,"hmac":%q`, mac), 200, "ignored prehashed"},
		{"transit/verify/mac", withInput(`"marshaling_algorithm":"jws","hmac":%q`, mac), 200, "ignored marshaling_algorithm"},
		{"transit/verify/mac", withInput(`"signature_algorithm":"pkcs1v15","hmac":%q`, mac), 200, "ignored signature_algorithm"},
		{"transit/verify/mac", withInput(`"salt_length":"hash","hmac":%q`, mac), 200, "ignored salt_length"},
		{"transit/encrypt/aes", `{"batch_input":[{"plaintext":"","context":"YQ=="}]}`, 200, "ignored context"},
		{"transit/datakey/wrapped/aes", `{"context":"YQ=="}`, 200, "ignored context"},
		{"transit/rewrap/aes", `{"ciphertext":"` + sealed + `","context":"YQ=="}`, 200, "ignored context"},
		{"transit/decrypt/aes", `{"ciphertext":"` + sealed + `","nonce":"YQ=="}`, 200, "ignored nonce"},
		{"transit/decrypt/aes", `{"ciphertext":"` + sealed + `","partial_failure_response_code":207}`, 200, "only to batch_input"},
		{"transit/encrypt/aes", `{"plaintext":"","type":"chacha20-poly1305"}`, 200, "ignored type"},
		{"transit/encrypt/aes", `{"plaintext":"","convergent_encryption":true}`, 200, "ignored convergent_encryption"},
		{"transit/random/16", `{"bytes":8}`, 200, "ignored bytes"},
		{"transit/random/all", `{"source":"platform"}`, 200, "second source"},

		{"transit/sign/ec/sha2-512", `{"prehashed":true,"input":"` + text + `"}`, 200, "is hex digits"},
		{"transit/sign/ec", `{"prehashed":true,"input":"` + text + `"}`, 400, "is hex digits"},
		{"transit/sign/ec/sha2-384", `{"prehashed":true,"input":"` + digits + `"}`, 200, "read as base64"},
		{"transit/verify/ec", `{"prehashed":true,"signature":"vault:v1:AAAA","input":"` + digits + `"}`, 400, "read as base64"},

		{"transit/keys/rotate", "", 200, "created a key named rotate"},
		{"transit/keys/a", `{"parameter_set":"65"}`, 200, "ignored parameter_set"},
		{"transit/keys/b", `{"derived":true,"context":"YQ=="}`, 200, "ignored context"},
		{"transit/keys/c", `{"auto_rotate_period":"1h500ms"}`, 200, "whole seconds: 1h0m0s"},
		{"transit/keys/c/config", `{"auto_rotate_period":"2h500ms"}`, 200, "whole seconds: 2h0m0s"},
		{"transit/keys/c", `{"auto_rotate_period":"3h"}`, 200, "ignored auto_rotate_period: the key keeps 2h0m0s"},
		{"transit/keys/c", `{"type":"ed25519"}`, 200, "ignored type"},
		{"transit/keys/b", `{"derived":false}`, 200, "derived=true"},
		{"transit/keys/mac", `{"type":"hmac","key_size":64}`, 200, "ignored key_size"},
		{"GET transit/keys/ed?context=YQ==", "", 200, "not derived"},
		{"GET transit/keys/b?context=+w==", "", 200, "no public key to derive"},
		{"GET transit/keys/ed?version=1&limit=5", "", 200, "ignored after and limit"},
		{"GET transit/export/public-key/ed?version=1", "", 200, "version"},
	})
	if got := made("random_bytes", "random/48/platform", ""); len(got) != 64 {
		t.Errorf("48 bytes with the source last are %q", got)
	}
}

func TestTransitMessagesNameTheCause(t *testing.T) {
	t.Parallel()
	s, made := serverWithKeys(t)
	sealed, sig := made("ciphertext", "encrypt/aes", `{"plaintext":"aGk="}`), made("signature", "sign/ed", `{"input":"aGk="}`)
	large := strings.Repeat(" ", rest.DataBody+1)
	open := func(text string) string { return fmt.Sprintf(`{"ciphertext":%q}`, text) }
	checkRemarks(t, s, []remark{
		{"transit/encrypt/aes", `{"plaintext":"hello world"}`, 400, "decode plaintext as base64"},
		{"transit/encrypt/aes", `{"plaintext":"-_8="}`, 400, "plain text or base64url"},
		{"transit/sign/ed", `{"plaintext":"aGk="}`, 400, "the field 'input'"},
		{"transit/decrypt/aes", open(sealed[len("vault:v1:"):]), 400, "put vault:v1: before"},
		{"transit/decrypt/aes", open(`"` + sealed + `"`), 400, "quotes"},
		{"transit/decrypt/aes", open(base64.StdEncoding.EncodeToString([]byte(sealed))), 400, "encoded twice"},
		{"transit/decrypt/aes", open("eyJh.e30.AA"), 400, "a JWT"},
		{"transit/decrypt/aes", open("vault:v1:" + sealed), 400, "one prefix"},
		{"transit/decrypt/aes", open("vault:v1:AA A"), 400, "%2B"},
		{"transit/decrypt/aes", open("vault:v1:-_8="), 400, "it is base64url"},
		{"transit/decrypt/aes", open(sealed[:len(sealed)-1]), 400, "truncated"},
		{"transit/decrypt/aes", open("vault:v3:AAAA"), 400, "another key, mount or cluster"},
		{"transit/decrypt/aes", open(sig), 400, "key version, and associated data"},
		{"transit/decrypt/rsa", open(sealed), 400, "MGF1"},
		{"transit/verify/ed", withInput(`"signature":%q`, sealed), 200, "isn't a ciphertext"},
		{"transit/verify/ed", withInput(`"signature":%q,"marshaling_algorithm":"jws"`, sig), 400, "this is standard base64"},
		{"transit/verify/ed", withInput(`"signature":%q`, made("signature", "sign/ed", withInput(`"marshaling_algorithm":"jws"`))), 400, "signed with marshaling_algorithm=jws"},
		{"transit/verify/ed", fmt.Sprintf(`{"input":"","signature":%q}`, sig), 200, ""},
		{"transit/verify/ec", withInput(`"signature":%q`, sig), 200, "other marshaling_algorithm"},
		{"transit/verify/ec", withInput(`"signature":%q`, made("signature", "sign/ec/sha2-384", `{"input":"aGk="}`)), 200, "other options: hash_algorithm=sha2-384"},
		{"transit/verify/rsa", withInput(`"signature":%q`, made("signature", "sign/rsa", withInput(`"signature_algorithm":"pkcs1v15"`))), 200, "signature_algorithm=pkcs1v15"},
		{"transit/verify/mac", withInput(`"hmac":%q`, made("hmac", "hmac/mac/sha2-512", `{"input":"aGk="}`)), 200, "check hash_algorithm"},
		{"transit/verify/mac", withInput(`"signature":%q`, sig), 400, "the field 'hmac'"},
		{"transit/sign/aes", `{"input":""}`, 400, "ecdsa-p256"},
		{"transit/encrypt/ec", `{"plaintext":""}`, 400, "aes256-gcm96"},
		{"transit/sign/sha2-256/ec", `{"input":""}`, 400, "comes before the hash"},
		{"transit/sign/ec", withInput(`"key_version":2`), 400, "which is 1"},
		{"transit/sign/ec/SHA-256", `{"input":""}`, 400, "calls that sha2-256"},
		{"transit/sign/rsa", withInput(`"signature_algorithm":"RS256"`), 400, "calls that pkcs1v15"},
		{"transit/sign/ec", withInput(`"marshaling_algorithm":"der"`), 400, "calls that asn1"},
		{"transit/keys/x", `{"type":"ES256"}`, 400, "calls that ecdsa-p256"},
		{"transit/keys/x", `{"type":"rsa-2048","key_size":2048}`, 400, "name includes the size"},
		{"transit/keys/x/import", `{"ciphertext":"AAAA","hash_function":"sha2-256"}`, 400, "calls that SHA256"},
		{"transit/keys/x/import", `{"public_key":"-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"}`, 400, "contains a certificate"},
		{"transit/keys/ec/sign", "", 404, "before its name"},
		{"transit/import/ec", "", 404, "after its name"},
		{"GET transit/keys/ec%E2%80%8B", "", 400, "invisible character"},
		{"transit/encrypt/aes", large, 413, "32 MiB; encrypt larger data yourself, with a data key"},
		{"transit/sign/ec", large, 413, "prehashed=true"},
		{"transit/random/hex", "", 400, "send 'format' in the body"},
		{"GET transit/export/ec/public-key", "", 400, "unknown export type"},
		{"GET transit/export/signing-key/ec", "", 400, "export/public-key/NAME"},
	})
	ask(t, s, "POST", "transit/keys/aes/rotate", "", 200)
	ask(t, s, "POST", "transit/keys/aes/config", `{"min_decryption_version":2,"min_encryption_version":2}`, 200)
	checkRemarks(t, s, []remark{
		{"transit/decrypt/aes", open(sealed), 400, "min_decryption_version of the key aes is 2"},
		{"transit/keys/aes/trim", `{"min_available_version":2}`, 200, ""},
		{"transit/decrypt/aes", open(sealed), 400, "version 1 was permanently deleted"},
	})
}

func awaitWrappingKey(t *testing.T, s *Server) string {
	t.Helper()
	key, err := daemon.AwaitWrappingKey(func() (int, []byte, error) {
		w := do(s, "GET", "/v1/"+daemon.WrappingKeyPath, rootToken, "")
		return w.Code, w.Body.Bytes(), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func TestImportOfTextAsKeyBytes(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	wrapping := awaitWrappingKey(t, s)
	wrapped := func(typ, key string) string {
		w, err := sdk.WrapKey(wrapping, []byte(key))
		if err != nil {
			t.Fatal(err)
		}
		raw, _ := w.Ciphertext.Value()
		return fmt.Sprintf(`{"type":%q,"ciphertext":%q}`, typ, base64.StdEncoding.EncodeToString(raw))
	}
	sum, ec := sha256.Sum256(nil), newP256(t)
	private, _ := x509.MarshalPKCS8PrivateKey(ec)
	public, _ := x509.MarshalPKIXPublicKey(ec.Public())
	const phrase = "correct horse, battery & staple!"
	checkRemarks(t, s, []remark{
		{"transit/keys/a/import", wrapped("aes256-gcm96", string(sum[:])), 200, ""},
		{"transit/keys/b/import", wrapped("hmac", phrase), 200, ""},
		{"transit/keys/c/import", wrapped("aes256-gcm96", phrase), 200, "printable text"},
		{"transit/keys/d/import", wrapped("aes256-gcm96", hex.EncodeToString(sum[:16])), 200, "hex digits"},
		{"transit/keys/e/import", wrapped("chacha20-poly1305", base64.StdEncoding.EncodeToString(sum[:24])), 200, "base64 characters"},
		{"transit/keys/f/import", wrapped("hmac", hex.EncodeToString(sum[:])+"\n"), 200, "hex digits"},
		{"transit/keys/g/import", wrapped("hmac", string(private)), 200, "a private key in DER"},
		{"transit/keys/h/import", wrapped("hmac", pemOf("PRIVATE KEY", private)), 200, "PEM text"},
		{"transit/keys/x/import", wrapped("aes256-gcm96", hex.EncodeToString(sum[:])), 400, "xxd -r -p"},
		{"transit/keys/x/import", wrapped("", string(public)), 400, "a public key in DER"},
		{"transit/keys/x/import", wrapped("ecdsa-p256", string(public)), 400, "it is a public key"},
		{"transit/keys/x/import", `{"ciphertext":"AAAA"}`, 400, "MGF1"},
		{"transit/keys/x/import", fmt.Sprintf(`{"type":"ecdsa-p256","hash_function":"SHA1","public_key":%q}`, pemOf("PUBLIC KEY", public)), 200, "ignored hash_function"},
	})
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
	s, other := newServer(t), newP256(t)
	ask(t, s, "POST", "transit/keys/ec", `{"type":"ecdsa-p256"}`, 200)
	template := func(last int, value ...byte) string {
		extension := pkix.Extension{Id: asn1.ObjectIdentifier{2, 5, 29, last}, Value: value}
		der, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{DNSNames: []string{"web.example"}, ExtraExtensions: []pkix.Extension{extension}}, other)
		if err != nil {
			t.Fatal(err)
		}
		return fmt.Sprintf(`{"csr":%q}`, pemOf("CERTIFICATE REQUEST", der))
	}
	identified := template(14, 4, 1, 7)
	block, _ := pem.Decode([]byte(ask(t, s, "POST", "transit/keys/ec/csr", identified, 200)["csr"].(string)))
	request, err := x509.ParseCertificateRequest(block.Bytes)
	if err != nil || request.CheckSignature() != nil || len(request.Extensions) != 1 || len(request.DNSNames) != 1 {
		t.Fatalf("the request is %+v: %v", request, err)
	}
	certificate := func(subject, issuer string, key any, isCA bool, left time.Duration) string {
		cert := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: subject}, NotAfter: time.Now().Add(left), IsCA: isCA, BasicConstraintsValid: true}
		der, err := x509.CreateCertificate(rand.Reader, cert, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, key, other)
		if err != nil {
			t.Fatal(err)
		}
		return pemOf("CERTIFICATE", der)
	}
	const day, set = 24 * time.Hour, "transit/keys/ec/set-certificate"
	leaf, middle, root := certificate("web", "middle", request.PublicKey, false, day), certificate("middle", "root", other.Public(), true, day), certificate("root", "root", other.Public(), true, day)
	chain := func(text string) string { return fmt.Sprintf(`{"certificate_chain":%q}`, text) }
	checkRemarks(t, s, []remark{
		{"transit/keys/ec/csr", identified, 200, "key identifier"},
		{"transit/keys/ec/csr", template(15, 3, 2, 5, 0xa0), 200, "keyEncipherment"},
		{"transit/keys/ec/csr", template(15, 3, 2, 7, 0x80), 200, ""},
		{set, chain(leaf + middle + root), 200, ""},
		{set, chain(leaf + root + middle), 200, "certificate 2 of the chain is not the issuer of certificate 1"},
		{set, chain(root + middle + leaf), 400, "put certificate 3 first"},
		{set, chain(certificate("web", "web", request.PublicKey, true, day)), 400, "CA:TRUE"},
		{set, chain(certificate("web", "root", request.PublicKey, false, -day)), 200, "expired"},
		{set, chain(pemOf("CERTIFICATE REQUEST", block.Bytes)), 400, "contains a certificate request"},
		{"GET transit/export/certificate-chain/ec?format=der", "", 200, "ignored format"},
	})
}

func TestMountNearMisses(t *testing.T) {
	t.Parallel()
	checkRemarks(t, newServer(t), []remark{
		{"sys/mounts/eu", `{"type":"transit","config":{"options":null,"default_lease_ttl":"0s","max_lease_ttl":"0s","force_no_cache":false},"options":null}`, 204, ""},
		{"sys/mounts/eu/tune", `{"max_lease_ttl":"1h"}`, 204, "max_lease_ttl is stored but has no effect"},
		{"sys/mounts/eu/tune", `{"force_no_cache":true}`, 204, "ignored force_no_cache"},
		{"sys/mounts/us", `{"type":"transit","config":{"description":"x"}}`, 204, "inside config"},
		{"sys/mounts/tune/eu", `{"description":"x"}`, 400, "sys/mounts/PATH/tune"},
		{"sys/mounts/eu/west", `{"type":"transit"}`, 400, "one mount can't be inside another"},
		{"sys/mounts/x", `{"type":"approle"}`, 400, "enable it at sys/auth/PATH"},
		{"sys/auth/x", `{"type":"transit"}`, 400, "enable it at sys/mounts/PATH"},
		{"GET sys/mounts/approle/tune", "", 404, "managed at sys/auth/approle"},
		{"GET sys/auth/auth/approle", "", 404, "managed at sys/auth/approle"},
		{"sys/auth/eu/tune", "{}", 404, "managed at sys/mounts/eu"},
		{"DELETE sys/mounts/approle", "", 204, "nothing was disabled"},
		{"DELETE sys/mounts/none", "", 204, ""},
		{"sys/remount", `{"from":"approle","to":"ci"}`, 400, "auth/approle/ is an auth method"},
		{"sys/remount", `{"from":"eu","to":"e\u200bu"}`, 400, "character 2 is U+200B"},
		{"sys/deleted-mounts/eu/undelete", "", 404, "instead of its path"},
	})
}

func TestKeyAndMountSettingsCanBeWrittenBack(t *testing.T) {
	t.Parallel()
	s, _ := serverWithKeys(t)
	ask(t, s, "POST", "transit/keys/ec/rotate", "", 200)
	checkRemarks(t, s, []remark{
		{"transit/keys/ec/config", `{"min_decryption_version":2,"auto_rotate_period":"24h","rotation_lead_time":60,"deletion_allowed":true,"deletion_allowed":true}`, 200, ""},
		{"transit/keys/ec/config", `{"type":"ed25519","name":"other","derived":false}`, 200, "differ from what is stored: name, type"},
		{"transit/keys/rows", `{"derived":true,"convergent_encryption":true}`, 200, ""},
		{"sys/mounts/eu", `{"type":"transit","options":{"a":"b"},"config":{"max_lease_ttl":"1h"}}`, 200, "no effect"},
		{"sys/auth/ci", `{"type":"approle","config":{"max_lease_ttl":"1h","token_type":"batch"}}`, 204, ""},
		{"sys/auth/ci/tune", `{"default_lease_ttl":"2h"}`, 400, "cannot be greater"},
	})
	read := func(path string) string {
		text, _ := json.Marshal(ask(t, s, "GET", path, "", 200))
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
		{"transit/keys/ec", "/config", 200, ""}, {"transit/keys/aes", "/config", 200, ""}, {"transit/keys/pq", "/config", 200, ""},
		{"transit/keys/mac", "/config", 200, ""}, {"transit/keys/rows", "/config", 200, ""}, {"transit/config/keys", "", 200, ""},
		{"sys/mounts/eu/tune", "", 200, "no effect: options"}, {"sys/mounts/transit/tune", "", 204, ""}, {"sys/mounts/sys/tune", "", 204, ""},
		{"sys/auth/ci/tune", "", 204, ""}, {"sys/auth/token/tune", "", 204, ""},
	} {
		before := read(c.path)
		checkRemarks(t, s, []remark{{c.path + c.suffix, before, c.status, c.warning}})
		if after := read(c.path); after != before {
			t.Errorf("%s changed from %s to %s", c.path, before, after)
		}
	}
}
