package api

import (
	"encoding/json"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

// ask sends a request with the root token, checks the status and returns the response data.
func ask(t *testing.T, s *Server, method, path, body string, status int) map[string]any {
	t.Helper()
	w := do(s, method, "/v1/"+path, rootToken, body)
	if w.Code != status {
		t.Fatalf("%s %s %s: %d %s, want %d", method, path, body, w.Code, w.Body, status)
	}
	var response struct {
		Data   map[string]any
		Errors []string
	}
	if w.Body.Len() > 0 {
		if err := json.Unmarshal(w.Body.Bytes(), &response); err != nil {
			t.Fatal(err)
		}
	}
	if len(response.Errors) > 0 {
		return map[string]any{"error": response.Errors[0]}
	}
	return response.Data
}

// A read without query parameters must omit versions below min_decryption_version, because clients
// publish every key that such a read returns.
func TestAPlainReadListsTheVersionsInUse(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, typ := range []string{"ed25519", "aes256-gcm96"} {
		key := "transit/keys/" + typ
		ask(t, s, "POST", key, `{"type":"`+typ+`"}`, 200)
		ask(t, s, "POST", key+"/rotate", ``, 200)
		ask(t, s, "POST", key+"/rotate", ``, 200)
		ask(t, s, "POST", key+"/config", `{"min_decryption_version":2}`, 200)
		for query, want := range map[string]string{
			"": "2 3", "?unknown=1": "2 3", "?version=1": "1", "?after=0": "1 2 3", "?after=0&limit=1": "1", "?limit=3": "1 2 3",
		} {
			keys := ask(t, s, "GET", key+query, "", 200)["keys"].(map[string]any)
			var got []string
			for _, number := range []string{"1", "2", "3"} {
				if keys[number] != nil {
					got = append(got, number)
				}
			}
			if strings.Join(got, " ") != want {
				t.Errorf("%s%s lists %v, want %s", typ, query, got, want)
			}
		}
		if w := do(s, "GET", "/v1/"+key, rootToken, ""); len(warningsOf(t, w.Body)) != 0 {
			t.Errorf("a plain read warns: %s", w.Body)
		}
	}
}

func TestPublicKeysAreExported(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "transit/keys/box", ``, 200)
	for typ, want := range map[string]string{"ecdsa-p256": "^-----BEGIN PUBLIC KEY-----\n", "rsa-2048": "^-----BEGIN PUBLIC KEY-----\n", "ed25519": "^[A-Za-z0-9+/]{43}=$"} {
		ask(t, s, "POST", "transit/keys/"+typ, `{"type":"`+typ+`"}`, 200)
		ask(t, s, "POST", "transit/keys/"+typ+"/rotate", ``, 200)
		export := "transit/export/public-key/" + typ
		for path, versions := range map[string]string{export: "12", export + "/1": "1", export + "/v2": "2", export + "/latest": "2"} {
			data := ask(t, s, "GET", path, "", 200)
			keys := data["keys"].(map[string]any)
			if data["name"] != typ || data["type"] != typ || len(keys) != len(versions) {
				t.Errorf("%s: %v", path, data)
			}
			for _, v := range versions {
				if text, _ := keys[string(v)].(string); !regexp.MustCompile(want).MatchString(text) {
					t.Errorf("%s, version %c: %q", path, v, text)
				}
			}
		}
		if text := ask(t, s, "GET", export+"/1?format=pem", "", 200)["keys"].(map[string]any)["1"].(string); !strings.HasPrefix(text, "-----BEGIN PUBLIC KEY") {
			t.Errorf("%s as PEM: %s", typ, text)
		}
		if text := ask(t, s, "GET", export+"/1?format=der", "", 200)["keys"].(map[string]any)["1"].(string); !strings.HasPrefix(text, "MC") && !strings.HasPrefix(text, "MF") && !strings.HasPrefix(text, "MI") {
			t.Errorf("%s as DER: %s", typ, text)
		}
		ask(t, s, "POST", "transit/keys/"+typ+"/config", `{"min_decryption_version":2}`, 200)
		if keys := ask(t, s, "GET", export, "", 200)["keys"].(map[string]any); len(keys) != 1 {
			t.Errorf("%s exports a version that was withdrawn: %v", typ, keys)
		}
		ask(t, s, "POST", "transit/keys/"+typ+"/state", `{"version":2,"state":"compromised"}`, 200)
		if keys := ask(t, s, "GET", export, "", 200)["keys"].(map[string]any); len(keys) != 0 {
			t.Errorf("%s exports a version that was compromised: %v", typ, keys)
		}
	}
	for path, want := range map[string]string{
		"public-key/ed25519/1": "minimum decryption version", "public-key/ed25519/3": "no version 3", "public-key/ed25519/0": "invalid key version", "public-key/ed25519/x": "invalid key version",
		"public-key/ed25519?format=jwk": "invalid format", "public-key/box": "unknown key type aes256-gcm96 for export type public-key",
		"signing-key/ed25519": "private keys", "encryption-key/box": "private keys", "hmac-key/ed25519": "private keys",
	} {
		if text, _ := ask(t, s, "GET", "transit/export/"+path, "", 400)["error"].(string); !says(t, text, want) {
			t.Errorf("%s: %q, want %q", path, text, want)
		}
	}
	ask(t, s, "GET", "transit/export/public-key/none", "", 404)
}

