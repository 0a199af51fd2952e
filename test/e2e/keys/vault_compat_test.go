//go:build slow

package keys_test

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
)

// Each subtest covers a detail of the HTTP API that an existing Vault client depends on.
func TestVaultClientCompatibility(t *testing.T) {
	t.Parallel()
	n := apitest.FreshDev(t)
	for name, typ := range map[string]string{"ec": "ecdsa-p256", "ed": "ed25519", "rsa": "rsa-2048", "aes": "aes256-gcm96"} {
		n.Must("transit/keys/"+name, object{"type": typ})
	}
	for _, trap := range []struct {
		name string
		run  func(*testing.T, *apitest.Node)
	}{
		{"01 writes as PUT or POST, LIST as verb or query", compatMethods},
		{"02 no content type, a wrong one, and bodies of nothing", compatContentTypes},
		{"03 numbers as strings, durations as seconds or text", compatLooseTypes},
		{"04 unknown fields", compatUnknownFields},
		{"05 options of other key types are ignored", compatIgnoredOptions},
		{"06 double slashes and paths that are not canonical", compatPaths},
		{"07 what is missing", compatNotFound},
		{"08 versions are numbers", compatVersionNumbers},
		{"09 the map of keys", compatKeyMap},
		{"10 marshaling jws for every key type", compatJWSMarshaling},
		{"11 the prefix of a signature", compatSignaturePrefix},
		{"12 RSA is PSS with the longest salt", compatRSADefaults},
		{"13 renew-self has a whole auth block or fails", compatRenewSelf},
		{"16 parameters of health", compatHealth},
		{"17 leader and version", compatLeader},
		{"18 empty associated data and context", compatEmptyContext},
		{"19 creating what exists, encrypting with what does not", compatKeyCreation},
		{"21 namespaces, wrapping, no X-Vault-Index", compatVaultHeaders},
		{"22 the transit mount", compatMounts},
		{"23 the length of a prehashed input", compatPrehashed},
		{"24 batches", compatBatches},
		{"25 mistakes of the caller are 400", compatBadRequests},
	} {
		t.Run(trap.name, func(t *testing.T) { trap.run(t, n) })
	}
}

func compatMethods(t *testing.T, n *apitest.Node) {
	for _, method := range []string{"PUT", "POST"} {
		apitest.WantStatus(t, n.Do(method, "transit/keys/by-"+strings.ToLower(method), n.Root(), `{"type":"ed25519"}`), 200)
		apitest.WantStatus(t, n.Do(method, "transit/sign/ed", n.Root(), `{"input":"aGk="}`), 200)
		apitest.WantStatus(t, n.Do(method, "transit/sign/ec/sha2-512", n.Root(), `{"input":"aGk="}`), 200)
		apitest.WantStatus(t, n.Do(method, "sys/policies/acl/by-"+strings.ToLower(method), n.Root(), object{"policy": `path "a" { capabilities = ["read"] }`}), 204)
		apitest.WantStatus(t, n.Do(method, "auth/token/lookup-self", n.Root(), nil), 200)
	}
	for _, path := range []string{"transit/keys", "sys/policies/acl"} {
		verb := apitest.WantStatus(t, n.Do("LIST", path, n.Root(), nil), 200)
		for _, query := range []string{"?list=true", "/?list=true", "?list=1"} {
			got := apitest.WantStatus(t, n.Get(path+query, n.Root()), 200)
			if fmt.Sprint(got.At("data", "keys")) != fmt.Sprint(verb.At("data", "keys")) || len(apitest.Strings(got, "data", "keys")) == 0 {
				t.Errorf("LIST %s and GET %s%s differ: %s and %s", path, path, query, verb, got)
			}
		}
		apitest.WantStatus(t, n.Do("LIST", path+"/", n.Root(), nil), 200)
	}
	keys := apitest.Strings(n.Do("LIST", "transit/keys", n.Root(), nil), "data", "keys")
	for i := 1; i < len(keys); i++ {
		if keys[i-1] >= keys[i] {
			t.Errorf("keys are not sorted: %v", keys)
		}
	}
}

