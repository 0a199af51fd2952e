//go:build slow

package access_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

// An AppRole can be created, read, updated, listed and deleted. Reads use Vault's field names. A
// single setting can be updated through the role's path or through that setting's own path.
func TestAppRoles(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	root := n.Root()
	apitest.WantError(t, n.Do("LIST", "auth/approle/role", root, nil), 404, "not_found")
	apitest.WantError(t, n.Get(fixture.RolesPath+"web", root), 404, "not_found")
	apitest.WantError(t, n.Get(fixture.RolesPath+"web/token-ttl", root), 404, "not_found")
	apitest.WantError(t, n.Get(fixture.RolesPath+"web/role-id", root), 404, "not_found")
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web/token-ttl", root, object{"token_ttl": 1}), 404, "not_found"), "does not exist")
	apitest.WantError(t, n.Post(fixture.RolesPath+"web/secret-id", root, nil), 404, "not_found")
	apitest.WantError(t, n.Do("LIST", fixture.RolesPath+"web/secret-id", root, nil), 404, "not_found")
	apitest.WantStatus(t, n.Do("DELETE", fixture.RolesPath+"web", root, nil), 204)
	apitest.WantStatus(t, n.Do("DELETE", fixture.RolesPath+"web/period", root, nil), 204)
	apitest.WantStatus(t, n.Do("PUT", fixture.RolesPath+"web", root, nil), 204)
	fresh := apitest.WantStatus(t, n.Get(fixture.RolesPath+"web", root), 200)
	apitest.WantData(t, "a new role", fresh, map[string]string{
		"bind_secret_id": "true", "secret_id_bound_cidrs": "[]", "secret_id_num_uses": "0", "secret_id_ttl": "0", "local_secret_ids": "false", "token_ttl": "0",
		"token_max_ttl": "0", "token_policies": "[]", "token_bound_cidrs": "[]", "token_explicit_max_ttl": "0", "token_no_default_policy": "false",
		"token_num_uses": "0", "token_period": "0", "token_type": "default", "application": "",
	})
	n.Must("identity/applications/web", nil)
	n.Policy("a", `path "transit/keys" { capabilities = ["list"] }`)
	n.Policy("b", `path "transit/keys" { capabilities = ["list"] }`)
	n.Must(fixture.RolesPath+"web", object{
		"bind_secret_id": "true", "bound_cidr_list": "127.0.0.1/8", "secret_id_num_uses": "40", "secret_id_ttl": "10m", "local_secret_ids": false, "token_ttl": "20m",
		"token_max_ttl": "1800", "policies": []string{"Dev", "test", "dev"}, "token_bound_cidrs": "127.0.0.1,::1", "token_explicit_max_ttl": "2h", "token_no_default_policy": true,
		"token_num_uses": 10, "period": "0", "token_type": "default-service", "application": "web", "unknown": 1,
	})
	n.Must(fixture.RolesPath+"web", object{"token_num_uses": 11})
	apitest.WantData(t, "written", n.Get(fixture.RolesPath+"web", root), map[string]string{
		"bind_secret_id": "true", "secret_id_bound_cidrs": "[127.0.0.1/8]", "secret_id_num_uses": "40", "secret_id_ttl": "600", "token_ttl": "1200", "token_max_ttl": "1800",
		"token_policies": "[Dev dev test]", "policies": "[Dev dev test]", "token_type": "default-service", "token_bound_cidrs": "[127.0.0.1 ::1]", "token_explicit_max_ttl": "7200", "token_no_default_policy": "true",
		"token_num_uses": "11", "application": "web",
	})
	for _, s := range []struct {
		path, member string
		value        any
		set, cleared string
	}{
		{"policies", "token_policies", "a,B", "[B a]", "[]"}, {"secret-id-num-uses", "secret_id_num_uses", "5", "5", "0"}, {"secret-id-ttl", "secret_id_ttl", "1m", "60", "0"},
		{"token-ttl", "token_ttl", 61, "61", "0"}, {"token-max-ttl", "token_max_ttl", "2m", "120", "0"}, {"token-num-uses", "token_num_uses", 3, "3", "0"},
		{"secret-id-bound-cidrs", "secret_id_bound_cidrs", "10.0.0.0/8", "[10.0.0.0/8]", "[]"}, {"token-bound-cidrs", "token_bound_cidrs", []string{"::1"}, "[::1]", "[]"},
		{"period", "token_period", "1h", "3600", "0"}, {"bind-secret-id", "bind_secret_id", true, "true", "true"},
	} {
		path := fixture.RolesPath + "web/" + s.path
		apitest.WantText(t, apitest.WantError(t, n.Post(path, root, object{"another": 1}), 400, "bad_request"), "missing "+s.member)
		apitest.WantStatus(t, n.Do("PUT", path, root, object{s.member: s.value}), 204)
		apitest.WantData(t, s.path, apitest.WantStatus(t, n.Get(path, root), 200), map[string]string{s.member: s.set})
		apitest.WantStatus(t, n.Do("DELETE", path, root, nil), 204)
		apitest.WantData(t, s.path+" cleared", n.Get(path, root), map[string]string{s.member: s.cleared})
	}
	apitest.WantData(t, "local", n.Get(fixture.RolesPath+"web/local-secret-ids", root), map[string]string{"local_secret_ids": "false"})
	for what, body := range map[string]object{
		"local secret ids": {"local_secret_ids": true}, "other tokens": {"token_type": "other"},
	} {
		if r := apitest.WantError(t, n.Post(fixture.RolesPath+"web", root, body), 400, "unsupported"); r.Status != 400 {
			t.Error(what)
		}
	}
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web", root, object{"bind_secret_id": false}), 400, "bad_request"), "at least one constraint")
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web", root, object{"token_ttl": "2h", "token_max_ttl": "1h"}), 400, "bad_request"), "token_ttl should not be greater than token_max_ttl")
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web", root, object{"application": "none"}), 400, "bad_request"), "create it first")
	if r := apitest.WantStatus(t, n.Post(fixture.RolesPath+"web", root, object{"token_max_ttl": "800h"}), 200); len(apitest.Strings(r, "warnings")) != 1 {
		t.Errorf("a long token_max_ttl: %s", r)
	}
	n.Must(fixture.RolesPath+"web", object{"token_max_ttl": 0})
	apitest.WantStatus(t, n.Post(fixture.RolesPath+"web/role-id", root, object{"role_id": "chosen"}), 204)
	n.Must(fixture.RolesPath+"other", nil)
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"other/role-id", root, object{"role_id": "chosen"}), 400, "bad_request"), "role_id already in use")
	apitest.WantData(t, "role-id", n.Get(fixture.RolesPath+"web/role-id", root), map[string]string{"role_id": "chosen"})
	n.Restart()
	n.Unseal()
	for _, r := range []apitest.Reply{n.Do("LIST", "auth/approle/role", root, nil), n.Get("auth/approle/role?list=true", root)} {
		if fmt.Sprint(apitest.Strings(r, "data", "keys")) != "[other web]" {
			t.Errorf("list: %s", r)
		}
	}
	apitest.WantStatus(t, n.Do("DELETE", fixture.RolesPath+"web", root, nil), 204)
	apitest.WantError(t, n.Get(fixture.RolesPath+"web", root), 404, "not_found")
}

