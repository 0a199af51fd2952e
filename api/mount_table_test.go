package api

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// mountStep is a request, its status, and text that its response must contain.
type mountStep struct {
	method, path, body string
	status             int
	want               string
}

func runSteps(t *testing.T, s *Server, token string, steps ...mountStep) {
	t.Helper()
	for _, c := range steps {
		if w := do(s, c.method, "/v1/"+c.path, token, c.body); w.Code != c.status || !says(t, w.Body.String(), c.want) {
			t.Errorf("%s %s %s: %d %s, want %d with %s", c.method, c.path, c.body, w.Code, w.Body, c.status, c.want)
		}
	}
}

func authFrom(t *testing.T, s *Server, token, path, body string) *wire.Auth {
	t.Helper()
	var env wire.Envelope[*struct{}]
	if w := do(s, "POST", "/v1/"+path, token, body); json.Unmarshal(w.Body.Bytes(), &env) != nil || env.Auth == nil {
		t.Fatalf("%s: %d %s", path, w.Code, w.Body)
	}
	return env.Auth
}

func tokenForRules(t *testing.T, s *Server, name, rules string) string {
	t.Helper()
	text, _ := json.Marshal(map[string]string{"policy": rules})
	ask(t, s, "POST", "sys/policies/acl/"+name, string(text), 204)
	return authFrom(t, s, rootToken, "auth/token/create", `{"policies":["`+name+`"]}`).ClientToken.Reveal()
}

const transitType, appRoleType, hi = `{"type":"transit"}`, `{"type":"approle"}`, `{"input":"aGk="}`

func TestEnablingMounts(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "sys/mounts/transit", `{"type":"transit","description":"mine"}`, 204, ""}, // unused, so it counts as free
		{"POST", "sys/mounts/transit", transitType, 400, "path is already in use at transit/"},
		{"GET", "sys/mounts/transit", "", 200, `"description":"mine"`},
		{"POST", "auth/approle/role/r", "", 204, ""},
		{"POST", "sys/auth/approle", appRoleType, 400, "path is already in use at approle/"},
		{"POST", "sys/auth/approle/team", appRoleType, 204, ""},
		{"PUT", "sys/auth/token", `{"type":"token"}`, 400, "path is already in use at token/"},
		{"PUT", "sys/mounts/team/eu/", `{"type":"transit","config":{"default_lease_ttl":"0s","max_lease_ttl":"","options":null},"local":false,"options":null}`, 204, ""},
		{"GET", "sys/mounts", "", 200, `"team/eu/":{"type":"transit"`},
		{"GET", "sys/auth", "", 200, `"approle/team/":{"type":"approle"`},
		{"POST", "sys/mounts/team", transitType, 400, "path is already in use at team/eu/"},
		{"POST", "sys/mounts/team/eu/x", transitType, 400, "path is already in use at team/eu/"},
		{"POST", "sys/mounts/team/e", transitType, 204, ""},
		{"POST", "sys/mounts/keys", transitType, 204, ""},
		{"POST", "keys/keys/keys", "", 200, `"name":"keys"`},
		{"POST", "sys/mounts/app/keys", transitType, 400, "app-keys"},
		{"POST", "sys/auth/app/login", appRoleType, 400, "app-login"},
		{"POST", "sys/mounts/jwt", transitType, 400, "reserved"},
		{"POST", "sys/mounts/sys/x", transitType, 400, "reserved"},
		{"POST", "sys/mounts/sys", transitType, 400, "already in use"},
		{"POST", "sys/mounts/auth/x", appRoleType, 400, "sys/auth/PATH"},
		{"POST", "sys/auth/token/x", appRoleType, 400, "reserved"},
		{"POST", "sys/auth/auth/x", appRoleType, 400, "reserved"},
		{"POST", "sys/mounts/a/-b", transitType, 400, "bad_path | invalid name"},
		{"POST", "sys/mounts/" + strings.Repeat("long/", 40) + "x", transitType, 400, "bad_request | at most 200"},
		{"POST", "sys/mounts/sgt." + strings.Repeat("a", 43), transitType, 400, "bad_request | looks like a token"},
		{"POST", "sys/mounts/secret", `{"type":"kv"}`, 400, "unsupported type | only transit can be enabled"},
		{"POST", "sys/mounts/x", "", 400, "bad_request type | type must be specified"},
		{"POST", "sys/auth/userpass", `{"type":"userpass"}`, 400, "unsupported type | only approle, cert, jwt, kubernetes or oidc can be enabled"},
		{"POST", "none/eu/sign/k", hi, 404, "unsupported_path | no engine is mounted at none/eu/"},
		{"POST", "auth/kubernetes/login", `{}`, 404, "unsupported_path | no auth method is enabled at auth/kubernetes/"},
		{"GET", "sys/mounts/none/eu", "", 404, "No secret engine mount at none/eu/"},
		{"GET", "sys/auth/none/tune", "", 404, "No auth engine at none/"},
		{"DELETE", "sys/mounts/jwt", "", 400, "unsupported | cannot be disabled"},
		{"DELETE", "sys/mounts/sys", "", 400, "unsupported | cannot be disabled"},
		{"DELETE", "sys/auth/token", "", 400, "unsupported | cannot be disabled"},
		{"DELETE", "sys/audit/file", "", 400, "unsupported | cannot be disabled"},
		{"DELETE", "sys/mounts/auth/approle", "", 400, "sys/auth/PATH"},
		{"DELETE", "sys/auth/approle?grace=1h", "", 400, "bad_request | no grace period"},
		{"DELETE", "sys/auth/jwt", "", 204, ""},
	}...)
}

