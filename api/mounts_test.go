package api

import (
	"encoding/json"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// Setup scripts written for Vault list, tune and enable mounts. This test checks Signet's responses
// to those requests.
func TestMountsSupportVaultSetupScripts(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for path, want := range map[string]string{"sys/mounts": "sys/ transit/", "sys/auth": "approle/ token/", "sys/audit": "file/"} {
		w := do(s, "GET", "/v1/"+path, rootToken, "")
		var response map[string]json.RawMessage
		var data map[string]wire.Mount
		if err := json.Unmarshal(w.Body.Bytes(), &response); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(response["data"], &data); err != nil {
			t.Fatal(err)
		}
		for mount := range strings.FieldsSeq(want) {
			if m := data[mount]; m.Type != strings.TrimSuffix(mount, "/") && mount != "sys/" || response[mount] == nil {
				t.Errorf("%s has no %s, in data and at the top level: %s", path, mount, w.Body)
			}
		}
		if len(response["request_id"]) < 10 || string(response["warnings"]) != "null" {
			t.Errorf("%s lacks the envelope: %s", path, w.Body)
		}
	}
	for _, c := range []struct {
		method, path, body string
		status             int
		want               string
	}{
		{"GET", "sys/mounts/transit", "", 200, ""},
		{"GET", "sys/mounts/none", "", 404, "No secret engine mount at none/"},
		{"GET", "sys/mounts/transit/tune", "", 200, ""},
		{"GET", "sys/auth/approle/tune", "", 200, ""},
		{"GET", "sys/auth/none/tune", "", 404, "No auth engine at none/"},
		{"POST", "sys/rotate/keyring", "", 204, ""},
		{"GET", "sys/quotas/config", "", 200, ""},
		{"POST", "sys/quotas/config", `{"enable_rate_limit_audit_logging":false,"rate_limit_exempt_paths":[]}`, 204, ""},
		{"POST", "sys/quotas/config", `{"enable_rate_limit_audit_logging":true}`, 400, "auditing every rate-limited request"},
		{"POST", "sys/quotas/config", `{"enable_rate_limit_response_headers":true}`, 400, "Retry-After"},
		{"POST", "sys/quotas/config", `{"rate_limit_exempt_paths":["sys/health"]}`, 400, "exempt"},
	} {
		if got, _ := ask(t, s, c.method, c.path, c.body, c.status)["error"].(string); !strings.HasPrefix(got, c.want) && !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s %s: %q, want %q", c.method, c.path, got, c.want)
		}
	}
}