func compatContentTypes(t *testing.T, n *apitest.Node) {
	for _, typ := range []string{"", "text/plain", "application/x-www-form-urlencoded", "application/json; charset=utf-8", "no type at all"} {
		var headers []string
		if typ != "" {
			headers = []string{"Content-Type", typ}
		}
		r := apitest.WantStatus(t, n.Do("PUT", "transit/sign/ec", n.Root(), `{"input":"aGk="}`, headers...), 200)
		if got := r.Header.Get("Content-Type"); got != "application/json" {
			t.Errorf("content type %q", got)
		}
		if got := r.Header.Get("Cache-Control"); got != "no-store" {
			t.Errorf("cache control %q", got)
		}
	}
	for i, body := range []any{nil, "", "null", "{}", " \n null ", " { } "} {
		name := fmt.Sprintf("nothing-%d", i)
		made := apitest.WantStatus(t, n.Do("POST", "transit/keys/"+name, n.Root(), body), 200)
		if made.Text("data", "type") != "aes256-gcm96" {
			t.Errorf("the default type: %s", made)
		}
		apitest.WantStatus(t, n.Do("POST", "transit/keys/"+name+"/rotate", n.Root(), body), 200)
		apitest.WantStatus(t, n.Do("PUT", "auth/token/lookup-self", n.Root(), body), 200)
	}
	for _, body := range []string{"[]", `"text"`, "1", "{", `{"input":"aGk="`, "input=aGk="} {
		apitest.WantError(t, n.Post("transit/sign/ec", n.Root(), body), 400, "invalid_json")
	}
}

func compatLooseTypes(t *testing.T, n *apitest.Node) {
	for _, version := range []any{"0", 0, "1", 1, "", nil} {
		r := apitest.WantStatus(t, n.Post("transit/sign/ec", n.Root(), object{"input": "aGk=", "key_version": version}), 200)
		if apitest.Number(t, r, "data", "key_version") != 1 {
			t.Errorf("key_version %#v: %s", version, r)
		}
	}
	apitest.WantError(t, n.Post("transit/sign/ec", n.Root(), object{"input": "aGk=", "key_version": "one"}), 400, "bad_request")
	for _, flag := range []any{true, "true", 1, "1"} {
		apitest.WantError(t, n.Post("transit/keys/exportable", n.Root(), object{"exportable": flag}), 400, "export_refused")
	}
	for _, flag := range []any{false, "false", 0, "0", ""} {
		apitest.WantStatus(t, n.Post("transit/keys/not-exportable", n.Root(), object{"exportable": flag}), 200)
	}
	for _, period := range []any{7200, "7200", "2h", "120m"} {
		r := apitest.WantStatus(t, n.Post("transit/keys/aes/config", n.Root(), object{"auto_rotate_period": period}), 200)
		if apitest.Number(t, r, "data", "auto_rotate_period") != 7200 {
			t.Errorf("auto_rotate_period %#v: %s", period, r)
		}
	}
	apitest.WantStatus(t, n.Post("transit/keys/aes/config", n.Root(), object{"auto_rotate_period": "0"}), 200)
	apitest.WantError(t, n.Post("transit/keys/aes/config", n.Root(), object{"auto_rotate_period": "59m"}), 400, "bad_request")
	for _, ttl := range []any{"720h", 2592000, "2592000", "30d"} {
		r := apitest.WantStatus(t, n.Post("auth/token/create", n.Root(), object{"policies": "default", "ttl": ttl}), 200)
		if left := apitest.Number(t, r, "auth", "lease_duration"); left < 2591900 || left > 2592000 {
			t.Errorf("ttl %#v: %s", ttl, r)
		}
	}
	for _, salt := range []any{"auto", "hash", "20", 20} {
		apitest.WantStatus(t, n.Post("transit/sign/rsa", n.Root(), object{"input": "aGk=", "salt_length": salt}), 200)
	}
	for _, policies := range []any{"a,b", []string{"a", "b"}} {
		r := apitest.WantStatus(t, n.Post("auth/token/create", n.Root(), object{"policies": policies, "renewable": "false", "meta": object{"n": 1}}), 200)
		if fmt.Sprint(apitest.Strings(r, "auth", "policies")) != "[a b default]" || r.At("auth", "renewable") != false || r.Text("auth", "metadata", "n") != "1" {
			t.Errorf("policies %#v: %s", policies, r)
		}
	}
}