func TestTuningMounts(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "sys/mounts/a/b", `{"type":"transit","seal_wrap":true,"options":{"convergent_encryption":"false"},"config":{"max_lease_ttl":"2h"}}`, 200, "have no effect: seal_wrap, options"},
		{"POST", "sys/mounts/a/b/tune", `{"options":null,"default_lease_ttl":"1h","max_lease_ttl":"","force_no_cache":false,"audit_non_hmac_request_keys":[""]}`, 204, ""},
		{"GET", "sys/mounts/a/b", "", 200, `"config":{"default_lease_ttl":3600,"max_lease_ttl":7200,"force_no_cache":false},"options":{"convergent_encryption":"false"},"local":false,"seal_wrap":true`},
		{"POST", "sys/mounts/a/b/tune", `{"allowed_response_headers":["X"],"listing_visibility":"unauth"}`, 200, "have no effect"},
		{"GET", "sys/mounts/a/b/tune", "", 200, `"listing_visibility":"unauth","allowed_response_headers":["X"]`},
		{"POST", "sys/mounts/a/b/tune", `{"default_lease_ttl":"3h"}`, 400, "bad_request | cannot be greater"},
		{"POST", "sys/mounts/a/b/tune", `{"max_lease_ttl":"system"}`, 204, ""},
		{"GET", "sys/mounts/a/b", "", 200, `"max_lease_ttl":0`},
		{"POST", "sys/mounts/a/b/tune", `{"max_lease_ttl":"1500ms"}`, 400, "bad_request | whole seconds"},
		{"POST", "sys/mounts/a/b/tune", `{"listing_visibility":"all"}`, 400, "bad_request | hidden or unauth"},
		{"POST", "sys/mounts/a/b/tune", `{"token_type":"batch"}`, 400, "bad_request | only for auth methods with a login"},
		{"POST", "sys/auth/approle/tune", `{"token_type":"other"}`, 400, "bad_request | must be default-service"},
		{"POST", "sys/mounts/a/b/tune", `{"description":"` + strings.Repeat("x ", 600) + `"}`, 400, "bad_request description | at most 1024"},
		{"POST", "sys/mounts/a/b/tune", `{"options":{"a":"` + strings.Repeat("x ", 3000) + `"}}`, 400, "bad_request | at most 4096"},
		{"POST", "sys/mounts/sys/tune", `{"description":"x"}`, 400, "unsupported | cannot be tuned"},
		{"POST", "sys/auth/none/tune", `{}`, 404, "No auth engine at none/"},

		{"POST", "sys/mounts/auth/token/tune", `{"default_lease_ttl":"1h","max_lease_ttl":"8760h"}`, 204, ""},
		{"GET", "sys/auth/token/tune", "", 200, `"max_lease_ttl":31536000`},
		{"POST", "auth/token/create", `{"policies":["default"]}`, 200, `"lease_duration":3600`},
		{"POST", "auth/token/create", `{"policies":["default"],"ttl":"9000h"}`, 200, `"lease_duration":31536000`},
	}...)
	admin := tokenForRules(t, s, "admin", `path "sys/*" { capabilities = ["read", "update", "delete"] }`)
	runSteps(t, s, admin, []mountStep{
		{"POST", "sys/auth/ci", appRoleType, 403, "permission_denied | needs sudo"},
		{"POST", "sys/auth/approle", appRoleType, 400, "already in use"},
		{"DELETE", "sys/auth/approle", "", 403, "permission_denied | needs sudo"},
		{"POST", "sys/auth/approle/tune", `{"max_lease_ttl":"1h"}`, 403, "permission_denied | needs sudo"},
		{"POST", "sys/auth/approle/tune", `{"max_lease_ttl":"768h"}`, 204, ""},
		{"POST", "sys/mounts/auth/approle/tune", `{"max_lease_ttl":"1h"}`, 204, ""},
		{"POST", "sys/remount", `{"from":"a/b","to":"c"}`, 403, "permission denied"},
		{"DELETE", "sys/mounts/a/b?grace=1h", "", 403, "permission_denied | needs sudo"},
		{"DELETE", "sys/deleted-mounts/x", "", 403, "permission denied"},
		{"POST", "sys/deleted-mounts/x/undelete", "", 403, "permission denied"},
	}...)
}

