package api

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/kms/transit"
)

// aesBackup returns Vault's backup of an AES key with the given settings and number of versions, as a
// JSON string. Each version has the same key in every backup.
func aesBackup(settings string, latest int) string {
	keys := make([]string, latest)
	for i := range keys {
		keys[i] = fmt.Sprintf(`"%d":{"key":%q}`, i+1, base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "version %024d", i+1)))
	}
	return fmt.Sprintf("%q", fmt.Sprintf(`{"policy":{%s"type":0,"latest_version":%d,"keys":{%s}}}`, settings, latest, strings.Join(keys, ",")))
}

func TestConvergentAssociatedDataOverHTTP(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	const with = `{"plaintext":"aGk=","ciphertext":%q,"context":"YQ==","associated_data":%q}`
	nonce := func(ciphertext any) []byte { return mldsaDecode(t, base64.StdEncoding, ciphertext)[:12] }
	c.post("keys/own", `{"derived":true,"convergent_encryption":true}`)
	sealed := c.post("encrypt/own", with, "", "MQ==")["ciphertext"]
	c.says(200, sealed.(string), "encrypt/own", with, "", "MQ==")
	c.says(200, sealed.(string), "rewrap/own", with, sealed, "MQ==")
	c.says(200, "aGk=", "decrypt/own", with, sealed, "MQ==")
	for _, other := range []string{"", "Mg=="} {
		if bytes.Equal(nonce(sealed), nonce(c.post("encrypt/own", with, "", other)["ciphertext"])) {
			t.Errorf("the associated data %q repeats a nonce", other)
		}
		c.says(400, "unable to decrypt", "decrypt/own", with, sealed, other)
	}

	w := do(c.s, "POST", "/v1/transit/restore/moved", rootToken, `{"backup":`+aesBackup(`"derived":true,"kdf":1,"convergent_encryption":true,"convergent_version":3,`, 1)+`}`)
	if w.Code != 200 || strings.Contains(w.Body.String(), "rotate the key") {
		t.Errorf("a convergent key is not counted, and a rotation changes its ciphertexts: %d %s", w.Code, w.Body)
	}
	c.says(200, "vault:v1:", "encrypt/moved", with, "", "")
	c.says(400, "key_type_unsupported | nonce would repeat", "encrypt/moved", with, "", "MQ==")
	c.says(400, "key_type_unsupported | nonce would repeat", "datakey/wrapped/moved", with, "", "MQ==")
	c.says(400, `"key_version":1,"reference":""},{"error":"an imported version`, "encrypt/moved",
		`{"batch_input":[{"plaintext":"","context":"YQ=="},{"plaintext":"","context":"YQ==","associated_data":"MQ=="}]}`)
	c.post("keys/moved/rotate", "{}")
	sealed = c.post("encrypt/moved", with, "", "MQ==")["ciphertext"]
	c.says(400, "key_type_unsupported | nonce would repeat", "rewrap/moved", `{"ciphertext":%q,"context":"YQ==","associated_data":"MQ==","key_version":1}`, sealed)
}

// While Vault and Signet both serve a key, only one of them may rotate it.
func TestForcedRestoreKeepsTheRotationPeriod(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	const century = `"auto_rotate_period":3153600000000000000,`
	c.says(200, `"auto_rotate_period":3153600000,`, "restore/k", `{"backup":%s}`, aesBackup(century, 1))
	c.post("keys/k/config", `{"auto_rotate_period":0}`)
	c.says(200, `"auto_rotate_period":0,`, "restore/k", `{"force":true,"backup":%s}`, aesBackup(century, 2))
	c.post("keys/k/config", `{"auto_rotate_period":"876000h"}`)
	c.says(200, `"auto_rotate_period":3153600000,`, "restore/k", `{"force":true,"backup":%s}`, aesBackup("", 3))
	c.says(200, `"auto_rotate_period":0,`, "restore/k", `{"force":true,"backup":%s}`, aesBackup(`"Imported":true,`, 4))
}

