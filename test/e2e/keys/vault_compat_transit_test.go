//go:build slow

package keys_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func compatIgnoredOptions(t *testing.T, n *apitest.Node) {
	for _, key := range []string{"ec", "ed"} {
		for _, padding := range []string{"pkcs1v15", "pss"} {
			body := object{"input": "aGk=", "signature_algorithm": padding}
			body["signature"] = apitest.WantStatus(t, n.Post("transit/sign/"+key, n.Root(), body), 200).Text("data", "signature")
			if r := apitest.WantStatus(t, n.Post("transit/verify/"+key, n.Root(), body), 200); r.At("data", "valid") != true {
				t.Errorf("%s with %s: %s", key, padding, r)
			}
		}
	}
	for _, hash := range []string{"sha2-256", "sha2-512", "sha3-224"} {
		body := object{"input": "aGk=", "hash_algorithm": hash}
		one := apitest.WantStatus(t, n.Post("transit/sign/ed", n.Root(), body), 200).Text("data", "signature")
		if two := n.Must("transit/sign/ed", object{"input": "aGk="}).Text("data", "signature"); one != two {
			t.Errorf("hash_algorithm %s changes an ed25519 signature", hash)
		}
		apitest.WantStatus(t, n.Post("transit/sign/ed/"+hash, n.Root(), object{"input": "aGk="}), 200)
	}
}

func compatVersionNumbers(t *testing.T, n *apitest.Node) {
	n.Must("transit/keys/numbers", object{"type": "ecdsa-p256"})
	n.Must("transit/keys/numbers/rotate", nil)
	for _, r := range []apitest.Reply{
		n.Get("transit/keys/numbers", n.Root()), n.Post("transit/keys/numbers", n.Root(), nil), n.Must("transit/keys/numbers/config", object{"min_decryption_version": "2"}),
	} {
		if apitest.Number(t, r, "data", "latest_version") != 2 || apitest.Number(t, r, "data", "min_available_version") != 1 && apitest.Number(t, r, "data", "min_available_version") != 0 {
			t.Errorf("versions: %s", r)
		}
		apitest.Number(t, r, "data", "min_decryption_version")
		apitest.Number(t, r, "data", "min_encryption_version")
		for _, flag := range []string{"deletion_allowed", "derived", "exportable", "allow_plaintext_backup", "imported_key", "supports_encryption", "supports_decryption", "supports_signing", "supports_derivation"} {
			if _, ok := r.At("data", flag).(bool); !ok {
				t.Errorf("%s is %#v", flag, r.At("data", flag))
			}
		}
		if r.At("data", "exportable") != false || r.At("data", "allow_plaintext_backup") != false {
			t.Errorf("nothing is exportable: %s", r)
		}
	}
}

func compatKeyMap(t *testing.T, n *apitest.Node) {
	for key, name := range map[string]string{"ec": "P-256", "ed": "ed25519", "rsa": "rsa-2048"} {
		r := n.Get("transit/keys/"+key, n.Root())
		if r.Text("data", "keys", "1", "name") != name {
			t.Errorf("name: %s", r)
		}
		fixture.PublicKey(t, r, 1)
		made, err := time.Parse(time.RFC3339Nano, r.Text("data", "keys", "1", "creation_time"))
		if err != nil || time.Since(made) > time.Hour || time.Since(made) < 0 {
			t.Errorf("creation_time: %v, %s", err, r)
		}
		if v, ok := r.At("data", "keys", "1", "certificate_chain").(string); !ok || v != "" {
			t.Errorf("certificate_chain: %s", r)
		}
		if r.Text("data", "keys", "1", "kid") == "" || r.Text("data", "keys", "1", "state") != "active" {
			t.Errorf("kid and state: %s", r)
		}
	}
	made := apitest.Number(t, n.Get("transit/keys/aes", n.Root()), "data", "keys", "1")
	if since := time.Since(time.Unix(made, 0)); since > time.Hour || since < -time.Second {
		t.Errorf("a symmetric version is its creation time: %d", made)
	}
}

func compatJWSMarshaling(t *testing.T, n *apitest.Node) {
	// Key name → length of its signatures in unpadded base64.
	for key, length := range map[string]int{"ec": 86, "ed": 86, "rsa": 342} {
		for range 8 { // JWS needs base64url; repeat, because one signature may happen to look the same in standard base64
			body := object{"input": "aGk=", "marshaling_algorithm": "jws"}
			signature := n.Must("transit/sign/"+key, body).Text("data", "signature")
			text := strings.TrimPrefix(signature, "vault:v1:")
			if len(text) != length || strings.ContainsAny(text, "+/=") {
				t.Errorf("%s: %q", key, signature)
			}
			body["signature"] = signature
			if r := n.Must("transit/verify/"+key, body); r.At("data", "valid") != true {
				t.Errorf("%s: %s", key, r)
			}
		}
	}
	apitest.WantError(t, n.Post("transit/sign/ec", n.Root(), object{"input": "aGk=", "marshaling_algorithm": "xml"}), 400, "bad_request")
}

