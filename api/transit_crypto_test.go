package api_test

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func TestDerivedCiphersOverHTTP(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const encryptBody = `{"plaintext":"aGk=","context":%q}`
	const decryptBody = `{"ciphertext":%q,"context":%q}`

	for _, typ := range []string{"aes128-gcm96", "aes256-gcm96", "chacha20-poly1305", "xchacha20-poly1305"} {
		for _, convergent := range []bool{false, true} {
			name := fmt.Sprint(typ, "-", convergent)
			key := root.Post("transit/keys/"+name,
				fmt.Sprintf(`{"type":%q,"derived":true,"convergent_encryption":%t}`, typ, convergent)).
				WantStatus(200).
				Data()
			resttest.WantEqual(t, name+": derived", key["derived"], true)
			resttest.WantEqual(t, name+": kdf", key["kdf"], "hkdf_sha256")
			resttest.WantEqual[any](t, name+": convergent_encryption", key["convergent_encryption"], convergent)
			resttest.WantEqual(t, name+": convergent_encryption_version == -1",
				key["convergent_encryption_version"] == -1.0, convergent)

			encrypt := func(context string) string {
				resp := root.Post("transit/encrypt/"+name, fmt.Sprintf(encryptBody, context))
				return resp.WantStatus(200).Value("data.ciphertext")
			}
			first := encrypt("YQ==")
			resttest.WantEqual(t, name+": the equality of two ciphertexts", encrypt("YQ==") == first, convergent)
			if encrypt("Yg==") == first {
				t.Errorf("%s: two contexts give the same ciphertext", name)
			}
			root.Post("transit/decrypt/"+name, fmt.Sprintf(decryptBody, first, "YQ==")).
				WantStatus(200).
				WantBodyContains(`"plaintext":"aGk="`)
			root.Post("transit/decrypt/"+name, fmt.Sprintf(decryptBody, first, "Yg==")).
				WantError(400, wire.BadCiphertext, "").
				WantMessage("context, and associated data")
			root.Post("transit/rewrap/"+name, fmt.Sprintf(decryptBody, first, "Yg==")).
				WantError(400, wire.BadCiphertext, "").
				WantMessage("context, and associated data")
			root.Post("transit/keys/"+name+"/rotate", "{}").WantStatus(200)
			moved := root.Post("transit/rewrap/"+name, fmt.Sprintf(decryptBody, first, "YQ==")).WantStatus(200).Data()
			resttest.WantEqual(t, name+": key_version after a rewrap", moved["key_version"], 2.0)
			resttest.WantEqual(t, name+": the equality of rewrap and encrypt", moved["ciphertext"] == encrypt("YQ=="),
				convergent)
			root.Post("transit/decrypt/"+name, fmt.Sprintf(decryptBody, moved["ciphertext"], "YQ==")).
				WantStatus(200).
				WantBodyContains(`"plaintext":"aGk="`)
			data := root.Post("transit/datakey/plaintext/"+name, `{"context":"YQ==","bits":128}`).WantStatus(200).Data()
			root.Post("transit/decrypt/"+name, fmt.Sprintf(decryptBody, data["ciphertext"], "YQ==")).
				WantStatus(200).
				WantBodyContains(data["plaintext"].(string))
		}
	}

	const name = "aes256-gcm96-true"
	sealed := root.Post("transit/encrypt/"+name, fmt.Sprintf(encryptBody, "YQ==")).WantStatus(200).Data()["ciphertext"]

	for _, path := range []string{"encrypt/", "decrypt/", "rewrap/", "datakey/wrapped/"} {
		root.Post("transit/"+path+name, fmt.Sprintf(`{"plaintext":"aGk=","ciphertext":%q}`, sealed)).
			WantError(400, wire.BadRequest, "context").
			WantMessage("missing 'context'")
		root.Post("transit/"+path+name, fmt.Sprintf(`{"plaintext":"aGk=","ciphertext":%q,"context":"!"}`, sealed)).
			WantError(400, wire.BadRequest, "context").
			WantMessage("base64-decode context")
		const withNonce = `{"plaintext":"aGk=","ciphertext":%q,"context":"YQ==","nonce":%q}`
		root.Post("transit/"+path+name, fmt.Sprintf(withNonce, sealed, "!")).
			WantError(400, wire.Unsupported, "nonce").
			WantMessage("decode nonce")
		if path == "decrypt/" {
			root.Post("transit/"+path+name, fmt.Sprintf(withNonce, sealed, "AAAAAAAAAAAAAAAA")).
				WantStatus(200).
				WantBodyContains("aGk=")
		} else {
			root.Post("transit/"+path+name, fmt.Sprintf(withNonce, sealed, "AAAAAAAAAAAAAAAA")).
				WantError(400, wire.Unsupported, "nonce").
				WantMessage("nonce not allowed")
		}
	}

	root.Post("transit/encrypt/"+name,
		`{"context":"YQ==","batch_input":[{"plaintext":"aGk=","context":"YQ=="},{"plaintext":"aGk="}]}`).
		WantStatus(400).
		WantBodyContains(fmt.Sprintf(`[{"ciphertext":%q,"key_version":2,"reference":""},{"error":"missing 'context'`,
			sealed))

	mac := root.Post("transit/hmac/"+name, `{"input":"aGk="}`).WantStatus(200).Data()["hmac"].(string)
	root.Post("transit/hmac/"+name, `{"input":"aGk=","context":"YQ=="}`).WantStatus(200).WantBodyContains(mac)
	root.Post("transit/hmac/"+name, `{"input":"aGk=","context":"YQ=="}`).WantStatus(200).WantWarning("ignored context")
	root.Post("transit/verify/"+name, fmt.Sprintf(`{"input":"aGk=","hmac":%q,"context":"Yg=="}`, mac)).
		WantStatus(200).
		WantBodyContains(`"valid":true`)

	key := root.Post("transit/keys/plain", "{}").WantStatus(200).Data()
	resttest.WantEqual(t, "derived", key["derived"], false)
	resttest.WantEqual(t, "supports_derivation", key["supports_derivation"], true)
	resttest.WantEqual(t, "kdf", key["kdf"], nil)
	resttest.WantEqual(t, "convergent_encryption", key["convergent_encryption"], nil)
	ciphertext := root.Post("transit/encrypt/plain", fmt.Sprintf(encryptBody, "YQ==")).
		WantStatus(200).
		Data()["ciphertext"]
	root.Post("transit/decrypt/plain", fmt.Sprintf(decryptBody, ciphertext, "Yg==")).
		WantStatus(200).
		WantBodyContains("aGk=")
	root.Post("transit/keys/plain", `{"derived":true}`).WantStatus(200).WantWarning("derived=false")
	root.Post("transit/keys/bad", `{"convergent_encryption":true}`).
		WantError(400, wire.BadRequest, "convergent_encryption").
		WantMessage("requires derivation")
	root.Post("transit/keys/bad", `{"type":"hmac","derived":true}`).
		WantError(400, wire.KeyTypeUnsupported, "derived").
		WantMessage("keys of type hmac")
	root.Post("transit/keys/bad", `{"type":"rsa-2048","derived":true}`).
		WantError(400, wire.KeyTypeUnsupported, "derived").
		WantMessage("keys of type rsa-2048")
	root.Post("transit/keys/bad", `{"type":"ed25519","derived":true,"convergent_encryption":true}`).
		WantError(400, wire.KeyTypeUnsupported, "convergent_encryption").
		WantMessage("keys of type ed25519")

	root.Post("transit/keys/nested", `{"derived":true}`).WantStatus(200)
	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`).WantStatus(200)
	root.Post("jwt/issuers/acme/profiles/p", `{"encrypt":{"transit_key":"nested","alg":"dir","enc":"A256GCM"}}`).
		WantStatus(400).
		WantMessage("is derived")
}

func TestDerivedSignaturesOverHTTP(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	publicOf := func(key map[string]any, version string) any {
		return key["keys"].(map[string]any)[version].(map[string]any)["public_key"]
	}

	created := root.Post("transit/keys/ed", `{"type":"ed25519","derived":true}`).WantStatus(200).Data()
	signed := root.Post("transit/sign/ed", `{"input":"aGk=","context":"YQ=="}`).WantStatus(200).Data()
	public, _ := base64.StdEncoding.DecodeString(signed["public_key"].(string))
	sig, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(signed["signature"].(string), "vault:v1:"))
	if !ed25519.Verify(public, []byte("hi"), sig) {
		t.Errorf("the public key does not verify the signature: %v", signed)
	}

	const check = `{"input":"aGk=","signature":%q,"context":%q}`
	root.Post("transit/verify/ed", fmt.Sprintf(check, signed["signature"], "YQ==")).
		WantStatus(200).
		WantBodyContains(`"valid":true`)
	root.Post("transit/verify/ed", fmt.Sprintf(check, signed["signature"], "Yg==")).
		WantStatus(200).
		WantBodyContains(`"valid":false`)
	root.Post("transit/verify/ed", fmt.Sprintf(check, signed["signature"], "")).
		WantError(400, wire.BadRequest, "context").
		WantMessage("missing 'context'")
	root.Post("transit/sign/ed", `{"input":"aGk="}`).
		WantError(400, wire.BadRequest, "context").
		WantMessage("missing 'context'")
	root.Post("transit/sign/ed", `{"batch_input":[{"input":"aGk=","context":"YQ=="},{"input":"aGk="}]}`).
		WantStatus(200).
		WantBodyContains(fmt.Sprintf(`"key_version":1,"publickey":%q,"reference":""},{"error"`, signed["public_key"]))

	read := func(path string, status int) map[string]any {
		return root.Get("transit/" + path).WantStatus(status).Data()
	}
	if got := publicOf(read("keys/ed?context=YQ==", 200), "1"); got != signed["public_key"] {
		t.Errorf("read with a context: %v", got)
	}

	for _, key := range []map[string]any{
		created, read("keys/ed", 200), root.Post("transit/keys/ed/rotate", "{}").WantStatus(200).Data(),
	} {
		if publicOf(key, "1") != "" {
			t.Errorf("a public key without a context: %v", key)
		}
	}

	got := read("export/public-key/ed/1?context=YQ==", 200)["keys"].(map[string]any)["1"]
	resttest.WantEqual(t, "the exported public key", got, signed["public_key"])
	read("export/public-key/ed", 400)
	read("keys/ed?context=!", 400)
	read("keys/none?context=YQ==", 404)
	root.Post("transit/keys/ed/state", `{"version":1,"state":"compromised"}`).WantStatus(200)
	root.Post("transit/keys/ed/state", `{"version":1,"state":"destroyed"}`).WantStatus(200)
	key := read("keys/ed?context=YQ==", 200)
	resttest.WantEqual(t, "the public key of the destroyed version", publicOf(key, "1"), "")
	if publicOf(key, "2") == "" {
		t.Error("version 2 has no public key, want one")
	}

	plain := root.Post("transit/keys/plain", `{"type":"ed25519"}`).WantStatus(200).Data()
	signed = root.Post("transit/sign/plain", `{"input":"aGk=","context":"YQ=="}`).WantStatus(200).Data()
	resttest.WantEqual(t, "public_key in the signature of a key that isn't derived", signed["public_key"], nil)
	resttest.WantEqual(t, "its public key with a context", publicOf(read("keys/plain?context=YQ==", 200), "1"),
		publicOf(plain, "1"))
}

func TestRSAEncryptionOverHTTP(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/rsa", `{"type":"rsa-2048"}`).
		WantStatus(200).
		WantBodyContains(`"supports_encryption":true,"supports_decryption":true`)
	root.Post("transit/keys/aes", "{}").WantStatus(200)
	zeros := func(n int) string { return base64.StdEncoding.EncodeToString(make([]byte, n)) }
	sealed := root.Post("transit/encrypt/rsa",
		fmt.Sprintf(`{"plaintext":%q,"padding_scheme":"oaep","context":"YQ=="}`, zeros(190))).
		WantStatus(200).
		Data()["ciphertext"]
	root.Post("transit/encrypt/rsa", fmt.Sprintf(`{"plaintext":%q}`, zeros(191))).
		WantError(400, wire.KeyTypeUnsupported, "plaintext").
		WantMessage("more than 190 bytes")
	root.Post("transit/keys/rsa/rotate", "{}").WantStatus(200)
	moved := root.Post("transit/rewrap/rsa",
		fmt.Sprintf(`{"ciphertext":%q,"decrypt_padding_scheme":"oaep","encrypt_padding_scheme":"oaep"}`, sealed)).
		WantStatus(200).
		Data()["ciphertext"].(string)
	root.Post("transit/decrypt/rsa", fmt.Sprintf(`{"ciphertext":%q}`, moved)).
		WantStatus(200).
		WantBodyContains(zeros(190))
	data := root.Post("transit/datakey/plaintext/rsa", `{"bits":512}`).WantStatus(200).Data()
	root.Post("transit/decrypt/rsa", fmt.Sprintf(`{"ciphertext":%q}`, data["ciphertext"])).
		WantStatus(200).
		WantBodyContains(data["plaintext"].(string))

	for _, bad := range []string{
		strings.Replace(moved, ":v2:", ":v1:", 1), "vault:v1:" + zeros(256), "vault:v1:" + zeros(3),
	} {
		root.Post("transit/decrypt/rsa", fmt.Sprintf(`{"ciphertext":%q}`, bad)).
			WantError(400, wire.BadCiphertext, "").
			WantMessage("uses OAEP with SHA-256")
	}

	for _, f := range [][2]string{
		{"encrypt/", "padding_scheme"}, {"decrypt/", "padding_scheme"}, {"datakey/wrapped/", "padding_scheme"},
		{"rewrap/", "decrypt_padding_scheme"}, {"rewrap/", "encrypt_padding_scheme"},
	} {
		path, field := f[0], f[1]
		const item = `{"plaintext":"aGk=","ciphertext":%q,%q:%q}`
		root.Post("transit/"+path+"rsa", fmt.Sprintf(item, sealed, field, "pkcs1v15")).
			WantStatus(400).
			WantValue("code", string(wire.Unsupported)).
			WantMessage("pkcs1v15 is not supported")
		root.Post("transit/"+path+"rsa", fmt.Sprintf(item, sealed, field, "OAEP")).
			WantStatus(400).
			WantValue("code", string(wire.BadRequest)).
			WantMessage("unknown padding scheme")
		ciphertext := root.Post("transit/encrypt/aes", `{"plaintext":"aGk="}`).WantStatus(200).Data()["ciphertext"]
		root.Post("transit/"+path+"aes", fmt.Sprintf(item, ciphertext, field, "pkcs1v15")).
			WantStatus(200).
			WantWarning("only to RSA keys")
		root.Post("transit/"+path+"rsa", fmt.Sprintf(item, sealed, "associated_data", "YQ==")).
			WantStatus(400).
			WantValue("code", string(wire.KeyTypeUnsupported)).
			WantMessage("does not support associated_data")
		if path != "datakey/wrapped/" {
			root.Post("transit/"+path+"rsa", fmt.Sprintf(`{"batch_input":[`+item+`]}`, sealed, field, "pkcs1v15")).
				WantStatus(map[bool]int{true: 200, false: 400}[path == "rewrap/"]).
				WantBodyContains("pkcs1v15 is not supported")
			root.Post("transit/"+path+"rsa",
				fmt.Sprintf(`{"batch_input":[{"plaintext":"aGk=","ciphertext":%q}],%q:"pkcs1v15"}`, sealed, field)).
				WantStatus(200).
				WantWarning("in each item instead: [" + field + "]")
		}
	}
}

// Encrypt creates a key only where both the mount and the caller's policy allow it.
func TestUpsertOverHTTP(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const plaintext = `{"plaintext":"aGk="}`
	tokenWith := func(capability string, uses int) string {
		root.Post("sys/policies/acl/"+capability,
			fmt.Sprintf(`{"policy":"path \"transit/encrypt/*\" { capabilities = [\"%s\"] }"}`, capability)).
			WantStatus(204)
		return root.CreateToken(fmt.Sprintf(`{"policies":[%q],"num_uses":%d}`, capability, uses))
	}

	creator, updater, reader := tokenWith("create", 0), tokenWith("update", 0), tokenWith("read", 0)
	root.As(creator).Post("transit/encrypt/new", plaintext).
		WantError(400, wire.KeyNotFound, "").
		WantMessage("disable_upsert=false to transit/config/keys")
	root.As(updater).Post("transit/encrypt/new", plaintext).
		WantError(400, wire.KeyNotFound, "").
		WantMessage("disable_upsert=false to transit/config/keys")
	root.As(reader).Post("transit/encrypt/new", plaintext).
		WantError(403, wire.PermissionDenied, "").
		WantBodyContains(`"permission denied"`)
	root.Post("transit/config/keys", `{"deletion_grace_period":"200h"}`).WantStatus(200)
	root.Post("transit/config/keys", `{"disable_upsert":false}`).
		WantStatus(200).
		WantBodyContains(`{"disable_upsert":false,"deletion_grace_period":720000}`)
	root.Post("transit/config/keys", `{"deletion_grace_period":"300h"}`).
		WantStatus(200).
		WantBodyContains(`"disable_upsert":false`)
	root.As(reader).Post("transit/encrypt/new", plaintext).
		WantError(403, wire.PermissionDenied, "").
		WantBodyContains(`"permission denied"`)
	root.As(updater).Post("transit/encrypt/new", plaintext).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("needs the create capability")
	root.As(creator).Post("transit/encrypt/new", plaintext).WantStatus(200).WantBodyContains("vault:v1:")
	root.As(creator).Post("transit/encrypt/new", plaintext).
		WantError(403, wire.PermissionDenied, "").
		WantMessage("permission denied")
	root.As(updater).Post("transit/encrypt/new", plaintext).WantStatus(200).WantBodyContains("vault:v1:")
	once := tokenWith("create", 1)
	root.As(once).Post("transit/encrypt/once", plaintext).WantStatus(200).WantBodyContains("vault:v1:")

	for i, one := range []struct{ body, want string }{
		{plaintext, "aes256-gcm96 false <nil>"},
		{`{"plaintext":"","context":"YQ==","type":"chacha20-poly1305"}`, "chacha20-poly1305 true false"},
		{`{"batch_input":[{"plaintext":"","context":"YQ=="}],"convergent_encryption":true}`, "aes256-gcm96 true true"},
		{`{"plaintext":"","type":"rsa-2048"}`, "rsa-2048 false <nil>"},
	} {
		name := fmt.Sprint("k", i)
		root.Post("transit/encrypt/"+name, one.body).WantStatus(200).WantBodyContains("vault:v1:")
		key := root.Get("transit/keys/" + name).WantStatus(200).Data()
		got := fmt.Sprintf("%v %v %v", key["type"], key["derived"], key["convergent_encryption"])
		resttest.WantEqual(t, "the key created by "+one.body, got, one.want)
	}

	// An existing key ignores both.
	root.Post("transit/encrypt/k0", `{"plaintext":"","type":"x","convergent_encryption":true}`).
		WantStatus(200).
		WantBodyContains("vault:v1:")
	root.Post("transit/encrypt/bad", `{}`).WantError(400, wire.BadRequest, "plaintext").WantMessage("missing plaintext")
	root.Post("transit/encrypt/bad", `{"plaintext":"!"}`).
		WantError(400, wire.BadRequest, "plaintext").
		WantMessage("base64")
	root.Post("transit/encrypt/bad", `{"plaintext":"","context":"!"}`).
		WantError(400, wire.BadRequest, "context").
		WantMessage("base64")
	root.Post("transit/encrypt/bad", `{"batch_input":[]}`).
		WantError(400, wire.BadRequest, "batch_input").
		WantMessage("missing batch input")
	root.Post("transit/encrypt/bad", `{"plaintext":"","type":"x"}`).
		WantError(400, wire.UnknownKeyType, "type").
		WantMessage("unknown key type")
	root.Post("transit/encrypt/bad", `{"plaintext":"","type":"ed25519"}`).
		WantError(400, wire.KeyTypeUnsupported, "").
		WantMessage("does not support encryption")
	root.Post("transit/encrypt/bad", `{"plaintext":"","type":"rsa-2048","context":"YQ=="}`).
		WantError(400, wire.KeyTypeUnsupported, "derived").
		WantMessage("derivation")
	root.Post("transit/encrypt/bad", `{"plaintext":"","convergent_encryption":true}`).
		WantError(400, wire.BadRequest, "context").
		WantMessage("context is required")
	root.Post("transit/encrypt/bad", `{"batch_input":[{"plaintext":""},{"plaintext":"","context":"YQ=="}]}`).
		WantError(400, wire.BadRequest, "batch_input").
		WantMessage("in all the request blocks")
	root.Post("transit/datakey/wrapped/bad", "{}").WantError(400, wire.KeyNotFound, "").WantMessage("not found")
	root.Post("transit/encrypt/"+creator, plaintext).
		WantError(400, wire.BadRequest, "name").
		WantMessage("looks like a token")
	root.Get("transit/keys/bad").WantStatus(404)
	if resp := root.Post("transit/encrypt/.wrapping", plaintext); resp.Code < 400 {
		t.Errorf("the reserved name of the wrapping key: %d %s", resp.Code, resp.Body)
	}

	root.Post("transit/keys/k0/config", `{"deletion_allowed":true}`).WantStatus(200)
	root.Delete("transit/keys/k0").WantStatus(204)
	root.Post("transit/encrypt/k0", plaintext).WantError(400, wire.KeyDeleted, "").WantMessage("is deleted")
	root.Post("transit/config/keys", `{"disable_upsert":true}`).
		WantStatus(200).
		WantBodyContains(`"disable_upsert":true`)
	root.As(creator).Post("transit/encrypt/later", plaintext).
		WantError(400, wire.KeyNotFound, "").
		WantMessage("encryption key not found")
}

func TestUpsertForAnotherVersionCreatesNoKey(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/config/keys", `{"disable_upsert":false}`).WantStatus(200)

	for _, version := range []int{-1, 2} {
		root.Post("transit/encrypt/typo", fmt.Sprintf(`{"plaintext":"","key_version":%d}`, version)).
			WantError(400, wire.KeyNotFound, "").
			WantMessage("version")
		root.Get("transit/keys/typo").WantStatus(404)
	}

	root.Post("transit/encrypt/new", `{"plaintext":"","key_version":1}`).WantStatus(200).WantBodyContains("vault:v1:")
}

func TestConvergentAssociatedDataOverHTTP(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)
	const with = `{"plaintext":"aGk=","ciphertext":%q,"context":"YQ==","associated_data":%q}`
	nonce := func(ciphertext any) []byte { return mldsaDecode(t, base64.StdEncoding, ciphertext)[:12] }
	root.Post("transit/keys/own", `{"derived":true,"convergent_encryption":true}`).WantStatus(200)
	sealed := root.Post("transit/encrypt/own", fmt.Sprintf(with, "", "MQ==")).WantStatus(200).Data()["ciphertext"]
	root.Post("transit/encrypt/own", fmt.Sprintf(with, "", "MQ==")).WantStatus(200).WantBodyContains(sealed.(string))
	root.Post("transit/rewrap/own", fmt.Sprintf(with, sealed, "MQ==")).WantStatus(200).WantBodyContains(sealed.(string))
	root.Post("transit/decrypt/own", fmt.Sprintf(with, sealed, "MQ==")).WantStatus(200).WantBodyContains("aGk=")

	for _, other := range []string{"", "Mg=="} {
		encrypted := root.Post("transit/encrypt/own", fmt.Sprintf(with, "", other)).WantStatus(200).Data()
		if bytes.Equal(nonce(sealed), nonce(encrypted["ciphertext"])) {
			t.Errorf("the associated data %q repeats a nonce", other)
		}
		root.Post("transit/decrypt/own", fmt.Sprintf(with, sealed, other)).
			WantError(400, wire.BadCiphertext, "").
			WantMessage("unable to decrypt")
	}

	resp := root.Post("transit/restore/moved",
		`{"backup":`+aesBackup(`"derived":true,"kdf":1,"convergent_encryption":true,"convergent_version":3,`, 1)+`}`)
	resp.WantStatus(200)
	resp.WantBodyOmits("rotate the key")
	root.Post("transit/encrypt/moved", fmt.Sprintf(with, "", "")).WantStatus(200).WantBodyContains("vault:v1:")
	root.Post("transit/encrypt/moved", fmt.Sprintf(with, "", "MQ==")).
		WantError(400, wire.KeyTypeUnsupported, "").
		WantMessage("nonce would repeat")
	root.Post("transit/datakey/wrapped/moved", fmt.Sprintf(with, "", "MQ==")).
		WantError(400, wire.KeyTypeUnsupported, "").
		WantMessage("nonce would repeat")
	root.Post("transit/encrypt/moved",
		`{"batch_input":[{"plaintext":"","context":"YQ=="},{"plaintext":"","context":"YQ==",`+
			`"associated_data":"MQ=="}]}`).
		WantStatus(400).
		WantBodyContains(`"key_version":1,"reference":""},{"error":"an imported version`)
	root.Post("transit/keys/moved/rotate", "{}").WantStatus(200)
	sealed = root.Post("transit/encrypt/moved", fmt.Sprintf(with, "", "MQ==")).WantStatus(200).Data()["ciphertext"]
	root.Post("transit/rewrap/moved",
		fmt.Sprintf(`{"ciphertext":%q,"context":"YQ==","associated_data":"MQ==","key_version":1}`, sealed)).
		WantError(400, wire.KeyTypeUnsupported, "").
		WantMessage("nonce would repeat")
}