// Secret IDs behave as Vault clients expect.
func TestSecretIDs(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	root := n.Root()
	m := fixture.NewMachine(t, n, "web", object{"secret_id_num_uses": 9, "secret_id_ttl": "1h", "secret_id_bound_cidrs": "127.0.0.0/8"})
	made := apitest.WantStatus(t, n.Do("PUT", fixture.RolesPath+"web/secret-id", root, object{
		"metadata": `{"tag":"prod","n":7}`, "cidr_list": "127.0.0.1", "token_bound_cidrs": []string{"127.0.0.1"}, "ttl": "600", "num_uses": "2",
	}), 200)
	apitest.WantData(t, "made", made, map[string]string{"secret_id_num_uses": "2", "secret_id_ttl": "600"})
	m.SecretID, m.Accessor = made.Text("data", "secret_id"), made.Text("data", "secret_id_accessor")
	if !strings.HasPrefix(m.SecretID, "sgs.") || len(m.Accessor) != 36 {
		t.Errorf("made: %s", made)
	}
	looked := map[string]string{
		"secret_id_accessor": m.Accessor, "secret_id_num_uses": "2", "secret_id_ttl": "600", "metadata": "map[n:7 tag:prod]", "cidr_list": "[127.0.0.1]", "token_bound_cidrs": "[127.0.0.1]",
	}
	look := func() (byText, byAccessor apitest.Reply) {
		return n.Post(fixture.RolesPath+"web/secret-id/lookup", root, object{"secret_id": m.SecretID}), n.Do("PUT", fixture.RolesPath+"web/secret-id-accessor/lookup", root, object{"secret_id_accessor": m.Accessor})
	}
	a, b := look()
	apitest.WantData(t, "looked up", apitest.WantStatus(t, a, 200), looked)
	apitest.WantData(t, "by accessor", apitest.WantStatus(t, b, 200), looked)
	if strings.Contains(string(a.Body)+string(b.Body), m.SecretID) || !strings.Contains(a.Text("data", "expiration_time"), "T") {
		t.Errorf("a look-up: %s", a)
	}
	auth := apitest.WantStatus(t, m.Login(n), 200)
	if auth.At("auth", "metadata", "tag") != "prod" || auth.At("auth", "metadata", "role_name") != "web" || auth.Text("auth", "token_type") != "service" || auth.At("auth", "orphan") != true ||
		fmt.Sprint(apitest.Strings(auth, "auth", "policies"), apitest.Strings(auth, "auth", "token_policies")) != "[default] [default]" || auth.At("data") != nil {
		t.Errorf("login: %s", auth)
	}
	self := apitest.WantStatus(t, n.Get("auth/token/lookup-self", auth.Text("auth", "client_token")), 200)
	apitest.WantData(t, "the token", self, map[string]string{"path": "auth/approle/login", "display_name": "approle", "bound_cidrs": "[127.0.0.1]", "orphan": "true", "meta": "map[n:7 role_name:web tag:prod]"})
	looked["secret_id_num_uses"] = "1"
	a, _ = look()
	apitest.WantData(t, "after a login", a, looked)
	if got := apitest.Strings(n.Do("LIST", fixture.RolesPath+"web/secret-id", root, nil), "data", "keys"); len(got) != 2 {
		t.Errorf("list: %q", got)
	}
	apitest.WantStatus(t, m.Login(n), 200)
	r := apitest.WantError(t, m.Login(n), 400, "invalid_credentials")
	apitest.WantText(t, r, "invalid role or secret ID")
	a, b = look()
	apitest.WantStatus(t, a, 204)
	apitest.WantText(t, apitest.WantError(t, b, 404, "not_found"), "failed to find accessor entry")
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web/secret-id-accessor/lookup", root, object{"secret_id_accessor": m.Accessor}), 404, "not_found"), "failed to find accessor entry")
	apitest.WantStatus(t, n.Post(fixture.RolesPath+"web/secret-id-accessor/destroy", root, object{"secret_id_accessor": m.Accessor}), 200)
	apitest.WantStatus(t, n.Post(fixture.RolesPath+"web/secret-id/destroy", root, object{"secret_id": m.SecretID}), 204)
	for _, path := range []string{"secret-id/lookup", "secret-id/destroy", "secret-id-accessor/lookup", "secret-id-accessor/destroy", "custom-secret-id"} {
		apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web/"+path, root, nil), 400, "bad_request"), "missing secret_id")
	}
	for _, method := range []string{"POST", "DELETE"} {
		m.NewSecretID(n, nil)
		apitest.WantStatus(t, n.Do(method, fixture.RolesPath+"web/secret-id-accessor/destroy", root, object{"secret_id_accessor": m.Accessor}), 204)
		apitest.WantError(t, m.Login(n), 400, "invalid_credentials")
		m.NewSecretID(n, nil)
		apitest.WantStatus(t, n.Do(method, fixture.RolesPath+"web/secret-id/destroy", root, object{"secret_id": m.SecretID}), 204)
		apitest.WantError(t, m.Login(n), 400, "invalid_credentials")
	}
	m.NewSecretID(n, nil)
	apitest.WantStatus(t, n.Do("DELETE", fixture.RolesPath+"web/secret-id-accessor/destroy?secret_id_accessor="+m.Accessor, root, nil), 204)
	apitest.WantError(t, m.Login(n), 400, "invalid_credentials")
	custom := n.Must(fixture.RolesPath+"web/custom-secret-id", object{"secret_id": "chosen-by-somebody", "metadata": "a=b,c=d"})
	apitest.WantData(t, "custom", custom, map[string]string{"secret_id": "chosen-by-somebody", "secret_id_num_uses": "9", "secret_id_ttl": "3600"})
	m.SecretID = "chosen-by-somebody"
	if r := apitest.WantStatus(t, m.Login(n), 200); r.At("auth", "metadata", "c") != "d" {
		t.Errorf("login: %s", r)
	}
	apitest.WantText(t, apitest.WantError(t, n.Post(fixture.RolesPath+"web/custom-secret-id", root, object{"secret_id": "chosen-by-somebody"}), 400, "bad_request"), "already registered")
	for what, body := range map[string]object{
		"more uses": {"num_uses": 10}, "longer": {"ttl": "2h"}, "elsewhere": {"cidr_list": "10.0.0.1"}, "metadata that is none": {"metadata": "x"}, "nested": {"metadata": `{"a":{}}`}, "twice": {"metadata": `{"a":"1","a":"2"}`},
	} {
		if r := apitest.WantError(t, n.Post(fixture.RolesPath+"web/secret-id", root, body), 400, "bad_request"); r.Status != 400 {
			t.Error(what)
		}
	}
	if r := apitest.WantStatus(t, n.Post("auth/approle/tidy/secret-id", root, nil), 202); len(apitest.Strings(r, "warnings")) != 1 {
		t.Errorf("tidy: %s", r)
	}
	apitest.WantStatus(t, n.Do("DELETE", fixture.RolesPath+"web", root, nil), 204)
	apitest.WantError(t, m.Login(n), 400, "invalid_credentials")
	n.Must(fixture.RolesPath+"web", object{"role_id": m.RoleID})
	apitest.WantError(t, m.Login(n), 400, "invalid_credentials") // the new role has the old role ID, but m's secret ID was deleted with the old role
}