// Terraform replaces a key by deleting it and immediately recreating it.
func TestTheGracePeriodOfAMount(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const config = "transit/config/keys"
	remake := func(status int) {
		t.Helper()
		ask(t, s, "POST", "transit/keys/k", `{"type":"ed25519"}`, 200)
		ask(t, s, "POST", "transit/keys/k/config", `{"deletion_allowed":true}`, 200)
		ask(t, s, "DELETE", "transit/keys/k", "", 204)
		ask(t, s, "POST", "transit/keys/k", `{"type":"aes256-gcm96"}`, status)
	}
	if got := ask(t, s, "GET", config, "", 200); got["disable_upsert"] != true || got["deletion_grace_period"] != 604800.0 {
		t.Errorf("by default: %v", got)
	}
	remake(400)
	if got := ask(t, s, "POST", config, `{"deletion_grace_period":"0s"}`, 200); got["deletion_grace_period"] != 0.0 {
		t.Errorf("written: %v", got)
	}
	if got := ask(t, s, "GET", config, "", 200); got["deletion_grace_period"] != 0.0 {
		t.Errorf("read back: %v", got)
	}
	ask(t, s, "DELETE", "transit/keys/k", "", 204) // k is already deleted and keeps its original grace period, so undelete still works
	ask(t, s, "POST", "transit/keys/k/undelete", "", 200)
	ask(t, s, "DELETE", "transit/keys/k", "", 204)
	remake(200)
	ask(t, s, "POST", config, `{"deletion_grace_period":"1h"}`, 200)
	if got := ask(t, s, "POST", config, `{"disable_upsert":true}`, 200); got["deletion_grace_period"] != 3600.0 {
		t.Errorf("another setting: %v", got)
	}
	if got := ask(t, s, "POST", config, `{"deletion_grace_period":""}`, 200); got["deletion_grace_period"] != 604800.0 {
		t.Errorf("after reset: %v", got)
	}
	for _, body := range []string{`{"deletion_grace_period":"9000h"}`, `{"deletion_grace_period":"1500ms"}`} {
		ask(t, s, "POST", config, body, 400)
	}
	// Shortening the grace period requires sudo.
	ask(t, s, "POST", "sys/policies/acl/keys", `{"policy":"path \"transit/config/keys\" { capabilities = [\"update\"] } path \"transit/keys/k\" { capabilities = [\"delete\"] }"}`, 204)
	var made struct{ Auth struct{ Client_token string } }
	if err := json.Unmarshal(do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["keys"]}`).Body.Bytes(), &made); err != nil {
		t.Fatal(err)
	}
	for body, status := range map[string]int{`{"deletion_grace_period":"24h"}`: 403, `{"deletion_grace_period":"240h"}`: 200} {
		if w := do(s, "POST", "/v1/"+config, made.Auth.Client_token, body); w.Code != status {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
	// Shortening the grace period requires sudo even if the result is still longer than the
	// default. This applies both to the mount's setting and to ?grace= when one key is deleted.
	ask(t, s, "POST", config, `{"deletion_grace_period":"240h"}`, 200)
	if w := do(s, "POST", "/v1/"+config, made.Auth.Client_token, `{"deletion_grace_period":"200h"}`); w.Code != 403 {
		t.Errorf("shortened without sudo: %d %s", w.Code, w.Body)
	}
	if w := do(s, "DELETE", "/v1/transit/keys/k?grace=200h", made.Auth.Client_token, ""); w.Code != 403 {
		t.Errorf("deleted sooner without sudo: %d %s", w.Code, w.Body)
	}
	// ?undelete=true keeps a key recoverable even if the mount's grace period is zero.
	ask(t, s, "POST", config, `{"deletion_grace_period":0}`, 200)
	ask(t, s, "POST", "transit/keys/kept", `{"type":"ed25519"}`, 200)
	ask(t, s, "POST", "transit/keys/kept/config", `{"deletion_allowed":true}`, 200)
	ask(t, s, "DELETE", "transit/keys/kept?undelete=true", "", 204)
	ask(t, s, "POST", "transit/keys/kept/undelete", "", 200)
}

// A JWT issuer's key lives in the transit mount, so the mount's deletion grace period applies to it
// too.
func TestTheGracePeriodOfAMountHoldsForIssuers(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "jwt/issuers/i", `{"issuer":"https://i.example","deletion_allowed":true}`, 200)
	for setting, want := range map[string]time.Duration{"720h": 720 * time.Hour, "0": 168 * time.Hour} {
		ask(t, s, "POST", "transit/config/keys", `{"deletion_grace_period":"`+setting+`"}`, 200)
		ask(t, s, "DELETE", "jwt/issuers/i", "", 204)
		var deleted struct{ Data wire.DeletedIssuers }
		if err := json.Unmarshal(do(s, "LIST", "/v1/jwt/issuers?deleted=true", rootToken, "").Body.Bytes(), &deleted); err != nil {
			t.Fatal(err)
		}
		if i := deleted.Data.KeyInfo["i"]; i.DestroyTime.Sub(i.DeletionTime) != want {
			t.Errorf("with %s: %+v, want %s between them", setting, i, want)
		}
		ask(t, s, "POST", "jwt/issuers/i/undelete", "", 200)
	}
}

func TestListsComeInPages(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		ask(t, s, "POST", "transit/keys/"+name, `{"type":"ed25519"}`, 200)
	}
	for query, want := range map[string]string{
		"": "a b c d e", "&limit=2": "a b", "&after=b&limit=2": "c d", "&after=bb": "c d e", "&after=d&limit=2": "e", "&limit=-1": "a b c d e", "&limit=0&after=": "a b c d e",
	} {
		keys := ask(t, s, "GET", "transit/keys?list=true"+query, "", 200)["keys"].([]any)
		var got []string
		for _, k := range keys {
			got = append(got, k.(string))
		}
		if !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%q: %v, want %s", query, got, want)
		}
	}
	ask(t, s, "GET", "transit/keys?list=true&after=e", "", 404)
	ask(t, s, "GET", "transit/keys?list=true&limit=x", "", 400)
}

func TestFormsAreReadOnVaultsPaths(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	post := func(path, contentType, body string) *httptest.ResponseRecorder {
		r := httptest.NewRequest("POST", "/v1/"+path, strings.NewReader(body))
		r.Header.Set(wire.HeaderToken, rootToken)
		r.Header.Set("Content-Type", contentType)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		return w
	}
	const form = "application/x-www-form-urlencoded"
	for _, c := range []struct {
		path, contentType, body string
		status                  int
		want                    string
	}{
		{"transit/keys/k", form, "type=ed25519&auto_rotate_period=24h", 200, `"auto_rotate_period":86400`},
		{"transit/sign/k", form + "; charset=utf-8", "input=aGk%3D\n", 200, `"signature"`},
		{"transit/sign/k", form, `{"input":"aGk="}`, 200, `"signature"`},
		{"transit/sign/k", form, "input=aGk%3D&pre_hashed=true", 200, "[pre_hashed]"},
		{"auth/token/create", form, "policies=a&policies=b", 200, `"token_policies":["a","b","default"]`},
		{"transit/sign/k", form, "input=%zz", 400, "bad_request | the body is not a form"},
		{"transit/sign/k", "text/plain", "input=aGk=", 400, "invalid_json | not a JSON object"},
		{"sys/policies/check", form, "path=x", 400, "invalid_json | not a JSON object"}, // routes that Vault does not have accept only JSON
	} {
		if w := post(c.path, c.contentType, c.body); w.Code != c.status || !says(t, w.Body.String(), c.want) {
			t.Errorf("%s %q: %d %s", c.path, c.body, w.Code, w.Body)
		}
	}
}