func compatSignaturePrefix(t *testing.T, n *apitest.Node) {
	good := n.Must("transit/sign/ec", object{"input": "aGk="}).Text("data", "signature")
	if !regexp.MustCompile(`^vault:v1:[A-Za-z0-9+/]+=*$`).MatchString(good) {
		t.Errorf("signature %q", good)
	}
	for signature, text := range map[string]string{
		"AAAA":                   "no prefix",
		"signet" + good[5:]:      "no prefix",
		"vault:v1":               "wrong number of fields",
		good + ":x":              "wrong number of fields",
		"vault:v01:AAAA":         "version",
		"vault:v0:AAAA":          "version",
		"vault:v-1:AAAA":         "version",
		"vault:vx:AAAA":          "version",
		"vault:v4294967296:AAAA": "version",
		"vault:v1:****":          "base64",
		"vault:v1:AAA":           "base64",
	} {
		r := apitest.WantError(t, n.Post("transit/verify/ec", n.Root(), object{"input": "aGk=", "signature": signature}), 400, "bad_signature_format")
		apitest.WantText(t, r, "invalid signature: ")
		apitest.WantText(t, r, text)
	}
	apitest.WantText(t, apitest.WantError(t, n.Post("transit/verify/ec", n.Root(), object{"input": "aGk=", "signature": ""}), 400, "bad_signature_format"), "neither a 'signature' nor an 'hmac'")
	apitest.WantText(t, apitest.WantError(t, n.Post("transit/verify/ec", n.Root(), object{"input": "aGk=", "signature": "vault:v2" + good[8:]}), 400, "version_too_new"), "version is too new")
	if r := n.Must("transit/verify/ec", object{"input": "aGk=", "signature": "vault:v1:AAAA"}); r.At("data", "valid") != false {
		t.Errorf("a wrong but well-formed signature is no error: %s", r)
	}
}

func compatRSADefaults(t *testing.T, n *apitest.Node) {
	signature := n.Must("transit/sign/rsa", object{"input": "aGk="}).Text("data", "signature")
	for salt, valid := range map[string]bool{"auto": true, "222": true, "0": true, "00": true, "hash": false, "221": false, "empty": false} { // signing defaults to the longest PSS salt: 256 (modulus) - 32 (hash) - 2 = 222 bytes
		r := n.Must("transit/verify/rsa", object{"input": "aGk=", "signature": signature, "salt_length": salt})
		if r.At("data", "valid") != valid || (r.At("warnings") != nil) != (salt[0] == '0') {
			t.Errorf("salt %s: %s", salt, r)
		}
	}
	if r := n.Must("transit/verify/rsa", object{"input": "aGk=", "signature": signature, "signature_algorithm": "pkcs1v15"}); r.At("data", "valid") != false {
		t.Errorf("PSS passes for PKCS #1 v1.5: %s", r)
	}
	for _, salt := range []string{"223", "-2", "x", "1e1", "empty"} {
		apitest.WantError(t, n.Post("transit/sign/rsa", n.Root(), object{"input": "aGk=", "salt_length": salt}), 400, "bad_request")
	}
	apitest.WantError(t, n.Post("transit/sign/rsa", n.Root(), object{"input": "aGk=", "signature_algorithm": "oaep"}), 400, "bad_request")
}

func compatEmptyContext(t *testing.T, n *apitest.Node) {
	for _, body := range []object{
		{"plaintext": "aGk=", "associated_data": "", "context": ""}, {"plaintext": "", "context": nil}, {"plaintext": "", "associated_data": "YQ=="},
	} {
		ct := apitest.WantStatus(t, n.Post("transit/encrypt/aes", n.Root(), body), 200).Text("data", "ciphertext")
		back := object{"ciphertext": ct, "associated_data": body["associated_data"], "context": ""}
		r := apitest.WantStatus(t, n.Post("transit/decrypt/aes", n.Root(), back), 200)
		if plain, ok := r.At("data", "plaintext").(string); !ok || plain != body["plaintext"] {
			t.Errorf("decrypt of %v: %s", body, r)
		}
		back["associated_data"] = "d3Jvbmc="
		apitest.WantError(t, n.Post("transit/decrypt/aes", n.Root(), back), 400, "bad_ciphertext")
	}
	apitest.WantStatus(t, n.Post("transit/encrypt/aes", n.Root(), object{"plaintext": "aGk=", "context": "YQ=="}), 200)
	apitest.WantError(t, n.Post("transit/encrypt/aes", n.Root(), object{"plaintext": "aGk=", "nonce": "AAAAAAAAAAAAAAAA"}), 400, "unsupported")
}

