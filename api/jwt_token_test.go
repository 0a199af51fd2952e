package api

import (
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
)

func mustMarshal(t *testing.T, v any) []byte {
	t.Helper()
	out, err := json.Marshal(v, json.Deterministic(true))
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// The message for a syntax error in claims or a profile gives the position, but does not quote the
// input.
func TestClaimSyntaxErrorsReportPosition(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/jwt/issuers/acme", rootToken, `{"issuer":"https://acme.example"}`)
	do(s, "POST", "/v1/jwt/issuers/acme/profiles/access", rootToken, `{}`)
	for _, path := range []string{"/v1/jwt/sign/acme/access", "/v1/jwt/issuers/acme/profiles/access"} {
		for body, want := range map[string]string{
			"{\"claims\": {\"forced\": {\n  \"canary\": 1,\n}}}":            "invalid_json | line 3, column 1: remove the trailing comma before }",
			"{\"claims\": {\"forced\": {\n  \"canary\": “x”}}}":             "invalid_json | line 2, column 13: replace the curly quote",
			"{\"claims\": {\"forced\": {\"canary\": 1,\n  \"canary\": 2}}}": "invalid_json | line 2, column 3: duplicate name in this object",
		} {
			if w := do(s, "POST", path, rootToken, body); w.Code != 400 || !says(t, w.Body.String(), want) || strings.Contains(w.Body.String(), "canary") {
				t.Errorf("%s %q: %d %s, want %q", path, body, w.Code, w.Body, want)
			}
		}
	}
}