func compatUnknownFields(t *testing.T, n *apitest.Node) {
	unknown := object{"input": "aGk=", "hash_algoritm": "sha9", "nothing": object{"a": []int{1}}, "Input": "AAAA"}
	apitest.WantStatus(t, n.Post("transit/sign/ec", n.Root(), unknown), 200)
	apitest.WantStatus(t, n.Post("transit/keys/misspelt", n.Root(), object{"type": "ed25519", "autorotate": 1}), 200)
	apitest.WantStatus(t, n.Post("transit/sign/ec", n.Root(), `{"input":"aGk=","input":"aGk=","x":1,"x":2}`), 200)
	r := apitest.WantError(t, n.Do("PUT", "sys/verify-share", "", object{"key": "00", "shard": "x"}), 400, "unknown_field")
	apitest.WantText(t, r, "shard")
	apitest.WantError(t, n.Do("PUT", "sys/verify-share", "", `{"key":"00","key":"01"}`), 400, "invalid_json")
	// Field names are case-sensitive.
	apitest.WantError(t, n.Post("transit/sign/ec", n.Root(), object{"Input": "aGk="}), 400, "bad_request")
}

func compatPaths(t *testing.T, n *apitest.Node) {
	for _, path := range []string{"/v1//transit/sign//ec", "/v1/transit//sign/ec/", "/v1/transit/sign/ec//", "//v1/transit/sign/ec"} {
		if strings.HasPrefix(path, "//") {
			continue // net/http would read "//v1" as a host name; TestRequestHeaderLimits covers such paths
		}
		r := n.Do("POST", path, n.Root(), `{"input":"aGk="}`)
		if r.Status != 200 || r.Header.Get("Location") != "" {
			t.Errorf("%s: %s", path, r)
		}
	}
	for _, path := range []string{
		"/v1/transit%2fsign/ec", "/v1/transit/sign/e%63", "/v1/transit/sign/../sign/ec", "/v1/transit/sign/./ec", "/v1/./transit/sign/ec",
		"/v1/transit/sign/ec/..", "/v1/transit/keys/%2e%2e/ec", "/v1/transit/sign/ec%00", "/v1/transit/sign/ec%0a", "/v1/transit/sign\\ec", "/v1/transit/sign/..%2fec",
	} {
		r := n.Do("POST", path, n.Root(), `{"input":"aGk="}`)
		if r.Status != 400 && r.Status != 404 {
			t.Errorf("%s: %s", path, r)
		}
		// Non-canonical paths are rejected before routing.
		if !strings.Contains(path, "\\") {
			apitest.WantError(t, r, 400, "bad_path")
		}
	}
	// Extra slashes do not bypass policy.
	token := n.Allow("only-ed", "transit/sign/ed", "update")
	apitest.WantStatus(t, n.Do("POST", "/v1/transit//sign///ed", token, `{"input":"aGk="}`), 200)
	apitest.WantError(t, n.Do("POST", "/v1/transit/sign//ec", token, `{"input":"aGk="}`), 403, "permission_denied")
}