// Every failed login returns the same response, so an attacker cannot find out which role IDs
// exist. Malformed requests are rejected before any credential lookup.
func TestFailedLoginsAreIndistinguishable(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	m := fixture.NewMachine(t, n, "web", nil)
	away := fixture.NewMachine(t, n, "away", object{"secret_id_bound_cidrs": "192.0.2.1"})
	open := fixture.NewMachine(t, n, "open", object{"secret_id_bound_cidrs": "192.0.2.1", "bind_secret_id": false})
	token := n.NewToken("default")
	first := ""
	for what, body := range map[string]any{
		"nothing": nil, "no fields": object{}, "null": "null", "an unknown role id": object{"role_id": "x", "secret_id": m.SecretID}, "no secret id": object{"role_id": m.RoleID},
		"a wrong secret id": object{"role_id": m.RoleID, "secret_id": "x"}, "cut short": object{"role_id": m.RoleID, "secret_id": m.SecretID[:46]}, "upper case": object{"role_id": strings.ToUpper(m.RoleID), "secret_id": m.SecretID},
		"another's": object{"role_id": away.RoleID, "secret_id": m.SecretID}, "from elsewhere": away.Body(), "from elsewhere, no secret id": open.Body(),
		"a token": object{"role_id": m.RoleID, "secret_id": token}, "a number": object{"role_id": 7, "secret_id": m.SecretID}, "long": object{"role_id": m.RoleID, "secret_id": strings.Repeat("x", 900_000)},
	} {
		for _, header := range []string{"", token, "nonsense"} {
			r := apitest.WantError(t, n.Do("PUT", "auth/approle/login", header, body), 400, "invalid_credentials")
			text, _, _ := strings.Cut(r.Errors(), "; ") // the rest depends only on the form of the credentials
			if first == "" {
				first = text
			}
			if text != first || r.At("auth") != nil || r.Header.Get("Location") != "" {
				t.Errorf("%s: %s", what, r)
			}
		}
	}
	if first != "invalid role or secret ID" {
		t.Errorf("the words: %s", first)
	}
	for what, body := range map[string]string{
		"deep": `{"role_id":` + strings.Repeat("[", 100_000), "a list": `[]`, "broken": `{"role_id":"` + m.RoleID, "a list as id": `{"role_id":["a"]}`,
		"many members": `{` + strings.Repeat(`"a":1,`, 10_000) + `"secret_id":{}}`,
	} {
		if r := n.Do("PUT", "auth/approle/login", "", body); r.Status != 400 || r.Code() == "invalid_credentials" {
			t.Errorf("%s: %s", what, r)
		}
	}
	apitest.WantError(t, n.Do("PUT", "auth/approle/login", "", strings.Repeat("x", fixture.Mebibyte+1)), 413, "body_too_large")
	for _, method := range []string{"GET", "DELETE", "LIST"} {
		apitest.WantError(t, n.Do(method, "auth/approle/login", "", nil), 405, "method_not_allowed")
	}
	for _, path := range []string{"auth/approle/Login", "auth/Approle/login", "auth/approle/login/x"} {
		apitest.WantError(t, n.Do("PUT", path, "", m.Body()), 404, "unsupported_path")
	}
	for _, path := range []string{"auth/approle/../approle/login", "auth/approle%2Flogin", "auth/approle/role/./web", "auth/approle/role/web%2f..", "auth/approle/role/w%65b"} {
		apitest.WantError(t, n.Do("PUT", path, "", m.Body()), 400, "bad_path")
	}
	// The valid credentials still work.
	apitest.WantStatus(t, m.Login(n), 200)
	refused := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Path == "auth/approle/login" && r.Outcome == audit.OutcomeRefused })
	if len(refused) == 0 {
		t.Error("no refused login is in the log")
	}
	for _, r := range refused {
		if r.Accessor != "" || r.Code == "" {
			t.Errorf("%+v", r)
		}
	}
}

