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
		{"POST /v1/sys/tools/random/16", 404, "unsupported_path | use transit/random"},
		{"POST /v1/auth/token/tidy", 404, "unsupported_path | removed automatically"},
		{"POST /v1/sys/leases/lookup", 404, "lookup-accessor"},
		{"GET /v1/team/data/db", 404, "unsupported_path | no KV engine"},
		{"POST /v1/pki/sign/web", 404, "unsupported_path | no engine is mounted at pki/; Signet has no PKI engine"},
		{"POST /v1/auth/people/login/ann", 404, "unsupported_path | no auth methods but"},
		{"GET /v1/team/eu/cache-config", 404, "unsupported_path | no cache-config"},
		{"GET /.well-known/openid-configuration", 404, "/issuers/ISSUER/"},

		{"GET /sys/health", 404, "unsupported_path | add that prefix"},
		{"POST /auth/approle/login", 404, "unsupported_path | add that prefix"},
		{"GET /v1/v1/sys/health", 404, "unsupported_path | /v1 twice"},
		{"LIST /v1/v1/transit/keys", 404, "unsupported_path | /v1 twice"},
		{"GET /ui/v1/sys/health", 404, "unsupported_path | remove what precedes it"},
		{"GET /v1/issuers/acme/jwks.json", 404, "unsupported_path | remove /v1"},

		{"POST /v1/transit/sing/web", 404, "unsupported_path | mean /v1/:mount/sign/:name?"},
		{"GET /v1/transit/key/web", 404, "unsupported_path | mean /v1/:mount/keys/:name?"},
		{"GET /v1/sys/seal_status", 404, "unsupported_path | mean /v1/sys/seal-status?"},
		{"POST /v1/auth/ci/role/web/secret_id", 404, "unsupported_path | mean /v1/auth/approle/role/:role/secret-id?"},
		{"GET /v1/sys/policies/web", 404, "unsupported_path | mean /v1/sys/policy/:policy?"},
		{"POST /v1/team/eu/sign/", 404, "/v1/:mount/sign/:name"},
		{"GET /v1/auth/approle", 404, "unsupported_path | /v1/auth/approle/login or /v1/auth/approle/role"},
		{"POST /v1/transit/keys/rotate/web", 404, "/v1/:mount/keys/:name/rotate"},
		{"POST /v1/approle/login", 404, "/v1/auth/approle/login"},
		{"POST /v1/jwt/sign/acme", 404, "/v1/jwt/sign/:issuer/:profile"},
		{"GET /issuers/acme/jwks", 404, "/issuers/:issuer/jwks.json"},
		{"GET /v1/sys/nothing", 404, "unsupported_path | no such endpoint; docs/api.md lists all"},
		{"GET /v1/auth/token/self", 404, "unsupported_path | the auth methods are"},
		{"GET /issuers/acme", 404, "unsupported_path | an issuer's endpoints are"},
		{"GET /v1/a/b", 404, "unsupported_path | the only secrets engine is transit"},
		{"GET /", 404, "unsupported_path | paths begin with /v1/"},

		{"GET /v1/transit/sign/web", 405, "method_not_allowed | it supports POST, PUT"},
		{"GET /v1/transit/keys", 405, "method_not_allowed | GET with ?list=true"},
		{"DELETE /v1/transit/keys/", 405, "method_not_allowed | a name is missing at the end of the path: DELETE /v1/:mount/keys/:name"},
		{"GET /v1/transit/keys?help=1", 405, "method_not_allowed | no help for paths"},
		{"GET /v1/transit?help=1", 404, "unsupported_path | no help for paths"},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		if w := do(s, method, path, rootToken, ""); w.Code != c.status || !says(t, w.Body.String(), c.says) {
			t.Errorf("%s: %d %s", c.request, w.Code, w.Body)
		}
	}
}
