package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
	"github.com/signet-kms/signet/client/wire"
)

func TestEveryRouteNamesAnOperation(t *testing.T) {
	t.Parallel()
	for _, r := range routeTable("/") {
		op, ok := operation.Named(r.Operation)
		switch writes := r.HandledAsWrite() && !strings.Contains(r.Methods, "GET"); {
		case !ok:
			t.Errorf("%s %s: add a row for %s to audit/operation/table.go", r.Methods, r.Path, r.Operation)
		case r.Methods == "DELETE" && op.Kind == operation.Read, op.Creates && !writes && r.Operation != "transit/encrypt":
			t.Errorf("%s %s does not fit its operation %+v", r.Methods, r.Path, op)
		}
	}
}

// The services decide which capability a request needs, and policy warnings trust the table. This test
// sends each route a token that has only create, and one that has only the capability of the method.
func TestServicesAgreeWithTheTableOfOperations(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := newServerIn(t, dir)
	must := func(path, body string) []byte {
		w := do(s, "POST", "/v1/"+path, rootToken, body)
		if w.Code >= 300 {
			t.Fatalf("%s: %d %s", path, w.Code, w.Body)
		}
		return w.Body.Bytes()
	}
	for _, method := range []string{"jwt", "oidc", "kubernetes", "cert"} {
		must("sys/auth/"+method, `{"type":"`+method+`"}`)
	}
	must("transit/config/keys", `{"disable_upsert":false}`)
	must("jwt/issuers/acme", `{"issuer":"https://acme.example"}`)
	tokenWith := func(capability string) string {
		must("sys/policy/"+capability, fmt.Sprintf(`{"policy":%q}`, `path "*" { capabilities = ["sudo", "`+capability+`"] }`))
		var created wire.Envelope[any]
		if err := json.Unmarshal(must("auth/token/create", `{"policies":["`+capability+`"],"no_default_policy":true}`), &created); err != nil {
			t.Fatal(err)
		}
		return created.Auth.ClientToken.Reveal()
	}
	creator, updater := tokenWith("create"), tokenWith("update")
	tokens := map[string]string{"GET": tokenWith("read"), "LIST": tokenWith("list"), "DELETE": tokenWith("delete"), "POST": updater}

	type request struct {
		*rest.Route
		method string
		create bool
	}
	sent := map[string]request{} // by request ID
	for i, r := range routeTable("/v1/") {
		method := strings.Fields(r.Methods)[0]
		// These need no policy, would end the test, or generate an RSA key.
		if r.Auth != rest.ByToken || strings.HasPrefix(r.Path, "sys/console/") ||
			slices.Contains([]string{"auth/token/revoke-self", "sys/step-down", "{mount}/wrapping_key"}, r.Path) {
			continue
		}
		send := func(token string, create bool) {
			path := concrete(r.Path)
			if strings.HasSuffix(r.Path, "}") {
				path += fmt.Sprintf("%d%t", i, create) // names an object that does not exist
			}
			body := ""
			if r.Operation == "transit/encrypt" {
				body = `{"plaintext":"AAAA"}`
			}
			var response struct {
				RequestID string `json:"request_id"`
			}
			if w := do(s, method, path, token, body); json.Unmarshal(w.Body.Bytes(), &response) == nil {
				sent[response.RequestID] = request{r, method, create}
			} else if op, _ := operation.Named(r.Operation); create && !op.Creates && w.Code < http.StatusBadRequest {
				t.Errorf("create allows %s %s, but its operation lacks Creates", method, r.Path)
			}
		}
		if method == "POST" {
			send(creator, true)
		}
		send(tokens[method], false)
	}

	decided := 0
	_, err := audit.Verify(filepath.Join(dir, "audit"), nil, func(_ []byte, rec audit.Parsed) error {
		r, ok := sent[rec.RequestID]
		if !ok || rec.Operation == "" { // a record without an operation is that of a request that never reached the gate
			return nil
		}
		decided++
		op, _ := operation.Named(r.Operation)
		if _, known := operation.Named(rec.Operation); !known {
			t.Errorf("%s %s records %s, which is not in the table", r.method, r.Path, rec.Operation)
		}
		switch denied := rec.Code == string(wire.PermissionDenied); {
		case r.create && denied == op.Creates:
			t.Errorf("%s %s with create: denied is %t, and so is Creates of %s", r.method, r.Path, denied, op.Name)
		case !r.create && denied && !op.Creates:
			t.Errorf("%s %s needs another capability than that of its method", r.method, r.Path)
		}
		return nil
	})
	if err != nil || decided < 250 {
		t.Errorf("the gate decided on %d requests (%v)", decided, err)
	}
}

func TestErrorsNameTheirField(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct{ method, path, body, field string }{
		{"POST", "transit/sign/k", `{"key_version":"one"}`, "key_version"},
		{"POST", "jwt/issuers/acme", `{"rotation":{"period":"soon"}}`, "rotation.period"},
		{"POST", "jwt/issuers/acme", `{"hunter2":1}`, ""},
		{"POST", "auth/token/create", `{"meta":{"hunter2":[]}}`, "meta"},
		{"GET", "transit/keys/k?version=0", "", "version"},
	} {
		var got wire.ErrorBody
		w := do(s, c.method, "/v1/"+c.path, rootToken, c.body)
		if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || w.Code != http.StatusBadRequest || got.Field != c.field {
			t.Errorf("%s %s: %d %s, want the field %q", c.path, c.body, w.Code, w.Body, c.field)
		}
	}
}