// Policies on role paths cannot be bypassed. A deny rule wins over a wildcard grant, even if the
// path is spelled differently. Access to one role's credentials gives no access to another role's.
func TestPoliciesOnRoles(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	fixture.NewMachine(t, n, "web", nil)
	db := fixture.NewMachine(t, n, "db", nil)
	n.Policy("ci", `path "auth/approle/role/web/secret-id" { capabilities = ["update"] }
path "auth/approle/role/+/secret-id-accessor/*" { capabilities = ["update", "delete"] }
path "auth/approle/role/db/*" { capabilities = ["deny"] }
path "auth/approle/role/Web*" { capabilities = ["create", "update", "read", "list"] }`)
	token := n.NewToken("ci")
	apitest.WantStatus(t, n.Post(fixture.RolesPath+"web/secret-id", token, nil), 200)
	for _, c := range [][2]string{
		{"POST", "db/secret-id"}, {"POST", "db/secret-id-accessor/lookup"}, {"DELETE", "db/secret-id-accessor/destroy"}, {"POST", "web"}, {"GET", "web"}, {"GET", "web/role-id"}, {"LIST", "web/secret-id"},
		{"POST", "web/policies"}, {"DELETE", "web/policies"}, {"POST", "web/custom-secret-id"}, {"POST", "web/secret-id/lookup"}, {"DELETE", "web"}, {"POST", "db/"}, {"POST", "/db//secret-id"},
	} {
		r := n.Do(c[0], fixture.RolesPath+c[1], token, object{"secret_id_accessor": db.Accessor, "secret_id": db.SecretID, "token_policies": "x"})
		if r.Status != 403 {
			t.Errorf("%s %s: %s", c[0], c[1], r)
		}
	}
	// The token may use the paths of role "web", but cannot reach a secret ID of role "db" through
	// them.
	apitest.WantError(t, n.Post(fixture.RolesPath+"web/secret-id-accessor/lookup", token, object{"secret_id_accessor": db.Accessor}), 404, "not_found")
	apitest.WantStatus(t, n.Post(fixture.RolesPath+"web/secret-id-accessor/destroy", token, object{"secret_id_accessor": db.Accessor}), 200) // with a warning that nothing was destroyed
	apitest.WantStatus(t, db.Login(n), 200)
	// Role names are case-sensitive: writing "Web" does not change "web".
	apitest.WantStatus(t, n.Post(fixture.RolesPath+"Web", token, object{"token_policies": "default"}), 204)
	apitest.WantData(t, "web", n.Get(fixture.RolesPath+"web", n.Root()), map[string]string{"token_policies": "[]"})
	// As in Vault, writing a new role needs the "create" capability, and writing an existing one
	// needs "update".
	for capability, want := range map[string][2]int{"create": {204, 403}, "update": {403, 204}} {
		token := n.Allow("only-"+capability, fixture.RolesPath+"*", capability)
		for i, name := range []string{"new-" + capability, "web"} {
			if r := n.Post(fixture.RolesPath+name, token, nil); r.Status != want[i] {
				t.Errorf("%s on %s: %s", capability, name, r)
			}
		}
	}
}

