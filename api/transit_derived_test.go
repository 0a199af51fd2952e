package api

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

// cipherCalls posts to the transit mount of a server with the root token.
type cipherCalls struct {
	t *testing.T
	s *Server
}

func (c cipherCalls) post(path, body string, args ...any) map[string]any {
	c.t.Helper()
	return ask(c.t, c.s, "POST", "transit/"+path, fmt.Sprintf(body, args...), 200)
}

// says checks that a request gets the given status, and a response that contains text.
func (c cipherCalls) says(status int, text, path, body string, args ...any) {
	c.t.Helper()
	body = fmt.Sprintf(body, args...)
	if w := do(c.s, "POST", "/v1/transit/"+path, rootToken, body); w.Code != status || !says(c.t, w.Body.String(), text) {
		c.t.Errorf("%s %.200s: %d %s, want %d and %q", path, body, w.Code, w.Body, status, text)
	}
}

func TestDerivedCiphersOverHTTP(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	const hi = `{"plaintext":"aGk=","context":%q}`
	const back = `{"ciphertext":%q,"context":%q}`
	for _, typ := range []string{"aes128-gcm96", "aes256-gcm96", "chacha20-poly1305", "xchacha20-poly1305"} {
		for _, convergent := range []bool{false, true} {
			name := fmt.Sprint(typ, "-", convergent)
			key := c.post("keys/"+name, `{"type":%q,"derived":true,"convergent_encryption":%t}`, typ, convergent)
			if key["derived"] != true || key["kdf"] != "hkdf_sha256" || key["convergent_encryption"] != convergent || (key["convergent_encryption_version"] == -1.0) != convergent {
				t.Errorf("%s: %v", name, key)
			}
			first := c.post("encrypt/"+name, hi, "YQ==")["ciphertext"]
			if again := c.post("encrypt/"+name, hi, "YQ==")["ciphertext"]; (again == first) != convergent || c.post("encrypt/"+name, hi, "Yg==")["ciphertext"] == first {
				t.Errorf("%s: %v, then %v", name, first, again)
			}
			c.says(200, `"plaintext":"aGk="`, "decrypt/"+name, back, first, "YQ==")
			c.says(400, "bad_ciphertext | context, and associated data", "decrypt/"+name, back, first, "Yg==")
			c.says(400, "bad_ciphertext | context, and associated data", "rewrap/"+name, back, first, "Yg==")
			c.post("keys/"+name+"/rotate", "{}")
			moved := c.post("rewrap/"+name, back, first, "YQ==")
			if moved["key_version"] != 2.0 || (moved["ciphertext"] == c.post("encrypt/"+name, hi, "YQ==")["ciphertext"]) != convergent {
				t.Errorf("%s: rewrapped to %v", name, moved)
			}
			c.says(200, `"plaintext":"aGk="`, "decrypt/"+name, back, moved["ciphertext"], "YQ==")
			data := c.post("datakey/plaintext/"+name, `{"context":"YQ==","bits":128}`)
			c.says(200, data["plaintext"].(string), "decrypt/"+name, back, data["ciphertext"], "YQ==")
		}
	}

	const name = "aes256-gcm96-true"
	sealed := c.post("encrypt/"+name, hi, "YQ==")["ciphertext"]
	for _, path := range []string{"encrypt/", "decrypt/", "rewrap/", "datakey/wrapped/"} {
		c.says(400, "missing 'context'", path+name, `{"plaintext":"aGk=","ciphertext":%q}`, sealed)
		c.says(400, "base64-decode context", path+name, `{"plaintext":"aGk=","ciphertext":%q,"context":"!"}`, sealed)
		const withNonce = `{"plaintext":"aGk=","ciphertext":%q,"context":"YQ==","nonce":%q}`
		c.says(400, "unsupported | decode nonce", path+name, withNonce, sealed, "!")
		if path == "decrypt/" {
			c.says(200, "aGk=", path+name, withNonce, sealed, "AAAAAAAAAAAAAAAA")
		} else {
			c.says(400, "nonce not allowed", path+name, withNonce, sealed, "AAAAAAAAAAAAAAAA")
		}
	}
	c.says(400, fmt.Sprintf(`[{"ciphertext":%q,"key_version":2,"reference":""},{"error":"missing 'context'`, sealed),
		"encrypt/"+name, `{"context":"YQ==","batch_input":[{"plaintext":"aGk=","context":"YQ=="},{"plaintext":"aGk="}]}`)

	mac := c.post("hmac/"+name, `{"input":"aGk="}`)["hmac"].(string)
	c.says(200, mac, "hmac/"+name, `{"input":"aGk=","context":"YQ=="}`)
	c.says(200, "ignored context", "hmac/"+name, `{"input":"aGk=","context":"YQ=="}`)
	c.says(200, `"valid":true`, "verify/"+name, `{"input":"aGk=","hmac":%q,"context":"Yg=="}`, mac)

	if key := c.post("keys/plain", "{}"); key["derived"] != false || key["supports_derivation"] != true || key["kdf"] != nil || key["convergent_encryption"] != nil {
		t.Errorf("not derived: %v", key)
	}
	c.says(200, "aGk=", "decrypt/plain", back, c.post("encrypt/plain", hi, "YQ==")["ciphertext"], "Yg==")
	c.says(200, "derived=false", "keys/plain", `{"derived":true}`)
	c.says(400, "bad_request convergent_encryption | requires derivation", "keys/bad", `{"convergent_encryption":true}`)
	c.says(400, "key_type_unsupported derived | keys of type hmac", "keys/bad", `{"type":"hmac","derived":true}`)
	c.says(400, "key_type_unsupported derived | keys of type rsa-2048", "keys/bad", `{"type":"rsa-2048","derived":true}`)
	c.says(400, "key_type_unsupported convergent_encryption | keys of type ed25519", "keys/bad", `{"type":"ed25519","derived":true,"convergent_encryption":true}`)

	c.post("keys/nested", `{"derived":true}`)
	ask(t, c.s, "POST", "jwt/issuers/acme", `{"issuer":"https://acme.example"}`, 200)
	got := ask(t, c.s, "POST", "jwt/issuers/acme/profiles/p", `{"encrypt":{"transit_key":"nested","alg":"dir","enc":"A256GCM"}}`, 400)
	if !says(t, got["error"].(string), "is derived") {
		t.Errorf("a profile with a derived key: %v", got)
	}
}

