package api

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/audit"
)

// Every refusal of an authenticated request has exactly one audit record with its error code.
func TestRefusalsAreAudited(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newServerIn(t, dir)
	type refusal struct {
		RequestID string `json:"request_id"`
		Code      string `json:"code"`
	}
	requests := map[refusal]string{} // refusal → description of its request
	refused := func(method, path, body string) bool {
		var r refusal
		w := do(s, method, path, rootToken, body)
		if json.Unmarshal(w.Body.Bytes(), &r) != nil || r.Code == "" {
			return false
		}
		if method == rest.MethodList && r.Code == "not_found" && !strings.Contains(path, "/secret-id") { // there the role is missing
			r.Code = "" // an empty list is recorded as a success
		}
		requests[r] = method + " " + path + " " + body
		return true
	}
	for _, c := range []struct{ method, path, body string }{
		{"POST", "sys/storage/raft/restored/enable", `{"name":"k","versions":1}`},
		{"POST", "sys/storage/raft/restored/enable", `{"name":"k","issuer":"acme"}`},
		{"POST", "sys/policy/p", `{"rules":"# a","policy":"# b"}`},
		{"LIST", "sys/policies/acl?limit=many", ""},
	} {
		if !refused(c.method, "/v1/"+c.path, c.body) {
			t.Errorf("%v was not refused", c)
		}
	}
	// Skip the routes that would end the test early, and the slow generation of an RSA key. The token
	// endpoint and UserInfo take no Signet token, and such a refusal does not wait for its record.
	skip := []string{"sys/seal", "auth/token/revoke-self", "{mount}/wrapping_key"}
	for _, r := range allRoutes() {
		if r.Auth == rest.Public || r.Operation == "jwt/token" || r.Operation == "jwt/userinfo" || slices.Contains(skip, r.Path) {
			continue
		}
		for _, body := range []string{"{", "{}"} {
			refused(strings.Fields(r.Methods)[0], concrete(r.Path), body)
		}
	}
	if w := do(s, "GET", "/v1/auth/token/lookup-self", rootToken, ""); w.Code != 200 {
		t.Fatalf("the root token stopped working: %d %s", w.Code, w.Body)
	}

	records := map[refusal]int{}
	_, err := audit.Verify(filepath.Join(dir, "audit"), nil, func(_ []byte, rec audit.Parsed) error {
		records[refusal{rec.RequestID, rec.Code}]++
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for r, request := range requests {
		if records[r] != 1 {
			t.Errorf("%s: %d audit records with code %s, want 1", request, records[r], r.Code)
		}
	}
}