// A login never grants the root policy. No caller can attach that policy to a role or an
// application, however its name is spelled.
func TestNoLoginGivesRoot(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("identity/applications/web", nil)
	admin := n.Allow("admin", "*", "create", "update", "read", "sudo")
	for _, token := range []string{n.Root(), admin} {
		for _, spelling := range []string{"root", "ROOT", " root ", "Root\t", "default,root", "rооt", "root\u200b", "ｒｏｏｔ"} {
			for path, member := range map[string]string{fixture.RolesPath + "web": "token_policies", fixture.RolesPath + "other": "policies", fixture.RolesPath + "web/policies": "token_policies", "identity/applications/web": "policies"} {
				if path == fixture.RolesPath+"web/policies" {
					n.Must(fixture.RolesPath+"web", nil)
				}
				apitest.WantError(t, n.Post(path, token, object{member: spelling}), 400, "bad_request")
			}
		}
	}
	m := fixture.NewMachine(t, n, "web", object{"token_policies": "roots, root-like"})
	if r := apitest.WantStatus(t, m.Login(n), 200); fmt.Sprint(apitest.Strings(r, "auth", "policies")) != "[default root-like roots]" {
		t.Errorf("login: %s", r)
	}
	apitest.WantError(t, n.Get("sys/mounts", m.Token(t, n)), 403, "permission_denied")
}