func compatNotFound(t *testing.T, n *apitest.Node) {
	r := apitest.WantError(t, n.Get("transit/keys/missing", n.Root()), 404, "not_found")
	if len(apitest.Strings(r, "errors")) != 0 {
		t.Errorf("GET of a missing key says nothing: %s", r)
	}
	for path, text := range map[string]string{
		"transit/sign/missing": "signing key not found", "transit/verify/missing": "signature verification key not found",
		"transit/encrypt/missing": "encryption key not found", "transit/decrypt/missing": "encryption key not found",
		"transit/keys/missing/rotate": "key not found", "transit/keys/missing/config": "no existing key named missing could be found",
	} {
		apitest.WantText(t, apitest.WantError(t, n.Post(path, n.Root(), object{"input": "aGk=", "plaintext": "aGk=", "ciphertext": "vault:v1:AAAA", "signature": "vault:v1:AAAA", "deletion_allowed": true}), 400, "key_not_found"), text)
	}
	apitest.WantError(t, n.Do("DELETE", "transit/keys/missing", n.Root(), nil), 400, "key_not_found")
	other := apitest.FreshDev(t)
	if r := apitest.WantError(t, other.Do("LIST", "transit/keys", other.Root(), nil), 404, "not_found"); len(apitest.Strings(r, "errors")) != 0 {
		t.Errorf("LIST of nothing says nothing: %s", r)
	}
	apitest.WantError(t, n.Get("sys/policies/acl/missing", n.Root()), 404, "not_found")
	for _, path := range []string{"sys/nonsense", "transit/nonsense/ec", "transit/sign", "", "/", "/v2/sys/health", "/uix"} {
		apitest.WantError(t, n.Get(path, n.Root()), 404, "unsupported_path")
	}
	for method, path := range map[string]string{
		"DELETE": "transit/sign/ec", "PATCH": "transit/keys/ec", "GET": "transit/encrypt/aes", "POST": "sys/health", "LIST": "transit/keys/ec", "OPTIONS": "sys/unseal", "TRACE": "sys/init",
	} {
		r := apitest.WantError(t, n.Do(method, path, n.Root(), nil), 405, "method_not_allowed")
		if r.Header.Get("Allow") == "" {
			t.Errorf("405 of %s %s without Allow", method, path)
		}
	}
	apitest.WantError(t, n.Get("nomount/keys/ec", n.Root()), 404, "unsupported_path")
	apitest.WantError(t, n.Do("LIST", "nomount/keys", n.Root(), nil), 404, "unsupported_path")
	apitest.WantError(t, n.Post("nomount/sign/ec", n.Root(), object{"input": "aGk="}), 404, "unsupported_path")
	apitest.WantError(t, n.Post("nomount/keys/ec", n.Root(), nil), 404, "unsupported_path")
}

func compatRenewSelf(t *testing.T, n *apitest.Node) {
	token := n.Must("auth/token/create", object{"policies": []string{"default"}, "ttl": "1h", "meta": object{"team": "a"}, "display_name": "ci"}).Text("auth", "client_token")
	r := apitest.WantStatus(t, n.Do("PUT", "auth/token/renew-self", token, object{"increment": 1800}), 200)
	if r.Text("auth", "client_token") != token || r.Text("auth", "accessor") == "" || r.Text("auth", "token_type") != "service" || r.Text("auth", "metadata", "team") != "a" {
		t.Errorf("auth block: %s", r)
	}
	if left := apitest.Number(t, r, "auth", "lease_duration"); left < 1700 || left > 1800 {
		t.Errorf("lease duration: %s", r)
	}
	auth, _ := r.At("auth").(map[string]any)
	for _, member := range []string{"client_token", "accessor", "policies", "token_policies", "identity_policies", "metadata", "lease_duration", "renewable", "orphan", "entity_id", "token_type", "num_uses", "mfa_requirement"} {
		if _, there := auth[member]; !there {
			t.Errorf("the auth block lacks %s: %s", member, r)
		}
	}
	if v, there := r.At().(map[string]any)["data"]; !there || v != nil {
		t.Errorf("data beside auth is null: %s", r)
	}
	fixed := n.Must("auth/token/create", object{"policies": []string{"default"}, "ttl": "1h", "renewable": false}).Text("auth", "client_token")
	apitest.WantError(t, n.Do("PUT", "auth/token/renew-self", fixed, nil), 400, "token_not_renewable")
	apitest.WantError(t, n.Do("PUT", "auth/token/renew-self", n.Root(), nil), 400, "token_not_renewable")
}