func compatKeyCreation(t *testing.T, n *apitest.Node) {
	before := n.Get("transit/keys/ec", n.Root())
	r := apitest.WantStatus(t, n.Post("transit/keys/ec", n.Root(), object{"type": "rsa-4096"}), 200)
	if !strings.HasPrefix(fmt.Sprint(apitest.Strings(r, "warnings")), "[key ec already existed Endpoint ignored type:") || r.Text("data", "type") != "ecdsa-p256" {
		t.Errorf("create of an existing key: %s", r)
	}
	if after := n.Get("transit/keys/ec", n.Root()); fmt.Sprint(after.At("data")) != fmt.Sprint(before.At("data")) {
		t.Errorf("changed from %s to %s", before, after)
	}
	apitest.WantError(t, n.Post("transit/encrypt/unborn", n.Root(), object{"plaintext": "aGk=", "type": "aes256-gcm96"}), 400, "key_not_found")
	apitest.WantStatus(t, n.Get("transit/keys/unborn", n.Root()), 404)
	apitest.WantText(t, apitest.WantError(t, n.Post("transit/keys/odd", n.Root(), object{"type": "rsa-1024"}), 400, "unknown_key_type"), "unknown key type")
}

func compatPrehashed(t *testing.T, n *apitest.Node) {
	for hash, size := range map[string]int{"sha2-224": 28, "sha2-256": 32, "sha2-384": 48, "sha2-512": 64, "sha3-224": 28, "sha3-256": 32, "sha3-384": 48, "sha3-512": 64} {
		for _, key := range []string{"ec", "rsa"} {
			for length, status := range map[int]int{size: 200, size - 1: 400, size + 1: 400, 0: 400} {
				body := object{"input": fixture.Base64(strings.Repeat("x", length)), "prehashed": true, "hash_algorithm": hash, "signature_algorithm": "pkcs1v15"}
				apitest.WantStatus(t, n.Post("transit/sign/"+key, n.Root(), body), status)
			}
		}
	}
	none := object{"input": fixture.Base64("any bytes that are no digest"), "prehashed": true, "hash_algorithm": "none", "signature_algorithm": "pkcs1v15"}
	apitest.WantStatus(t, n.Post("transit/sign/rsa", n.Root(), none), 200)
	for _, leave := range []string{"prehashed", "signature_algorithm"} {
		body := object{}
		for k, v := range none {
			body[k] = v
		}
		delete(body, leave)
		apitest.WantText(t, apitest.WantError(t, n.Post("transit/sign/rsa", n.Root(), body), 400, "bad_request"), "hash_algorithm=none requires both prehashed=true and signature_algorithm=pkcs1v15")
	}
}

func compatBatches(t *testing.T, n *apitest.Node) {
	items := []object{{"input": "aGk=", "reference": "a"}, {"input": "!"}, {"reference": "c"}, {"input": "aGk="}}
	r := apitest.WantStatus(t, n.Post("transit/sign/ec", n.Root(), object{"batch_input": items, "input": "ignored"}), 200)
	results, _ := r.At("data", "batch_results").([]any)
	if len(results) != 4 {
		t.Fatalf("batch: %s", r)
	}
	for i, good := range []bool{true, false, false, true} {
		one, _ := results[i].(map[string]any)
		if (one["signature"] != nil) != good || (one["error"] == nil) != good || one["reference"] == nil && i == 0 {
			t.Errorf("item %d: %v", i, one)
		}
		if i == 0 && one["reference"] != "a" || i == 2 && one["reference"] != "c" {
			t.Errorf("reference of item %d: %v", i, one)
		}
	}
	bad := []object{{"plaintext": "aGk="}, {"plaintext": "!"}}
	r = apitest.WantStatus(t, n.Post("transit/encrypt/aes", n.Root(), object{"batch_input": bad}), 400)
	results, _ = r.At("data", "batch_results").([]any)
	if len(results) != 2 || results[0].(map[string]any)["ciphertext"] == nil || results[1].(map[string]any)["error"] == nil {
		t.Errorf("a batch with a bad item: %s", r)
	}
	for code, status := range map[any]int{200: 200, "207": 207, 422: 422, 99: 400, 600: 400, 204: 400, 304: 400} {
		apitest.WantStatus(t, n.Post("transit/encrypt/aes", n.Root(), object{"batch_input": bad, "partial_failure_response_code": code}), status)
	}
}