func TestMinVersionValidation(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	key := "transit/keys/k"
	ask(t, s, "POST", key, ``, 200)
	ask(t, s, "POST", key+"/rotate", ``, 200)
	ask(t, s, "POST", key+"/rotate", ``, 200)
	ask(t, s, "POST", key+"/config", `{"min_decryption_version":3,"min_encryption_version":3}`, 200)
	ask(t, s, "POST", key+"/trim", `{"min_available_version":3}`, 200)
	for _, n := range []string{"1", "2"} {
		if text, _ := ask(t, s, "POST", key+"/config", `{"min_decryption_version":`+n+`}`, 400)["error"].(string); !says(t, text, "at least 3") {
			t.Error(text)
		}
	}
	w := do(s, "POST", "/v1/"+key+"/config", rootToken, `{"min_decryption_version":0}`)
	if got := warningsOf(t, w.Body); w.Code != 200 || len(got) != 1 || !says(t, got[0], "set to 3") {
		t.Errorf("0: %s", w.Body)
	}

	// A recreated key continues the old version numbers, so it has no version 1. Setting
	// min_decryption_version to 1 must still succeed, and the setting must read back as 1.
	ask(t, s, "POST", key+"/config", `{"deletion_allowed":true}`, 200)
	ask(t, s, "DELETE", key+"?grace=0", ``, 204)
	ask(t, s, "POST", key, ``, 200)
	ask(t, s, "POST", key+"/config", `{"min_decryption_version":1}`, 200)
	if data := ask(t, s, "GET", key, "", 200); data["min_decryption_version"] != 1.0 || data["latest_version"] != 4.0 || len(data["keys"].(map[string]any)) != 1 {
		t.Errorf("recreated key: %v", data)
	}
	ct := ask(t, s, "POST", "transit/encrypt/k", `{"plaintext":"aGk="}`, 200)["ciphertext"].(string)
	ask(t, s, "POST", "transit/decrypt/k", `{"ciphertext":"`+ct+`"}`, 200)
}

func TestTheStatusOfABatch(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "transit/keys/k", ``, 200)
	ct := ask(t, s, "POST", "transit/encrypt/k", `{"plaintext":"aGk="}`, 200)["ciphertext"].(string)
	good := map[string]string{"encrypt": `{"plaintext":"aGk="}`, "decrypt": `{"ciphertext":"` + ct + `"}`, "rewrap": `{"ciphertext":"` + ct + `"}`}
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
			w := do(s, "POST", "/v1/transit/"+verb+"/k", rootToken, `{"batch_input":[`+c.items+`]`+c.more+`}`)
			if w.Code != want || !strings.Contains(w.Body.String(), `"batch_results":[{`) {
				t.Errorf("%s %s%s: %d %s, want %d", verb, c.items, c.more, w.Code, w.Body, want)
			}
			if warned := len(warningsOf(t, w.Body)) > 0; warned != (strings.Contains(c.more, "204") || verb == "rewrap" && c.more == "") {
				t.Errorf("%s%s: %s", verb, c.more, w.Body)
			}
		}
	}
}

func TestHMACKeyReportsDefaultSize(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for body, warned := range map[string]bool{`{"type":"hmac"}`: true, `{"type":"hmac","key_size":0}`: true, `{"type":"hmac","key_size":32}`: false, `{}`: false} {
		ask(t, s, "POST", "transit/keys/k", `{}`, 200)
		ask(t, s, "POST", "transit/keys/k/config", `{"deletion_allowed":true}`, 200)
		ask(t, s, "DELETE", "transit/keys/k?grace=0", ``, 204)
		w := do(s, http.MethodPost, "/v1/transit/keys/k", rootToken, body)
		if got := warningsOf(t, w.Body); w.Code != 200 || (len(got) == 1 && strings.Contains(got[0], "32 bytes")) != warned {
			t.Errorf("%s: %s", body, w.Body)
		}
		ask(t, s, "POST", "transit/keys/k/config", `{"deletion_allowed":true}`, 200)
		ask(t, s, "DELETE", "transit/keys/k?grace=0", ``, 204)
	}
}

// These errors must begin with Vault's wording, because clients recognize them by their text.
func TestErrorPrefixesMatchVault(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "transit/keys/box", ``, 200)
	ask(t, s, "POST", "transit/keys/web", `{"type":"ed25519"}`, 200)
	for _, c := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"GET", "secret/data/x", "", 404, "no handler for route"},
		{"GET", "other/keys/x", "", 404, "no handler for route"},
		{"DELETE", "transit/keys/none", "", 400, "error deleting policy none: could not delete key; not found"},
		{"DELETE", "transit/keys/web", "", 400, "error deleting policy web: deletion is not allowed for this key"},
		{"POST", "transit/decrypt/box", `{"ciphertext":"vault:v1:AAAA"}`, 400, "invalid ciphertext: unable to decrypt"},
		{"POST", "transit/verify/web", `{"input":"aGk=","sig":"vault:v1:AAAA"}`, 400, "neither a 'signature' nor an 'hmac' were given to verify"},
		{"POST", "transit/verify/web", `{"input":"aGk=","signature":"a","hmac":"b"}`, 400, "provide one of 'signature' or 'hmac'"},
		{"POST", "transit/keys/web/config", `{"auto_rotate_period":"1m"}`, 400, "auto rotate period must be 0 to disable or at least an hour"},
		{"GET", "transit/export/signing-key/web", "", 400, "private key material is not exportable"},
	} {
		if got, _ := ask(t, s, c.method, c.path, c.body, c.status)["error"].(string); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s %s: %q, want %q", c.method, c.path, got, c.want)
		}
	}
}
