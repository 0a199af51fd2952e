package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// says sends a request as root. Its response must have the status, and text in its body or in a warning
// header. An empty text asks for no warning at all.
func (t wrapTester) says(status int, text, request, body string) {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	r := do(t.s, method, "/v1/"+path, rootToken, body)
	said := r.Body.String() + strings.Join(r.Header().Values(wire.HeaderWarning), "\n")
	if quiet := said == "" || strings.Contains(said, `"warnings":null`); r.Code != status || !says(t, said, text) || text == "" && !quiet {
		t.Errorf("%s %s: %d %s, want %d and %q", request, body, r.Code, said, status, text)
	}
}

type saying struct {
	request, body string
	status        int
	text          string
}

func (t wrapTester) saysEach(rows []saying) {
	t.Helper()
	for _, r := range rows {
		t.says(r.status, r.text, r.request, r.body)
	}
}

func TestRemovingWhatIsGoneSucceedsWithAWarning(t *testing.T) {
	w := newAuthTester(t)
	w.want(204, "", "POST auth/approle/role/web", rootToken, "", `{}`)
	token := fmt.Sprintf(`{"token":%q}`, w.token(rootToken, `{}`))
	accessor := fmt.Sprintf(`{"secret_id_accessor":%q}`, w.want(200, "", "POST auth/approle/role/web/secret-id", rootToken, "", "").Data["secret_id_accessor"])
	const destroy = "POST auth/approle/role/web/secret-id-accessor/destroy"
	w.saysEach([]saying{
		{"POST auth/token/revoke", token, 204, ""},
		{"POST auth/token/revoke", token, 204, "already expired or been revoked"},
		{"POST auth/token/revoke-orphan", token, 200, "nothing was revoked"},
		{"POST auth/token/revoke-orphan", `{"token":"sgt.short"}`, 400, "token_not_found token | 9 characters instead of 47"},
		{destroy, accessor, 204, ""},
		{destroy, accessor, 200, "nothing was destroyed"},
		{destroy, `{"secret_id_accessor":"short"}`, 404, "not_found secret_id_accessor | is not a UUID"},
		{"DELETE auth/approle/role/web", "", 204, ""},
		{destroy, accessor, 200, "does not exist"},
		{"POST auth/approle/role/web/secret-id/destroy", `{"secret_id":"x"}`, 200, "does not exist"},
		{"DELETE auth/approle/role/web", "", 204, "no role has this name"},
		{"DELETE auth/approle/role/web/token-ttl", "", 204, "no role has this name"},
		{"DELETE auth/token/roles/web", "", 204, "no token role has this name"},
		{"DELETE identity/applications/web", "", 204, "no application has this name"},
		{"DELETE sys/quotas/rate-limit/web", "", 204, "no rate limit has this name"},
		{"DELETE sys/policy/web", "", 204, "no policy has this name"},
		{"DELETE sys/policy/a%20b", "", 204, "policy name must be"},
		{"DELETE sys/policies/acl/team/app", "", 204, "policy name must be"},
		{"PUT sys/policies/acl/team/app", `{"policy":"#"}`, 404, "unsupported_path | a dash in place of each slash"},
		{"GET sys/policy/team/app", "", 404, "unsupported_path | policy name must be"},
	})
}

func TestAuthSettingsCanBeWrittenBack(t *testing.T) {
	w := newAuthTester(t)
	w.policy("ci", `path "transit/sign/ci" { capabilities = ["update"] }`)
	for path, settings := range map[string]string{
		"identity/applications/shop": `{"owner":"a","policies":"ci","metadata":{"k":"v"}}`,
		"auth/token/roles/ci":        `{"allowed_policies":"ci","token_period":"1h","token_bound_cidrs":"10.0.0.0/8"}`,
		"auth/approle/role/ci":       `{"token_policies":"ci","token_ttl":"1h"}`,
		"sys/quotas/rate-limit/ci":   `{"rate":1e6,"interval":"1500ms","path":"transit","per":"token","count_items":true}`,
		"sys/policies/acl/a":         `{"policy":"# none"}`,
		"sys/policy/b":               `{"policy":"# none"}`,
	} {
		w.says(204, "", "POST "+path, settings)
		read, _ := json.Marshal(w.want(200, "", "GET "+path, rootToken, "", "").Data)
		w.says(204, "", "POST "+path, string(read))
	}
	w.says(200, "differ from what is stored: state", "POST identity/applications/shop", `{"name":"shop","state":"blocked"}`)
	w.says(400, "unknown_field", "POST identity/applications/shop", `{"ownr":"a"}`)
	w.says(204, "reset path, per, interval, count_items", "POST sys/quotas/rate-limit/ci", `{"rate":1e6}`)
}