func TestDerivedSignaturesOverHTTP(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	publicOf := func(key map[string]any, version string) any {
		return key["keys"].(map[string]any)[version].(map[string]any)["public_key"]
	}
	created := c.post("keys/ed", `{"type":"ed25519","derived":true}`)
	signed := c.post("sign/ed", `{"input":"aGk=","context":"YQ=="}`)
	public, _ := base64.StdEncoding.DecodeString(signed["public_key"].(string))
	sig, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(signed["signature"].(string), "vault:v1:"))
	if !ed25519.Verify(public, []byte("hi"), sig) {
		t.Errorf("the public key does not verify the signature: %v", signed)
	}
	const check = `{"input":"aGk=","signature":%q,"context":%q}`
	c.says(200, `"valid":true`, "verify/ed", check, signed["signature"], "YQ==")
	c.says(200, `"valid":false`, "verify/ed", check, signed["signature"], "Yg==")
	c.says(400, "missing 'context'", "verify/ed", check, signed["signature"], "")
	c.says(400, "missing 'context'", "sign/ed", `{"input":"aGk="}`)
	c.says(200, fmt.Sprintf(`"key_version":1,"publickey":%q,"reference":""},{"error"`, signed["public_key"]),
		"sign/ed", `{"batch_input":[{"input":"aGk=","context":"YQ=="},{"input":"aGk="}]}`)

	read := func(path string, status int) map[string]any { return ask(t, c.s, "GET", "transit/"+path, "", status) }
	if got := publicOf(read("keys/ed?context=YQ==", 200), "1"); got != signed["public_key"] {
		t.Errorf("read with a context: %v", got)
	}
	for _, key := range []map[string]any{created, read("keys/ed", 200), c.post("keys/ed/rotate", "{}")} {
		if publicOf(key, "1") != "" {
			t.Errorf("a public key without a context: %v", key)
		}
	}
	if got := read("export/public-key/ed/1?context=YQ==", 200)["keys"].(map[string]any)["1"]; got != signed["public_key"] {
		t.Errorf("exported %v", got)
	}
	read("export/public-key/ed", 400)
	read("keys/ed?context=!", 400)
	read("keys/none?context=YQ==", 404)
	c.post("keys/ed/state", `{"version":1,"state":"compromised"}`)
	c.post("keys/ed/state", `{"version":1,"state":"destroyed"}`)
	if key := read("keys/ed?context=YQ==", 200); publicOf(key, "1") != "" || publicOf(key, "2") == "" {
		t.Errorf("with a destroyed version: %v", key)
	}

	plain := c.post("keys/plain", `{"type":"ed25519"}`)
	if signed := c.post("sign/plain", `{"input":"aGk=","context":"YQ=="}`); signed["public_key"] != nil || publicOf(read("keys/plain?context=YQ==", 200), "1") != publicOf(plain, "1") {
		t.Errorf("a key that is not derived used the context: %v", signed)
	}
}