func TestTheStatusOfABatch(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", nil).WantStatus(200)
	ct := root.Post("transit/encrypt/k", `{"plaintext":"aGk="}`).WantStatus(200).Data()["ciphertext"].(string)
	good := map[string]string{
		"encrypt": `{"plaintext":"aGk="}`,
		"decrypt": `{"ciphertext":"` + ct + `"}`,
		"rewrap":  `{"ciphertext":"` + ct + `"}`,
	}

	for verb, item := range good {
		for _, c := range []struct {
			items, more    string
			status, rewrap int
		}{
			{item + "," + item, `,"partial_failure_response_code":207`, 200, 200},
			{item + ",{}", ``, 400, 200},
			{item + ",{}", `,"partial_failure_response_code":207`, 207, 207},
			{item + ",{}", `,"partial_failure_response_code":204`, 400, 200},
			{"{},{}", ``, 400, 200},
			{"{},{}", `,"partial_failure_response_code":207`, 400, 207},
		} {
			want := c.status
			if verb == "rewrap" {
				want = c.rewrap
			}
			resp := root.Post("transit/"+verb+"/k", `{"batch_input":[`+c.items+`]`+c.more+`}`)
			resp.WantStatus(want)
			resp.WantBodyContains(`"batch_results":[{`)
			statusHidesFailure := want < 400 && strings.Contains(c.items, "{}")
			wantWarning := statusHidesFailure || strings.Contains(c.more, "204")
			resp.WantEqual("the presence of a warning", len(resp.Warnings()) > 0, wantWarning)
		}
	}
}

func TestRewrapWarnsOfItemsThatItsStatusHides(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Post("transit/keys/k", nil).WantStatus(200)
	ciphertext := root.Post("transit/encrypt/k", `{"plaintext":"aGk="}`).WantStatus(200).Data()["ciphertext"]
	good := fmt.Sprintf(`{"ciphertext":%q}`, ciphertext)
	root.Post("transit/rewrap/k", `{"batch_input":[`+good+`]}`).WantStatus(200).WantBodyContains(`"warnings":null`)
	root.Post("transit/rewrap/k", `{"batch_input":[`+good+`,{}]}`).
		WantStatus(200).
		WantWarning("some items were not rewrapped")
	root.Post("transit/rewrap/k", `{"batch_input":[{}],"partial_failure_response_code":400}`).
		WantStatus(400).
		WantBodyContains(`"warnings":null`)
}
