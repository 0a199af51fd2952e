package api

import (
	"strings"
	"testing"
)

func TestAGracePeriodInTheBodyDeletesNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const key, issuer = "transit/keys/grace", "jwt/issuers/acme"
	for _, c := range []struct {
		method, path, body string
		refused            bool
	}{
		{"POST", "transit/config/keys", `{"deletion_grace_period":0}`, false},
		{"POST", key, "", false},
		{"POST", key + "/config", `{"deletion_allowed":true}`, false},
		{"POST", issuer, `{"issuer":"https://acme.example","deletion_allowed":true}`, false},
		{"DELETE", key, `{"grace":"24h"}`, true},
		{"DELETE", key, `{grace:24h}`, true},
		{"DELETE", key, `grace=24h`, true},
		{"DELETE", key, `{"undelete":true}`, true},
		{"DELETE", issuer, `{"grace":"30d"}`, true},
		{"GET", key, "", false},
		{"GET", issuer, "", false},
		{"DELETE", key + "?grace=24h", `{"grace":"24h"}`, false},
		{"POST", key + "/undelete", "", false},
		{"DELETE", key, `{"name":"grace"}`, false},
		{"DELETE", issuer, `{}`, false},
	} {
		w := do(s, c.method, "/v1/"+c.path, rootToken, c.body)
		refused := w.Code == 400 && strings.Contains(w.Body.String(), "belongs in the query")
		if refused != c.refused || !refused && w.Code >= 300 {
			t.Errorf("%s %s %s: %d %s", c.method, c.path, c.body, w.Code, w.Body)
		}
	}
}