// A secret ID never allows more logins than its use limit, even if the logins are concurrent and
// the node is killed.
func TestSecretIDUseLimitSurvivesKills(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const uses = 90
	m := fixture.NewMachine(t, n, "web", object{"secret_id_num_uses": uses})
	var in, refused atomic.Int64
	var tokens sync.Map
	stream := func(stop func() bool) *sync.WaitGroup {
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() {
				for !stop() {
					r, err := n.Send("PUT", "auth/approle/login", "", m.Body())
					switch {
					case err == nil && r.Status == 200:
						in.Add(1)
						tokens.Store(r.Text("auth", "client_token"), true)
					case err == nil && r.Code() == "invalid_credentials":
						refused.Add(1)
						return
					}
				}
			})
		}
		return &wg
	}
	for round := range int64(3) {
		var over atomic.Bool
		wg := stream(over.Load)
		poll.Eventually(t, "some get in", func() bool { return in.Load() >= 15*(round+1) || refused.Load() != 0 })
		n.Kill()
		over.Store(true)
		wg.Wait()
		n.Start()
		n.Unseal()
	}
	before := in.Load()
	stream(func() bool { return false }).Wait()
	// A login in flight during a kill may consume a use without returning a token, so each of the 3
	// kills may lose one use for each of the 8 clients.
	if got := in.Load(); got > uses || got < uses-3*8 || before == 0 || refused.Load() == 0 {
		t.Errorf("%d logins on %d uses, %d of them before the last start", got, uses, before)
	}
	apitest.WantError(t, m.Login(n), 400, "invalid_credentials")
	tokens.Range(func(token, _ any) bool {
		apitest.WantStatus(t, n.Get("auth/token/lookup-self", token.(string)), 200)
		return true
	})
}

// Logins are refused when the audit log's disk has less than 64 MiB free. This keeps the remaining
// space for authenticated requests, since a login is the only write open to unauthenticated
// clients.
func TestLowAuditDiskSpaceRefusesLogins(t *testing.T) {
	t.Parallel()
	mount := fixture.Tmpfs(t, "48m")
	n := apitest.New(t, apitest.AuditDir(filepath.Join(mount, "audit")))
	n.Must("transit/keys/web", object{"type": "ed25519"})
	m := fixture.NewMachine(t, n, "web", object{"secret_id_num_uses": 1})
	apitest.WantText(t, apitest.WantError(t, m.Login(n), 503, "audit_unavailable"), "logins are disabled")
	// Invalid credentials get the same response.
	apitest.WantError(t, n.Do("PUT", "auth/approle/login", "", object{"role_id": "x"}), 503, "audit_unavailable")
	apitest.WantData(t, "the secret id", n.Post(fixture.RolesPath+"web/secret-id/lookup", n.Root(), object{"secret_id": m.SecretID}), map[string]string{"secret_id_num_uses": "1"})
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	limited := fixture.NewToken(t, n, n.Root(), object{"policies": "default", "num_uses": 1}).Text("auth", "client_token")
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", limited), 200)
}

// A sealed node refuses logins before it checks the credentials.
func TestLoginOnASealedNode(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	m := fixture.NewMachine(t, n, "web", nil)
	apitest.WantStatus(t, n.Do("PUT", "sys/seal", n.Root(), nil), 204)
	apitest.WantError(t, m.Login(n), 503, "sealed")
	n.Unseal()
	apitest.WantStatus(t, m.Login(n), 200)
}