func TestOverriddenAuthSettingsGetAWarning(t *testing.T) {
	w := newAuthTester(t)
	const role, tokenRole, create = "POST auth/approle/role/", "POST auth/token/roles/", "POST auth/token/create"
	periodic := w.token(rootToken, `{"policies":"default","period":"1h"}`)
	w.saysEach([]saying{
		{role + "a", `{"secret_id_ttl":"4320h"}`, 204, "secret_id_ttl of 4320h0m0s is capped at 768h0m0s, the max_lease_ttl of auth/approle"},
		{role + "a/secret-id", `{}`, 200, "is capped at 768h0m0s"},
		{role + "a/secret-id", `{"ttl":"1h"}`, 200, ""},
		{role + "a/secret-id", `{"ttl":"1500ms"}`, 200, "ttl of 1.5s is rounded to 1s"},
		{role + "a/secret-id", `{"ttl":"1h","secret_id":"0123456789abcdef"}`, 200, "custom-secret-id"},
		{role + "b", `{"token_ttl":"1h","token_max_ttl":"2h","secret_id_ttl":"768h"}`, 204, ""},
		{role + "b", `{"token_explicit_max_ttl":"30m"}`, 204, "token_ttl of 1h0m0s is capped at the token_explicit_max_ttl of 30m0s"},
		{role + "c", `{"token_ttl":"800h"}`, 204, "token_ttl of 800h0m0s is capped"},
		{role + "d", `{"token_explicit_max_ttl":"800h"}`, 204, "token_explicit_max_ttl of 800h0m0s is capped"},
		{role + "e", `{"token_ttl":"1h","token_period":"2h"}`, 204, "token_ttl has no effect"},
		{role + "f", `{"token_max_ttl":"1h","token_period":"2h"}`, 204, "token_period of 2h0m0s is capped at the token_max_ttl"},
		{role + "f", `{"token_max_ttl":"3h"}`, 204, "does not limit a periodic token"},
		{role + "g", `{"role_id":"g","bind_secret_id":false,"secret_id_bound_cidrs":"127.0.0.1","secret_id_num_uses":1}`, 204, "no effect while bind_secret_id is false"},
		{"POST auth/approle/login", loginBody("g", "anything"), 200, "secret_id was not checked"},
		{"POST sys/auth/jobs", `{"type":"approle","config":{"token_type":"batch"}}`, 204, ""},
		{"POST auth/jobs/role/a", `{"token_type":"service"}`, 204, "token_type has no effect while auth/jobs is tuned"},
		{tokenRole + "a", `{"token_ttl":"2h","token_explicit_max_ttl":"1h"}`, 204, "is capped at the token_explicit_max_ttl"},
		{tokenRole + "b", `{"allowed_policies":"default","disallowed_policies_glob":"d*"}`, 204, "both allowed and disallowed"},
		{tokenRole + "c", `{"token_period":"1h","renewable":false}`, 204, "expire after one token_period"},
		{tokenRole + "d", `{"allowed_policies":"team-*"}`, 400, "bad_request allowed_policies | a pattern belongs in allowed_policies_glob"},
		{tokenRole + "d", `{"token_num_uses":2,"token_type":"service","renewable":false}`, 204, ""},
		{create + "/d", `{"num_uses":5}`, 200, "num_uses of 5 is capped"},
		{create + "/d", `{"type":"batch"}`, 200, "type is ignored"},
		{create + "/d", `{"renewable":true}`, 200, "renewable is ignored"},
		{create, `{"ttl":"1h","explicit_max_ttl":"2h","display_name":"ci-1","renewable":true}`, 200, ""},
		{create, `{"ttl":"2h","period":"1h"}`, 200, "ttl is ignored"},
		{create, `{"ttl":"2h","lease":"1h"}`, 200, "ignored lease"},
		{create, `{"ttl":"1h","explicit_max_ttl":"800h"}`, 200, "explicit_max_ttl of 800h0m0s is capped"},
		{create, `{"policies":"default,root","no_default_policy":true}`, 200, "has removed default"},
		{create, `{"display_name":"my_app"}`, 200, "named token-my-app"},
		{"POST auth/token/renew", fmt.Sprintf(`{"token":%q,"increment":"5h"}`, periodic), 200, "increment is ignored"},
		{"POST auth/token/renew-self", `{}`, 400, "token_not_renewable | the token never expires"},
	})
	parent := w.token(rootToken, `{"ttl":"1h"}`)
	w.want(200, `"warnings":null`, create, parent, "", `{"ttl":"1h"}`)
	w.want(200, "expires with its parent", create, parent, "", `{"ttl":"2h"}`)
	w.want(200, "expires with its parent", "POST auth/token/renew-self", w.token(parent, `{"ttl":"1m"}`), "", `{"increment":"2h"}`)
	w.want(200, "renewed the caller's own token", "POST auth/token/renew-self", parent, "", fmt.Sprintf(`{"token":%q}`, periodic))
	w.want(200, "wrapped secret id expires in 1m0s", role+"a/secret-id", rootToken, "1h", `{"ttl":"1m"}`)
	wrapped := w.want(200, "wrapped token expires in 1m0s", create, rootToken, "1h", `{"ttl":"1m"}`)
	w.want(200, "a rewrap keeps the lifetime", "POST sys/wrapping/rewrap", rootToken, "2h", wrapped.inBody())
}