func compatHealth(t *testing.T, n *apitest.Node) {
	for query, status := range map[string]int{
		"": 200, "?standbyok=true&perfstandbyok=true&uninitcode=204&sealedcode=204": 200, "?activecode=204": 204, "?activecode=x": 200, "?activecode=99": 200,
		"?misspelt=1&drsecondarycode=299": 200, "?activecode=299": 299, "?standbyok": 200,
	} {
		apitest.WantStatus(t, n.Get("sys/health"+query, ""), status)
		apitest.WantStatus(t, n.Do("HEAD", "sys/health"+query, "", nil), status)
	}
	r := n.Get("sys/health", "")
	if now := apitest.Number(t, r, "server_time_utc"); time.Since(time.Unix(now, 0)) > time.Hour {
		t.Errorf("time: %s", r)
	}
	if r.At("data") != nil || r.At("initialized") != true || r.At("sealed") != false || r.At("standby") != false || r.At("performance_standby") != false || r.Text("version") == "" || r.Text("cluster_id") == "" {
		t.Errorf("health is a bare object: %s", r)
	}
	cold := apitest.New(t, apitest.Uninitialized())
	apitest.WantStatus(t, cold.Get("sys/health", ""), 501)
	apitest.WantStatus(t, cold.Get("sys/health?uninitcode=200", ""), 200)
	cold.Init()
	apitest.WantStatus(t, cold.Get("sys/health", ""), 503)
	apitest.WantStatus(t, cold.Get("sys/health?sealedcode=200", ""), 200)
	cold.Unseal()
}

func compatLeader(t *testing.T, n *apitest.Node) {
	r := apitest.WantStatus(t, n.Get("sys/leader", ""), 200)
	if _, err := time.Parse(time.RFC3339Nano, r.Text("active_time")); err != nil || r.At("is_self") != true || r.At("ha_enabled") != true {
		t.Errorf("leader: %v, %s", err, r)
	}
	apitest.Number(t, r, "raft_committed_index")
	apitest.Number(t, r, "raft_applied_index")
	s := apitest.WantStatus(t, n.Get("sys/seal-status", ""), 200)
	if !regexp.MustCompile(`^\d+\.\d+\.\d+`).MatchString(s.Text("version")) || s.Text("storage_type") != "raft" || s.Text("type") != "shamir" || s.At("migration") != false || s.At("recovery_seal") != false {
		t.Errorf("seal status: %s", s)
	}
	for _, field := range []string{"t", "n", "progress"} {
		apitest.Number(t, s, field)
	}
	cold := apitest.New(t, apitest.Sealed())
	if r := cold.Get("sys/leader", ""); r.Text("active_time") != "" {
		if _, err := time.Parse(time.RFC3339Nano, r.Text("active_time")); err != nil {
			t.Errorf("active_time of a sealed node: %s", r)
		}
	}
}

func compatVaultHeaders(t *testing.T, n *apitest.Node) {
	for _, namespace := range []string{"root", "root/"} {
		apitest.WantStatus(t, n.Do("GET", "transit/keys/ec", n.Root(), nil, "X-Vault-Namespace", namespace), 200)
	}
	for _, namespace := range []string{"team", "root/team", "Root", "/"} {
		for _, path := range []string{"transit/keys/ec", "sys/health", "sys/seal-status"} {
			apitest.WantError(t, n.Do("GET", path, n.Root(), nil, "X-Vault-Namespace", namespace), 400, "namespace_unsupported")
		}
	}
	apitest.WantError(t, n.Do("POST", "sys/seal", n.Root(), nil, "X-Vault-Wrap-TTL", "60s"), 400, "wrapping_unsupported")
	for _, r := range []apitest.Reply{n.Get("sys/health", ""), n.Must("transit/sign/ec", object{"input": "aGk="}), n.Must("transit/keys/ec/rotate", nil), n.Get("nonsense", "")} {
		if _, there := r.Header[http.CanonicalHeaderKey("X-Vault-Index")]; there {
			t.Errorf("X-Vault-Index in %v", r.Header)
		}
	}
}

func compatMounts(t *testing.T, n *apitest.Node) {
	r := apitest.WantStatus(t, n.Get("sys/mounts", n.Root()), 200)
	if r.Text("data", "transit/", "type") != "transit" || r.Text("data", "transit/", "accessor") == "" || r.Text("data", "transit/", "uuid") == "" || r.Text("data", "sys/", "type") != "system" {
		t.Errorf("mounts: %s", r)
	}
	for _, field := range []string{"default_lease_ttl", "max_lease_ttl"} {
		apitest.Number(t, r, "data", "transit/", "config", field)
	}
}

