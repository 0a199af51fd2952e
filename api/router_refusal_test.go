package api

import (
	"strings"
	"testing"
)

func TestRequestWithoutARouteIsExplained(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct {
		request string
		status  int
		says    string
	}{
		{"POST /v1/sys/tools/random/16", 404, "use transit/random"},
		{"POST /v1/auth/token/tidy", 404, "removed automatically"},
		{"POST /v1/sys/leases/lookup", 404, "lookup-accessor"},
		{"GET /v1/team/data/db", 404, "no KV engine"},
		{"POST /v1/pki/sign/web", 404, "no engine is mounted at pki/; Signet has no PKI engine"},
		{"POST /v1/auth/people/login/ann", 404, "no auth methods but"},
		{"GET /v1/team/eu/cache-config", 404, "no cache-config"},
		{"GET /.well-known/openid-configuration", 404, "/issuers/ISSUER/"},

		{"GET /sys/health", 404, "which this one lacks"},
		{"POST /auth/approle/login", 404, "which this one lacks"},
		{"GET /v1/v1/sys/health", 404, "/v1 twice"},
		{"LIST /v1/v1/transit/keys", 404, "/v1 twice"},
		{"GET /ui/v1/sys/health", 404, "remove what precedes it"},
		{"GET /v1/issuers/acme/jwks.json", 404, "remove /v1"},

		{"POST /v1/transit/sing/web", 404, "mean /v1/:mount/sign/:name?"},
		{"GET /v1/transit/key/web", 404, "mean /v1/:mount/keys/:name?"},
		{"GET /v1/sys/seal_status", 404, "mean /v1/sys/seal-status?"},
		{"POST /v1/auth/ci/role/web/secret_id", 404, "mean /v1/auth/approle/role/:role/secret-id?"},
		{"GET /v1/sys/policies/web", 404, "mean /v1/sys/policy/:policy?"},
		{"POST /v1/team/eu/sign/", 404, "/v1/:mount/sign/:name"},
		{"GET /v1/auth/approle", 404, "/v1/auth/approle/login or /v1/auth/approle/role"},
		{"POST /v1/transit/keys/rotate/web", 404, "/v1/:mount/keys/:name/rotate"},
		{"POST /v1/approle/login", 404, "/v1/auth/approle/login"},
		{"POST /v1/jwt/sign/acme", 404, "/v1/jwt/sign/:issuer/:profile"},
		{"GET /issuers/acme/jwks", 404, "/issuers/:issuer/jwks.json"},
		{"GET /v1/sys/nothing", 404, "no such endpoint; docs/api.md lists all"},
		{"GET /v1/auth/token/self", 404, "the auth methods are"},
		{"GET /issuers/acme", 404, "an issuer's endpoints are"},
		{"GET /v1/a/b", 404, "the only secrets engine is transit"},
		{"GET /", 404, "paths begin with /v1/"},

		{"GET /v1/transit/sign/web", 405, "it takes POST, PUT"},
		{"GET /v1/transit/keys", 405, "GET with ?list=true"},
		{"DELETE /v1/transit/keys/", 405, "a name is missing at the end of the path: DELETE /v1/:mount/keys/:name"},
		{"GET /v1/transit/keys?help=1", 405, "no help for paths"},
		{"GET /v1/transit?help=1", 404, "no help for paths"},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		if w := do(s, method, path, rootToken, ""); w.Code != c.status || !strings.Contains(w.Body.String(), c.says) {
			t.Errorf("%s: %d %s", c.request, w.Code, w.Body)
		}
	}
}