func TestRSAEncryptionOverHTTP(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	c.says(200, `"supports_encryption":true,"supports_decryption":true`, "keys/rsa", `{"type":"rsa-2048"}`)
	c.post("keys/aes", "{}")
	zeros := func(n int) string { return base64.StdEncoding.EncodeToString(make([]byte, n)) }
	sealed := c.post("encrypt/rsa", `{"plaintext":%q,"padding_scheme":"oaep","context":"YQ=="}`, zeros(190))["ciphertext"]
	c.says(400, "key_type_unsupported | more than 190 bytes", "encrypt/rsa", `{"plaintext":%q}`, zeros(191))
	c.post("keys/rsa/rotate", "{}")
	moved := c.post("rewrap/rsa", `{"ciphertext":%q,"decrypt_padding_scheme":"oaep","encrypt_padding_scheme":"oaep"}`, sealed)["ciphertext"].(string)
	c.says(200, zeros(190), "decrypt/rsa", `{"ciphertext":%q}`, moved)
	data := c.post("datakey/plaintext/rsa", `{"bits":512}`)
	c.says(200, data["plaintext"].(string), "decrypt/rsa", `{"ciphertext":%q}`, data["ciphertext"])
	for _, bad := range []string{strings.Replace(moved, ":v2:", ":v1:", 1), "vault:v1:" + zeros(256), "vault:v1:" + zeros(3)} {
		c.says(400, "bad_ciphertext | uses OAEP with SHA-256", "decrypt/rsa", `{"ciphertext":%q}`, bad)
	}
	for _, f := range [][2]string{
		{"encrypt/", "padding_scheme"}, {"decrypt/", "padding_scheme"}, {"datakey/wrapped/", "padding_scheme"},
		{"rewrap/", "decrypt_padding_scheme"}, {"rewrap/", "encrypt_padding_scheme"},
	} {
		path, field := f[0], f[1]
		const item = `{"plaintext":"aGk=","ciphertext":%q,%q:%q}`
		c.says(400, "unsupported | pkcs1v15 is not supported", path+"rsa", item, sealed, field, "pkcs1v15")
		c.says(400, "bad_request | unknown padding scheme", path+"rsa", item, sealed, field, "OAEP")
		c.says(200, "only to RSA keys", path+"aes", item, c.post("encrypt/aes", `{"plaintext":"aGk="}`)["ciphertext"], field, "pkcs1v15")
		c.says(400, "key_type_unsupported | does not support associated_data", path+"rsa", item, sealed, "associated_data", "YQ==")
		if path != "datakey/wrapped/" {
			c.says(map[bool]int{true: 200, false: 400}[path == "rewrap/"], "pkcs1v15 is not supported", path+"rsa", `{"batch_input":[`+item+`]}`, sealed, field, "pkcs1v15")
			c.says(200, "in each item instead: ["+field+"]", path+"rsa", `{"batch_input":[{"plaintext":"aGk=","ciphertext":%q}],%q:"pkcs1v15"}`, sealed, field)
		}
	}
}