// Keys with one name are different keys on different mounts, and a policy reaches only its own.
func TestMountsAreSeparate(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, mount := range []string{"transit/eu", "sops"} {
		ask(t, s, "POST", "sys/mounts/"+mount, transitType, 204)
		ask(t, s, "POST", mount+"/keys/k", "", 200)
	}
	sealed := fmt.Sprintf(`{"ciphertext":%q}`, ask(t, s, "POST", "sops/encrypt/k", `{"plaintext":"aGk="}`, 200)["ciphertext"])
	runSteps(t, s, tokenForRules(t, s, "eu", `path "transit/eu/*" { capabilities = ["update", "list"] }`), []mountStep{
		{"POST", "transit/eu/decrypt/k", sealed, 400, "invalid ciphertext"},
		{"LIST", "transit/eu/keys", "", 200, `["k"]`},
		{"POST", "sops/decrypt/k", sealed, 403, ""},
	}...)
	runSteps(t, s, rootToken, []mountStep{
		{"LIST", "transit/keys", "", 404, ""},
		{"POST", "sys/quotas/rate-limit/q", `{"path":"sops/","rate":100}`, 204, ""},
		{"POST", "sys/remount", `{"from":"sops/","to":"transit/eu"}`, 400, "already in use"},
		{"POST", "sys/remount", `{"from":"sops","to":"sops"}`, 400, "already in use"},
		{"POST", "sys/remount", `{"from":"sops","to":"auth/sops"}`, 400, "bad_request | cannot remount between"},
		{"POST", "sys/remount", `{"from":"none","to":"x"}`, 400, "no matching mount"},
		{"POST", "sys/remount", `{"from":"sops"}`, 400, "bad_request | must be specified"},
		{"POST", "sys/remount", `{"from":"sops","to":"a/../b"}`, 400, "bad_request | each part"},
		{"POST", "sys/remount", `{"from":"auth/token","to":"auth/x"}`, 400, "unsupported | cannot be disabled or moved"},
		{"GET", "sys/remount/status/none", "", 404, ""},
	}...)
	id := ask(t, s, "POST", "sys/remount", `{"from":"sops/","to":"team/a"}`, 200)["migration_id"]
	runSteps(t, s, rootToken, []mountStep{
		{"GET", fmt.Sprint("sys/remount/status/", id), "", 200, `{"source_mount":"sops/","target_mount":"team/a/","status":"success"}`},
		{"POST", "sops/decrypt/k", sealed, 404, ""},
		{"POST", "team/a/decrypt/k", sealed, 200, "aGk="},
		{"GET", "sys/quotas/rate-limit/q", "", 200, `"path":"team/a/"`},
		{"GET", "sys/metrics", "", 200, `signet_mount_keys{mount="team/a"} 1`},
		{"GET", "sys/metrics", "", 200, `signet_mount_requests_total{mount="team/a"} 2`},
		{"GET", "sys/audit/count?key=k&outcome=ok&operation=transit/decrypt&by=mount", "", 200, `"values":["team/a"]`},
		{"GET", "sys/audit/search?key=transit/eu/k&outcome=refused", "", 200, `transit/eu/decrypt/k`},
		{"GET", "sys/audit/search?key=transit/eu/k&outcome=ok&operation=transit/decrypt", "", 200, `"records":[]`},
		{"GET", "sys/audit/inventory", "", 200, `"former_name":"sops/k"`},
		{"POST", "sys/audit-hash", `{"key":"k","input":"aGk="}`, 400, "bad_request | name the mount"},
		{"POST", "sys/audit-hash", `{"key":"k","mount":"team/a","input":"aGk="}`, 200, "hmac-sha256"},
	}...)
}