func TestCopiesAreNamedByThePolicyOfTheirMount(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, mount := range []string{"transit", "open", "closed"} {
		if mount != "transit" {
			ask(t, s, "POST", "sys/mounts/"+mount, `{"type":"transit"}`, 204)
		}
		ask(t, s, "POST", mount+"/restore/of-"+mount, `{"backup":`+aesBackup("", 1)+`}`, 200)
	}
	policy := `path "transit/keys/*" { capabilities = ["read", "update"] }` + "\n" + `path "open/keys/*" { capabilities = ["read"] }`
	ask(t, s, "POST", "sys/policies/acl/p", fmt.Sprintf(`{"policy":%q}`, policy), 204)
	var made struct {
		Auth struct {
			Token string `json:"client_token"`
		}
	}
	if err := json.Unmarshal(do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["p"]}`).Body.Bytes(), &made); err != nil {
		t.Fatal(err)
	}
	got := do(s, "POST", "/v1/transit/keys/of-transit/state", made.Auth.Token, `{"version":1,"state":"compromised"}`).Body.String()
	if !says(t, got, "too: version 1 of the key of-open on the mount open, 1 that you don't have permission to read") {
		t.Errorf("warned with %s", got)
	}
}

func TestTokensEncryptedToAPublicOnlyVersion(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	spki, _ := x509.MarshalPKIXPublicKey(&key.PublicKey)
	c.post("keys/a-public/import", `{"type":"rsa-2048","public_key":%q}`, transit.PublicPEM(spki))
	ask(t, c.s, "POST", "jwt/issuers/acme", `{"issuer":"https://acme.example"}`, 200)
	const profile = `{"encrypt":{"transit_key":%q,"alg":"RSA-OAEP-256","enc":"A256GCM"}}`
	ask(t, c.s, "POST", "jwt/issuers/acme/profiles/a", fmt.Sprintf(profile, "a-public"), 200)
	token := fmt.Sprintf(`{"token":%q,"audience":"api"}`, ask(t, c.s, "POST", "jwt/sign/acme/a", `{"sub":"s","aud":"api"}`, 200)["token"])
	if got := ask(t, c.s, "POST", "jwt/decrypt/acme", token, 200); got["reason"] != "unknown_key" {
		t.Errorf("without the private key: %v", got)
	}

	backup := fmt.Sprintf(`{"policy":{"type":3,"latest_version":1,"keys":{"1":{"rsa_key":{"N":%v,"E":65537,"D":%v,"Primes":[%v,%v]}}}}}`, key.N, key.D, key.Primes[0], key.Primes[1])
	c.post("restore/b-private", `{"backup":%q}`, backup)
	ask(t, c.s, "POST", "jwt/issuers/acme/profiles/b", fmt.Sprintf(profile, "b-private"), 200)
	if got := ask(t, c.s, "POST", "jwt/decrypt/acme", token, 200); got["active"] != true {
		t.Errorf("with the private key under another name: %v", got)
	}
}

func TestMLDSAPublicKeysAndRestores(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	for i, set := range []string{"44", "65", "87"} {
		backup := fmt.Sprintf(`{"policy":{"type":%d,"soft_deleted":false,"Imported":true,"latest_version":1,"keys":{"1":{"key":%q}}}}`,
			12+i, base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "seed %027d", i)))
		private, public := "private-"+set, "public-"+set
		c.says(200, `"type":"ml-dsa","parameter_set":"`+set, "restore/"+private, `{"backup":%q}`, backup)
		text := ask(t, c.s, "GET", "transit/export/public-key/"+private+"?format=pem", "", 200)["keys"].(map[string]any)["1"]
		c.says(400, "key_rejected | not a valid public key", "keys/"+public+"/import", `{"type":"ed25519","public_key":%q}`, text)
		c.says(200, `"public_only":true`, "keys/"+public+"/import", `{"type":"ml-dsa","parameter_set":%q,"public_key":%q}`, set, text)
		const check = `{"input":"aGk=","signature":%q}`
		c.says(200, `"valid":true`, "verify/"+public, check, c.post("sign/"+private, `{"input":"aGk="}`)["signature"])
		c.says(400, "key_type_unsupported | only a public key", "sign/"+public, `{"input":"aGk="}`)
		c.post("restore/"+public, `{"backup":%q,"force":true}`, backup)
		c.says(200, `"valid":true`, "verify/"+private, check, c.post("sign/"+public, `{"input":"aGk="}`)["signature"])
		c.says(200, `"type":"ml-dsa"`, "keys/"+private+"/csr", "{}")
	}
}

func TestUpsertForAnotherVersionCreatesNoKey(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	c.post("config/keys", `{"disable_upsert":false}`)
	for _, version := range []int{-1, 2} {
		c.says(400, "version", "encrypt/typo", `{"plaintext":"","key_version":%d}`, version)
		ask(t, c.s, "GET", "transit/keys/typo", "", 404)
	}
	c.says(200, "vault:v1:", "encrypt/new", `{"plaintext":"","key_version":1}`)
}

// Anybody can have a public key, so marking it compromised must not keep its owner out of other mounts.
func TestAPublicKeyIsBannedOnlyOnItsMount(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "sys/mounts/other", transitType, 204)
	ask(t, s, "POST", "transit/keys/theirs", `{"type":"ecdsa-p256"}`, 200)
	body := fmt.Sprintf(`{"type":"ecdsa-p256","public_key":%q}`, ask(t, s, "GET", "transit/export/public-key/theirs", "", 200)["keys"].(map[string]any)["1"])
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "other/keys/a/import", body, 200, ""},
		{"POST", "other/keys/a/state", `{"version":1,"state":"compromised","reason":"a test"}`, 200, ""},
		{"POST", "other/keys/b/import", body, 400, "bad_request | was marked as compromised"},
		{"POST", "transit/keys/b/import", body, 200, ""},
	}...)
}

func TestRestoreTakesNoNameFromTheBody(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	key := base64.StdEncoding.EncodeToString([]byte("0123456789abcdef0123456789abcdef"))
	backup := fmt.Sprintf(`{"policy":{"name":"old","type":0,"latest_version":1,"keys":{"1":{"key":%q,"hmac_key":%[1]q}}}}`, key)
	c.says(400, "bad_request | put the name in the path", "restore", `{"backup":%q,"name":"new"}`, backup)
	c.says(200, `"name":"new"`, "restore/new", `{"backup":%q,"name":"new"}`, backup)
}