// Encrypt creates a key only where both the mount and the caller's policy allow it.
func TestUpsertOverHTTP(t *testing.T) {
	t.Parallel()
	c := cipherCalls{t, newServer(t)}
	const hi = `{"plaintext":"aGk="}`
	tokenWith := func(capability string, uses int) string {
		ask(t, c.s, "POST", "sys/policies/acl/"+capability, fmt.Sprintf(`{"policy":"path \"transit/encrypt/*\" { capabilities = [\"%s\"] }"}`, capability), 204)
		var made struct {
			Auth struct {
				Token string `json:"client_token"`
			}
		}
		w := do(c.s, "POST", "/v1/auth/token/create", rootToken, fmt.Sprintf(`{"policies":[%q],"num_uses":%d}`, capability, uses))
		if err := json.Unmarshal(w.Body.Bytes(), &made); err != nil {
			t.Fatal(err)
		}
		return made.Auth.Token
	}
	as := func(token, name string, status int, text string) {
		t.Helper()
		if w := do(c.s, "POST", "/v1/transit/encrypt/"+name, token, hi); w.Code != status || !says(t, w.Body.String(), text) {
			t.Errorf("%s: %d %s, want %d and %q", name, w.Code, w.Body, status, text)
		}
	}
	creator, updater, reader := tokenWith("create", 0), tokenWith("update", 0), tokenWith("read", 0)
	as(creator, "new", 400, "key_not_found | disable_upsert=false to transit/config/keys")
	as(updater, "new", 400, "key_not_found | disable_upsert=false to transit/config/keys")
	as(reader, "new", 403, `"permission denied"`)

	c.post("config/keys", `{"deletion_grace_period":"200h"}`)
	c.says(200, `{"disable_upsert":false,"deletion_grace_period":720000}`, "config/keys", `{"disable_upsert":false}`)
	c.says(200, `"disable_upsert":false`, "config/keys", `{"deletion_grace_period":"300h"}`)
	as(reader, "new", 403, `"permission denied"`)
	as(updater, "new", 403, "permission_denied | needs the create capability")
	as(creator, "new", 200, "vault:v1:")
	as(creator, "new", 403, "permission denied")
	as(updater, "new", 200, "vault:v1:")
	as(tokenWith("create", 1), "once", 200, "vault:v1:")

	for i, one := range []struct{ body, want string }{
		{hi, "aes256-gcm96 false <nil>"},
		{`{"plaintext":"","context":"YQ==","type":"chacha20-poly1305"}`, "chacha20-poly1305 true false"},
		{`{"batch_input":[{"plaintext":"","context":"YQ=="}],"convergent_encryption":true}`, "aes256-gcm96 true true"},
		{`{"plaintext":"","type":"rsa-2048"}`, "rsa-2048 false <nil>"},
	} {
		name := fmt.Sprint("k", i)
		c.says(200, "vault:v1:", "encrypt/"+name, "%s", one.body)
		key := ask(t, c.s, "GET", "transit/keys/"+name, "", 200)
		if got := fmt.Sprintf("%v %v %v", key["type"], key["derived"], key["convergent_encryption"]); got != one.want {
			t.Errorf("%s made %s", one.body, got)
		}
	}
	c.says(200, "vault:v1:", "encrypt/k0", `{"plaintext":"","type":"x","convergent_encryption":true}`) // an existing key ignores both
	for body, text := range map[string]string{
		`{}`: "missing plaintext", `{"plaintext":"!"}`: "base64", `{"plaintext":"","context":"!"}`: "base64", `{"batch_input":[]}`: "missing batch input",
		`{"plaintext":"","type":"x"}`: "unknown_key_type type | unknown key type", `{"plaintext":"","type":"ed25519"}`: "does not support encryption",
		`{"plaintext":"","type":"rsa-2048","context":"YQ=="}`:                  "derivation",
		`{"plaintext":"","convergent_encryption":true}`:                        "bad_request | context is required",
		`{"batch_input":[{"plaintext":""},{"plaintext":"","context":"YQ=="}]}`: "in all the request blocks",
	} {
		c.says(400, text, "encrypt/bad", "%s", body)
	}
	c.says(400, "key_not_found | not found", "datakey/wrapped/bad", "{}")
	c.says(400, "bad_request name | looks like a token", "encrypt/"+creator, hi)
	ask(t, c.s, "GET", "transit/keys/bad", "", 404)
	if w := do(c.s, "POST", "/v1/transit/encrypt/.wrapping", rootToken, hi); w.Code < 400 {
		t.Errorf("the reserved name of the wrapping key: %d %s", w.Code, w.Body)
	}

	c.post("keys/k0/config", `{"deletion_allowed":true}`)
	ask(t, c.s, "DELETE", "transit/keys/k0", "", 204)
	c.says(400, "key_deleted | is deleted", "encrypt/k0", hi)
	c.says(200, `"disable_upsert":true`, "config/keys", `{"disable_upsert":true}`)
	as(creator, "later", 400, "encryption key not found")
}