// A new mount at the path of a deleted one has none of its keys.
func TestDeletedMountGivesBackNothing(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, mount := range []string{"team/eu", "transit"} {
		ask(t, s, "POST", "sys/mounts/"+mount, transitType, 204)
		accessor := ask(t, s, "GET", "sys/mounts/"+mount, "", 200)["accessor"].(string)
		for _, name := range []string{"k", "earlier"} {
			ask(t, s, "POST", mount+"/keys/"+name, "", 200)
		}
		sealed := fmt.Sprintf(`{"ciphertext":%q}`, ask(t, s, "POST", mount+"/encrypt/k", `{"plaintext":"aGk="}`, 200)["ciphertext"])
		runSteps(t, s, rootToken, []mountStep{
			{"POST", mount + "/keys/earlier/config", `{"deletion_allowed":true}`, 200, ""},
			{"DELETE", mount + "/keys/earlier", "", 204, ""},
			{"POST", mount + "/config/keys", `{"deletion_grace_period":0}`, 200, ""}, // k does not allow its deletion, so it still gets a week
			{"DELETE", "sys/mounts/" + mount, "", 204, ""},
			{"GET", mount + "/keys/k", "", 404, ""},
			{"GET", "sys/deleted-mounts", "", 200, accessor},

			{"POST", "sys/mounts/" + mount, transitType, 204, ""},
			{"LIST", mount + "/keys?deleted=true", "", 404, ""},
			{"POST", mount + "/keys/k/undelete", "", 400, "key_not_found | not found"},
			{"POST", mount + "/keys/k", "", 200, `"latest_version":1`},
			{"POST", mount + "/decrypt/k", sealed, 400, "invalid ciphertext"},

			{"POST", "sys/deleted-mounts/" + accessor + "/undelete", "", 400, "bad_request | give the mount another path"},
			{"POST", "sys/deleted-mounts/" + accessor + "/undelete", `{"path":"auth/x"}`, 400, "reserved"},
			{"POST", "sys/deleted-mounts/" + accessor + "/undelete", `{"path":"back"}`, 204, ""},
			{"POST", "back/decrypt/k", sealed, 200, "aGk="},
			{"LIST", "back/keys", "", 200, `["k"]`},

			{"DELETE", "sys/mounts/back", "", 204, ""},
			{"DELETE", "sys/mounts/back?grace=0", "", 400, "sys/deleted-mounts/" + accessor},
			{"DELETE", "sys/deleted-mounts/" + accessor, "", 204, ""},
			{"POST", "sys/deleted-mounts/" + accessor + "/undelete", "", 404, "not_found | no deleted mount"},
			{"DELETE", "sys/mounts/" + mount + "?grace=0", "", 204, ""},
			{"GET", "sys/deleted-mounts", "", 200, `"mounts":[]`},
		}...)
	}
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "jwt/issuers/i", `{"issuer":"https://i.example"}`, 200, ""}, // transit/ is always there
		{"POST", "sys/mounts/transit", transitType, 204, ""},
		{"DELETE", "sys/mounts/transit", "", 400, "unsupported | keys of JWT issuers"},
		{"POST", "sys/remount", `{"from":"transit","to":"x"}`, 400, "unsupported | keys of JWT issuers"},
	}...)
}