func compatBadRequests(t *testing.T, n *apitest.Node) {
	for path, bodies := range map[string][]object{
		"transit/sign/ec": {
			{}, {"input": nil}, {"input": "!"}, {"input": 7}, {"input": "aGk=", "key_version": 9}, {"input": "aGk=", "key_version": -1}, {"input": "aGk=", "key_version": 1.5},
			{"batch_input": "x"}, {"batch_input": object{"input": "aGk="}}, {"batch_input": 1}, {"batch_input": []any{1}}, {"batch_input": []any{}}, {"batch_input": true},
			{"input": "aGk=", "hash_algorithm": "md5"}, {"input": "aGk=", "hash_algorithm": "sha1"}, {"input": "aGk=", "hash_algorithm": "none"}, {"input": "aGk=", "context": "!"},
		},
		"transit/sign/aes":       {{"input": "aGk="}},
		"transit/verify/ec":      {{}, {"input": "aGk="}, {"signature": "vault:v1:AAAA"}, {"input": "aGk=", "cmac": "vault:v1:AAAA"}, {"input": "aGk=", "hmac": "AAAA"}, {"input": "aGk=", "signature": "vault:v1:AAAA", "hmac": "vault:v1:AAAA"}, {"batch_input": "x"}},
		"transit/encrypt/aes":    {{}, {"plaintext": "!"}, {"plaintext": "aGk=", "key_version": 9}, {"batch_input": "x"}, {"batch_input": []any{}}, {"plaintext": "aGk=", "associated_data": "!"}},
		"transit/encrypt/ec":     {{"plaintext": "aGk="}},
		"transit/decrypt/aes":    {{}, {"ciphertext": ""}, {"ciphertext": "x"}, {"ciphertext": "vault:v1:AAAA"}, {"ciphertext": "vault:v9:AAAA"}, {"ciphertext": 1}, {"batch_input": "x"}, {"batch_input": []any{object{"ciphertext": "x"}}}},
		"transit/keys/ec/config": {{"min_decryption_version": 99}, {"min_encryption_version": -1}, {"min_decryption_version": "x"}, {"exportable": true}, {"allow_plaintext_backup": "true"}},
		"transit/keys/bad":       {{"type": "x"}, {"type": 1}, {"derived": true, "type": "ecdsa-p256"}, {"convergent_encryption": true}, {"allow_plaintext_backup": true}, {"auto_rotate_period": "1s"}, {"key_size": 64}},
		"sys/policies/acl/bad":   {{}, {"policy": ""}, {"policy": "path"}, {"policy": 1}, {"policy": `path "a" { capabilities = ["fly"] }`}},
		"sys/capabilities-self":  {{}, {"paths": true}},
		"sys/capabilities":       {{}, {"token": n.Root()}, {"token": 1, "paths": "a"}},
		"sys/policies/check":     {{}, {"path": ""}, {"path": "a", "paths": "b"}, {"path": "a", "capability": "fly"}, {"path": "a", "capabilities": []string{"deny"}}},
		"auth/token/create":      {{"ttl": "-1s"}, {"ttl": "soon"}, {"policies": true}, {"period": "-1h"}, {"num_uses": -1}, {"num_uses": 1 << 40}, {"num_uses": "x"}, {"explicit_max_ttl": -1}, {"explicit_max_ttl": "876001h"}, {"id": "chosen"}, {"type": "batch"}, {"policies": []string{"root\u017f"}}},
	} {
		for _, body := range bodies {
			if r := n.Post(path, n.Root(), body); r.Status != 400 {
				t.Errorf("POST %s with %v: want 400, got %s", path, body, r)
			}
		}
	}
	n.Must("transit/keys/gone", object{"type": "ed25519"})
	n.Must("transit/keys/gone/config", object{"deletion_allowed": true})
	apitest.WantStatus(t, n.Do("DELETE", "transit/keys/gone", n.Root(), nil), 204)
	apitest.WantStatus(t, n.Post("transit/sign/gone", n.Root(), object{"input": "aGk="}), 400)
}