func TestPolicyRulesWithoutEffectGetAWarning(t *testing.T) {
	w := newAuthTester(t)
	for rule, text := range map[string]string{
		"transit/sign/web update":                 "",
		"transit/* read":                          "",
		"transit/keys/web create":                 "",
		"transit/keys/ list":                      "",
		"sys/health read":                         "",
		"+/sign/web update":                       "",
		"sys/leases/revoke-prefix/auth/a/* sudo":  "",
		"sys/revoke-prefix/auth/a/login update":   "",
		"transit/sign/web create":                 "it grants create, and requests to this path need update",
		"transit/keys read":                       "need list",
		"transit/sign/web/ update":                "ends in a slash",
		"transit/sign/$KEY update":                "nothing is served",
		"auth/approle/login deny":                 "need no token",
		"tranist/sign/web update":                 "nothing is mounted",
		"auth/aprole/role/web/secret-id/* update": "nothing is mounted",
	} {
		path, capability, _ := strings.Cut(rule, " ")
		w.says(204, text, "PUT sys/policy/p", fmt.Sprintf(`{"policy":"path \"%s\" { capabilities = [\"%s\"] }"}`, path, capability))
	}
}

func TestCredentialInTheWrongPlaceIsNamed(t *testing.T) {
	w := newAuthTester(t)
	roleID, secretID := w.credentials("auth/approle", "web", `{}`)
	made := w.want(200, "", "POST auth/token/create", rootToken, "", `{}`).Auth
	token, accessor, wrapping := made["client_token"].(string), made["accessor"].(string), w.wrapped().Info.Token
	for value, text := range map[string]string{
		wrapping: "is a wrapping token", secretID: "is a secret ID", accessor: "looks like an accessor", roleID: "is a UUID",
		token[:40]: "40 characters instead of 47", token[:9] + "é" + token[9:]: "U+00E9 at position 10", "null": "placeholder", "$VAULT_TOKEN": "placeholder",
		"sgr.abc": "refresh token", "sgc.abc": "authorization code", "sgj1.a.b.c": "join token", "eyJhbGciOiJub25lIn0.e30.": "is a JWT",
		"hvs.CAESIJ": "token from Vault", strings.Repeat("01", 48): "looks like an unseal key share", "wcFMA" + strings.Repeat("x", 200): "OpenPGP",
	} {
		body := fmt.Sprintf(`{"token":%q}`, value)
		r := w.want(403, `"permission denied","invalid token","the client token `, "GET auth/token/lookup-self", value, "", "")
		if !says(t, r.body, text) || strings.Contains(r.body, value) {
			t.Errorf("%s: %s", text, r.body)
		}
		w.says(400, text, "POST auth/token/renew", body)
		if value != wrapping {
			w.says(403, text, "POST auth/token/lookup", body)
			w.says(204, text, "POST auth/token/revoke", body) // 200 at a node that is no development node
		}
	}
	const login, unknown = "POST auth/approle/login", "00000000-0000-0000-0000-000000000000"
	w.saysEach([]saying{
		{"POST auth/token/lookup-accessor", fmt.Sprintf(`{"accessor":%q}`, token), 400, "token_not_found accessor | is an auth token"},
		{"POST auth/token/lookup", fmt.Sprintf(`{"accessor":%q}`, accessor), 403, "token_not_found token | ends in -accessor"},
		{"POST auth/approle/role/web/secret-id-accessor/destroy", fmt.Sprintf(`{"secret_id_accessor":%q}`, secretID), 404, "not_found secret_id_accessor | is a secret ID"},
		{"POST auth/approle/role/web/secret-id/destroy", fmt.Sprintf(`{"secret_id":%q}`, unknown), 204, "is a UUID"},
		{unwrapRequest, fmt.Sprintf(`{"token":%q}`, secretID), 400, "token_not_found token | is a secret ID"},
		{unwrapRequest, fmt.Sprintf(`{"token":%q}`, wrapping[:50]), 400, "token_not_found token | 50 characters instead of 58"},
		{login, loginBody(secretID, roleID), 400, "invalid_credentials | seem to be swapped"},
		{login, loginBody("web", secretID), 400, "invalid_credentials | the role's name"},
		{login, loginBody("", secretID), 400, "invalid_credentials role_id | role_id is missing"},
		{login, loginBody("null", secretID), 400, "invalid_credentials | role_id is a placeholder"},
	})
	// Only the form counts, so the answer does not tell whether the role exists.
	for secret, text := range map[string]string{
		wrapping: `ID","secret_id is a wrapping token`, token: "invalid_credentials | is an auth token", "": "invalid_credentials | no secret_id was sent", "wrong": `["invalid role or secret ID"]`,
	} {
		w.says(400, text, login, loginBody(roleID, secret))
		w.says(400, text, login, loginBody(unknown, secret))
	}
}