func TestLongNamesAreNotTakenForAShare(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const mount, key = "AcmePayments/ProductionEurope", "CustomerCardNumbersPrimary"
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "sys/mounts/" + mount, transitType, 204, ""},
		{"POST", mount + "/keys/" + key, "", 200, ""},
		{"POST", mount + "/encrypt/" + key, `{"plaintext":"aGk="}`, 200, ""},
		{"GET", "sys/audit/search?operation=transit/encrypt", "", 200, mount + "/encrypt/" + key},
	}...)
}

// One share in 64 ends in a slash, which a path loses.
func TestShareAsMountIsNotRepeated(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	share := strings.Repeat("AbC", 21)
	for _, step := range []mountStep{
		{"GET", share + "/keys/k", "", 404, ""},
		{"GET", "auth/" + share + "/role/r", "", 404, ""},
		{"POST", "sys/mounts/" + share + "/", transitType, 400, ""},
		{"POST", "sys/remount", `{"from":"` + share + `/","to":"other"}`, 400, ""},
		{"GET", "sys/audit/search", "", 200, ""},
	} {
		if got := fmt.Sprint(ask(t, s, step.method, step.path, step.body, step.status)); strings.Contains(got, share) {
			t.Errorf("%s %s repeats the share: %s", step.method, step.path, got)
		}
	}
}

func TestAppRoleOnAnyPath(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "identity/applications/shop", "", 204)
	ask(t, s, "POST", "sys/auth/team/ci", `{"type":"approle","config":{"default_lease_ttl":"10m","max_lease_ttl":"1h"}}`, 204)
	logins := map[string]string{}
	for _, mount := range []string{"approle", "team/ci"} {
		role := "auth/" + mount + "/role/web"
		ask(t, s, "POST", role, `{"application":"shop"}`, 204)
		logins[mount] = fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, ask(t, s, "GET", role+"/role-id", "", 200)["role_id"], ask(t, s, "POST", role+"/secret-id", "", 200)["secret_id"])
	}
	ci, builtIn := authFrom(t, s, "", "auth/team/ci/login", logins["team/ci"]), authFrom(t, s, "", "auth/approle/login", logins["approle"])
	alive := func(a *wire.Auth, status int) {
		t.Helper()
		runSteps(t, s, a.ClientToken.Reveal(), mountStep{"GET", "auth/token/lookup-self", "", status, ""})
	}
	if ci.LeaseDuration != 600 || ci.Metadata["role_name"] != "web" {
		t.Errorf("login: %+v", ci)
	}
	runSteps(t, s, "", mountStep{"POST", "auth/approle/login", logins["team/ci"], 400, "invalid_credentials | invalid role"}, mountStep{"POST", "auth/team/ci/login", logins["approle"], 400, "invalid_credentials | invalid role"})
	runSteps(t, s, ci.ClientToken.Reveal(),
		mountStep{"GET", "auth/token/lookup-self", "", 200, `"path":"auth/team/ci/login"`},
		mountStep{"POST", "auth/token/renew-self", `{"increment":"5h"}`, 200, "exceeded the effective max_ttl"})
	runSteps(t, s, rootToken, []mountStep{
		{"LIST", "auth/team/ci/role", "", 200, `["web"]`},
		{"LIST", "auth/approle/role", "", 200, `["web"]`},
		{"GET", "identity/applications/shop", "", 200, `["team/ci/web","web"]`},
		{"POST", "auth/approle/role/web/role-id", `{"role_id":"taken"}`, 204, ""},
		{"POST", "auth/team/ci/role/web/role-id", `{"role_id":"taken"}`, 400, "bad_request role_id | unique across mounts"},
		{"POST", "auth/team/ci/role/web", `{"token_period":"2h"}`, 400, "bad_request token_period | at most 1h"},
		{"POST", "auth/none/role/web", "", 404, "unsupported_path | no auth method"},
		{"DELETE", "auth/approle/role/web", "", 204, ""},
	}...)
	runSteps(t, s, ci.ClientToken.Reveal(), mountStep{"POST", "auth/token/renew-self", "", 200, ""}) // it was another mount's role

	ask(t, s, "POST", "sys/remount", `{"from":"auth/team/ci","to":"auth/ci"}`, 200)
	alive(ci, 403)
	ci = authFrom(t, s, "", "auth/ci/login", logins["team/ci"])
	ask(t, s, "DELETE", "sys/auth/ci", "", 204)
	alive(ci, 403)
	alive(builtIn, 200)
	runSteps(t, s, rootToken, []mountStep{
		{"POST", "sys/auth/ci", appRoleType, 204, ""},
		{"POST", "auth/ci/login", logins["team/ci"], 400, "invalid_credentials | invalid role"},
		{"LIST", "auth/ci/role", "", 404, ""},
		{"DELETE", "sys/auth/approle", "", 204, ""},
		{"POST", "auth/approle/role/web", "", 404, "unsupported_path | no auth method"},
		{"POST", "sys/auth/approle", appRoleType, 204, ""},
		{"POST", "auth/approle/role/web", "", 204, ""},
	}...)
	alive(builtIn, 403)
}

func TestBatchTokensOfAnAuthMethod(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ask(t, s, "POST", "sys/auth/ci", `{"type":"approle","config":{"token_type":"default-batch"}}`, 204)
	for name, more := range map[string]string{"plain": "", "service": `,"token_type":"service"`, "counted": `,"token_num_uses":3`} {
		ask(t, s, "POST", "auth/ci/role/"+name, `{"role_id":"`+name+`","bind_secret_id":false,"token_bound_cidrs":"0.0.0.0/0"`+more+`}`, 204)
	}
	runSteps(t, s, "", []mountStep{
		{"POST", "auth/ci/login", `{"role_id":"service"}`, 200, `"token_type":"service"`},
		{"POST", "auth/ci/login", `{"role_id":"counted"}`, 400, "bad_request | don't support"},
	}...)
	endedBy := func(mount string, steps ...mountStep) {
		t.Helper()
		token := authFrom(t, s, "", "auth/"+mount+"/login", `{"role_id":"plain"}`).ClientToken.Reveal()
		runSteps(t, s, token, mountStep{"GET", "auth/token/lookup-self", "", 200, `"type":"batch"`})
		runSteps(t, s, rootToken, steps...)
		runSteps(t, s, token, mountStep{"GET", "auth/token/lookup-self", "", 403, ""})
	}
	endedBy("ci", mountStep{"POST", "sys/remount", `{"from":"auth/ci","to":"auth/cd"}`, 200, ""}, mountStep{"POST", "sys/remount", `{"from":"auth/cd","to":"auth/ci"}`, 200, ""})
	endedBy("ci", mountStep{"DELETE", "sys/auth/ci", "", 204, ""}, mountStep{"POST", "sys/auth/ci", appRoleType, 204, ""})
}
