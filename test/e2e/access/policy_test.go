//go:build slow

package access_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/routetest"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// The legacy sys/policy path serves the same policies as sys/policies/acl. For older clients it
// repeats the data fields at the top level.
func TestPoliciesAtVaultsOlderPath(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = `path "transit/sign/web" { capabilities = ["update"] }`
	apitest.WantStatus(t, n.Do("PUT", "sys/policy/web", n.Root(), object{"policy": text}), 204)
	apitest.WantStatus(t, n.Do("PUT", "sys/policy/older", n.Root(), object{"rules": text}), 204)
	for _, name := range []string{"web", "older"} {
		r := apitest.WantStatus(t, n.Get("sys/policy/"+name, n.Root()), 200)
		for _, member := range []string{"rules", "policy"} {
			if r.Text("data", member) != text || r.Text(member) != text || r.Text("name") != name {
				t.Errorf("%s: %s", member, r)
			}
		}
		if r := apitest.WantStatus(t, n.Get("sys/policies/acl/"+name, n.Root()), 200); r.Text("data", "policy") != text || r.At("policy") != nil {
			t.Errorf("at the newer path: %s", r)
		}
	}
	for _, method := range []string{"GET", "LIST"} {
		r := apitest.WantStatus(t, n.Do(method, "sys/policy", n.Root(), nil), 200)
		want := "[default older web root]"
		if fmt.Sprint(apitest.Strings(r, "data", "policies"), apitest.Strings(r, "data", "keys"), apitest.Strings(r, "policies"), apitest.Strings(r, "keys")) != strings.Repeat(want+" ", 3)+want {
			t.Errorf("%s: %s", method, r)
		}
	}
	apitest.WantError(t, n.Do("PUT", "sys/policy/web", n.Root(), object{"policy": text, "rules": "# none"}), 400, "bad_request")
	apitest.WantError(t, n.Do("PUT", "sys/policy/web", n.Root(), nil), 400, "bad_request")
	apitest.WantStatus(t, n.Do("DELETE", "sys/policy/web", n.Root(), nil), 204)
	apitest.WantError(t, n.Get("sys/policy/web", n.Root()), 404, "not_found")
}

// Access to the legacy path sys/policy must be granted separately. Such a grant cannot bypass a
// deny on sys/policies/acl.
func TestRulesForVaultsOlderPathOfPolicies(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = `path "transit/sign/web" { capabilities = ["update"] }`
	n.Policy("web", text)
	n.Policy("older", `path "sys/policy" { capabilities = ["read"] }
path "sys/policy/*" { capabilities = ["create", "read", "update", "delete"] }`)
	n.Policy("newer", `path "sys/policies/acl/*" { capabilities = ["create", "read", "update", "delete", "list"] }`)
	n.Policy("all", `path "sys/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "sys/policies/acl/*" { capabilities = ["deny"] }`)
	older, newer, all := n.NewToken("older"), n.NewToken("newer"), n.NewToken("all")
	ask := func(token, method, path string) int {
		var body any
		if method == "PUT" {
			body = object{"policy": text}
		}
		return n.Do(method, path, token, body).Status
	}
	for _, c := range []struct {
		method, name       string
		older, newer, deny int
	}{{"GET", "", 200, 403, 403}, {"LIST", "", 403, 403, 403}, {"GET", "/web", 200, 403, 403}, {"PUT", "/new", 204, 403, 403}, {"DELETE", "/new", 204, 403, 403}} {
		if a, b, d := ask(older, c.method, "sys/policy"+c.name), ask(newer, c.method, "sys/policy"+c.name), ask(all, c.method, "sys/policy"+c.name); a != c.older || b != c.newer || d != c.deny {
			t.Errorf("%s sys/policy%s: %d with rules for it, %d with rules for sys/policies/acl, %d where that is denied", c.method, c.name, a, b, d)
		}
		if got := ask(older, c.method, "sys/policies/acl"+c.name); got != 403 {
			t.Errorf("%s sys/policies/acl%s with rules for sys/policy: %d", c.method, c.name, got)
		}
	}
}

// Policy names are case-insensitive, and no spelling bypasses a deny.
func TestPolicyNamesWithCapitals(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = `path "transit/keys/web" { capabilities = ["read"] }`
	apitest.WantStatus(t, n.Do("PUT", "sys/policies/acl/Web-Admin", n.Root(), object{"policy": text}), 204)
	for _, path := range []string{"sys/policies/acl/Web-Admin", "sys/policies/acl/web-admin", "sys/policy/WEB-ADMIN"} {
		if r := apitest.WantStatus(t, n.Get(path, n.Root()), 200); r.Text("data", "name") != "web-admin" || r.Text("data", "policy") != text {
			t.Errorf("%s: %s", path, r)
		}
	}
	n.Policy("most", `path "sys/policies/acl/*" { capabilities = ["read"] }
path "sys/policies/acl/web-admin" { capabilities = ["deny"] }`)
	token := n.NewToken("most")
	for _, name := range []string{"web-admin", "Web-Admin", "WEB-ADMIN%20"} {
		apitest.WantError(t, n.Get("sys/policies/acl/"+name, token), 403, "permission_denied")
	}
	apitest.WantStatus(t, n.Do("DELETE", "sys/policies/acl/WEB-admin", n.Root(), nil), 204)
	apitest.WantError(t, n.Get("sys/policies/acl/web-admin", n.Root()), 404, "not_found")
}

func TestPolicyInBase64(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = "path \"transit/sign/web\"\n{\n  capabilities = [\"update\"]\n}\n"
	// UTF-16 with a byte order mark, as PowerShell writes it.
	utf16 := "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00"
	for name, raw := range map[string]string{"plain": text, "utf-16": utf16} {
		sent := base64.StdEncoding.EncodeToString([]byte(raw))
		apitest.WantStatus(t, n.Do("PUT", "sys/policies/acl/"+name, n.Root(), object{"policy": sent[:40] + "\n" + sent[40:]}), 204)
		if r := n.Get("sys/policies/acl/"+name, n.Root()); r.Text("data", "policy") != text {
			t.Errorf("%s: %s", name, r)
		}
		if r := apitest.WantStatus(t, n.Post(checkPath, n.Root(), object{"policy": sent, "path": "transit/sign/web", "capability": "update"}), 200); r.At("data", "allowed") != true {
			t.Errorf("%s: %s", name, r)
		}
	}
	apitest.WantError(t, n.Do("PUT", "sys/policies/acl/none", n.Root(), object{"policy": base64.StdEncoding.EncodeToString([]byte("pth"))}), 400, "bad_policy")
}

// A rule whose path matches no route produces a warning.
func TestPolicyWarnsOfUnroutedPaths(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = `path "transit/sing/web" { capabilities = ["update"] } path "transit/sign/web" { capabilities = ["update"] } path "kv/data/x" { policy = "read" }`
	// Some Vault clients require an empty response to a write, so the server sends warnings in a
	// header.
	warned := func(r apitest.Reply) []string {
		if r.Status == 204 {
			return r.Header[wire.HeaderWarning]
		}
		return apitest.Strings(apitest.WantStatus(t, r, 200), "warnings")
	}
	want := `[nothing is mounted at "kv/data/x", so the rule for this path does nothing until you enable a mount there ` +
		`nothing is served at "transit/sing/web", so the rule for this path does nothing]`
	for what, r := range map[string]apitest.Reply{
		"write": n.Do("PUT", "sys/policies/acl/web", n.Root(), object{"policy": text}),
		"older": n.Do("PUT", "sys/policy/web", n.Root(), object{"policy": text}),
		"check": n.Post(checkPath, n.Root(), object{"policy": text}),
		"path":  n.Post(checkPath, n.Root(), object{"policy": text, "path": "transit/sign/web"}),
	} {
		if got := fmt.Sprint(warned(r)); got != want {
			t.Errorf("%s: %s", what, got)
		}
	}
	var many strings.Builder
	for i := range 12 {
		fmt.Fprintf(&many, "path \"sys/none/%d\" {}\n", i)
	}
	r := n.Do("PUT", "sys/policies/acl/many", n.Root(), object{"policy": many.String()})
	if got := warned(r); len(got) != 9 || got[8] != "4 more rules have no effect" {
		t.Errorf("%q", got)
	}
	r = n.Do("PUT", "sys/policies/acl/secret", n.Root(), object{"policy": `path "transit/` + n.Root() + `" {}`})
	if got := fmt.Sprint(warned(r)); strings.Contains(got, n.Root()) || !strings.Contains(got, "[redacted]") {
		t.Errorf("%s", got)
	}
}

func TestADenyIsNotDroppedSilently(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	const allow = `path "transit/*" { capabilities = ["update"] }`
	commented := allow + ` # all\npath "transit/random" { capabilities = ["deny"] }`
	apitest.WantWarning(t, n.Must("sys/policies/acl/web", object{"policy": commented}), "part of a comment")
}

// The default policy lets a token manage itself and nothing else.
func TestTheDefaultPolicy(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	token := n.NewToken("default")
	apitest.WantStatus(t, n.Get("auth/token/lookup-self", token), 200)
	apitest.WantStatus(t, n.Do("PUT", "auth/token/renew-self", token, nil), 200)
	r := apitest.WantStatus(t, n.Post("sys/capabilities-self", token, object{"paths": []string{"transit/sign/web", "auth/token/lookup-self"}}), 200)
	if fmt.Sprint(apitest.Strings(r, "data", "transit/sign/web"), apitest.Strings(r, "data", "auth/token/lookup-self")) != "[deny] [read]" {
		t.Errorf("capabilities: %s", r)
	}
	refused := 0
	for _, route := range fixture.Routes() {
		if route.Auth == routetest.Public || strings.HasSuffix(route.Pattern, "-self") || route.Pattern == "sys/policies/check" || route.Pattern == "sys/wrapping/wrap" {
			continue
		}
		if route.Pattern == "sys/internal/specs/openapi" { // every token may read the OpenAPI document
			continue
		}
		if strings.HasPrefix(route.Pattern, "sys/console/session") { // a session needs no policy, and adds no right
			continue
		}
		if route.Action == "jwt/token" { // only a client's credentials count here
			apitest.WantError(t, fixture.PostForm(n, route.Fill(), token, nil), 401, "invalid_credentials")
			continue
		}
		if route.Auth == routetest.ByAccessToken { // and here only an end user's access token
			continue
		}
		for _, method := range route.Methods {
			if method == "HEAD" { // a HEAD response has no body to check
				continue
			}
			r := n.Do(method, route.Fill("{name}", "web", "{kind}", "signing-key"), token, nil, route.TokenRequired()...)
			apitest.WantError(t, r, 403, "permission_denied")
			apitest.WantText(t, r, "permission denied")
			refused++
			if recs := fixture.Records(t, n, fixture.OfRequest(r)); len(recs) != 1 || recs[0].Outcome != "refused" || recs[0].Code != "permission_denied" || recs[0].Accessor == "" {
				t.Errorf("records of a refused %s %s: %+v", method, route.Pattern, recs)
			}
		}
	}
	if refused < 30 {
		t.Errorf("%d refusals: the walk is too short", refused)
	}
	none := fixture.NewToken(t, n, n.Root(), object{"policies": "nonexistent", "no_default_policy": true}).Text("auth", "client_token")
	apitest.WantError(t, n.Get("auth/token/lookup-self", none), 403, "permission_denied")
	apitest.WantStatus(t, n.Do("PUT", "auth/token/revoke-self", token, nil), 204)
}

// The test covers longest match, both wildcards, deny, and policy changes that affect existing
// tokens.
func TestPolicyEnforcement(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Must("transit/keys/web-2", object{"type": "ed25519"})
	n.Must("transit/keys/secret", object{"type": "ed25519"})
	n.Policy("glob", `
path "transit/sign/*" { capabilities = ["update"] }
path "transit/sign/secret" { capabilities = ["deny"] }
path "transit/keys/+/rotate" { capabilities = ["update"] }
path "transit/keys/web*" { capabilities = ["read"] }
path "transit/keys/web-2" { capabilities = ["list"] }
path "transit/keys" { capabilities = ["list"] }
`)
	n.Policy("secrets", `path "transit/sign/secret" { capabilities = ["update"] }`)
	token, both := n.NewToken("glob"), n.NewToken("glob", "secrets")
	sign := object{"input": "aGk="}
	for _, c := range []struct {
		method, path, token string
		status              int
	}{
		{"POST", "transit/sign/web", token, 200}, {"POST", "transit/sign/web-2", token, 200}, {"POST", "transit/sign/web/sha2-256", token, 200},
		{"POST", "transit/sign/secret", token, 403}, {"POST", "transit/sign/secret", both, 403}, {"POST", "transit//sign//secret", token, 403},
		{"POST", "transit/sign/secret/", token, 403}, {"POST", "transit/verify/web", token, 403}, {"POST", "transit/keys/web/rotate", token, 403}, // the rule keys/web* outranks keys/+/rotate
		{"POST", "transit/keys/secret/rotate", token, 200}, {"POST", "transit/keys/web/config", token, 403}, {"GET", "transit/keys/web", token, 200},
		{"GET", "transit/keys/web-2", token, 403}, {"GET", "transit/keys/secret", token, 403}, {"LIST", "transit/keys", token, 200},
		{"GET", "transit/keys?list=true", token, 200}, {"POST", "transit/keys/fresh", token, 403}, {"POST", "transit/keys/web-3", token, 403}, {"DELETE", "transit/keys/web", token, 403},
	} {
		if r := n.Do(c.method, c.path, c.token, sign); r.Status != c.status {
			t.Errorf("%s %s: want %d, got %s", c.method, c.path, c.status, r)
		}
	}
	caps := apitest.WantStatus(t, n.Post("sys/capabilities-self", token, object{"paths": []string{"transit/sign/web", "transit/sign/secret", "transit/keys/web", "nothing"}}), 200)
	if got := fmt.Sprint(apitest.Strings(caps, "data", "transit/sign/web"), apitest.Strings(caps, "data", "transit/sign/secret"), apitest.Strings(caps, "data", "transit/keys/web"), apitest.Strings(caps, "data", "nothing")); got != "[update] [deny] [read] [deny]" {
		t.Errorf("capabilities: %s", got)
	}
	if one := n.Post("sys/capabilities-self", token, object{"path": "transit/sign/web"}); fmt.Sprint(apitest.Strings(one, "data", "capabilities")) != "[update]" {
		t.Errorf("capabilities of one path: %s", one)
	}
	n.Policy("glob", `path "transit/sign/web" { capabilities = ["deny"] }`)
	apitest.WantError(t, n.Post("transit/sign/web", token, sign), 403, "permission_denied")
	n.Policy("glob", `path "transit/sign/web" { capabilities = ["update"] }`)
	apitest.WantStatus(t, n.Post("transit/sign/web", token, sign), 200)
	apitest.WantStatus(t, n.Do("DELETE", "sys/policies/acl/glob", n.Root(), nil), 204)
	apitest.WantError(t, n.Post("transit/sign/web", token, sign), 403, "permission_denied")
	creator := n.Allow("creator", "transit/keys/*", "create")
	apitest.WantStatus(t, n.Post("transit/keys/made", creator, nil), 200)
	apitest.WantError(t, n.Post("transit/keys/made", creator, nil), 403, "permission_denied") // the key now exists, so writing it needs the update capability
}

// The root policy cannot be written or deleted under any spelling.
func TestTheRootPolicyIsProtected(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	text := object{"policy": `path "*" { capabilities = ["read"] }`}
	for _, name := range []string{"root", "Root", "ROOT", "rOoT", "root%20", "%20root", "root%09"} {
		for _, method := range []string{"PUT", "POST", "DELETE"} {
			r := n.Do(method, "sys/policies/acl/"+name, n.Root(), text)
			if r.Status != 400 {
				t.Errorf("%s of %q: %s", method, name, r)
			}
		}
	}
	for _, name := range []string{"r%C3%B4ot", "r%EF%BD%8Fot", "ro%C2%ADot", "a%2Fb", "..", "a%00b", ".a", strings.Repeat("a", 129)} {
		if r := n.Do("PUT", "sys/policies/acl/"+name, n.Root(), text); r.Status != 400 && r.Status != 404 {
			t.Errorf("a policy named %q: %s", name, r)
		}
	}
	apitest.WantError(t, n.Do("DELETE", "sys/policies/acl/default", n.Root(), nil), 400, "policy_protected")
	apitest.WantError(t, n.Do("DELETE", "sys/policies/acl/Default", n.Root(), nil), 400, "policy_protected")
	// Policy names are normalized, so another spelling cannot bypass a deny.
	n.Policy("web", `path "a" { capabilities = ["read"] }`)
	n.Policy("no-web", "path \"sys/policies/acl/*\" { capabilities = [\"read\", \"update\", \"delete\"] }\npath \"sys/policies/acl/web\" { capabilities = [\"deny\"] }\n")
	walker := n.NewToken("no-web")
	for _, name := range []string{"web", "WEB", "Web", "web%20", "%20web", "web%09"} {
		for _, method := range []string{"GET", "PUT", "DELETE"} {
			if r := n.Do(method, "sys/policies/acl/"+name, walker, text); r.Status < 400 {
				t.Errorf("%s of %q passes a rule that denies web: %s", method, name, r)
			}
		}
	}
	if r := n.Get("sys/policies/acl/web", n.Root()); r.Text("data", "name") != "web" || !strings.Contains(r.Text("data", "policy"), `path "a"`) {
		t.Errorf("the policy changed: %s", r)
	}
	apitest.WantStatus(t, n.Do("DELETE", "sys/policies/acl/no-web", n.Root(), nil), 204)
	if got := apitest.Strings(n.Do("LIST", "sys/policies/acl", n.Root(), nil), "data", "keys"); fmt.Sprint(got) != "[default web root]" {
		t.Errorf("policies: %v", got)
	}
	for _, bad := range []string{`path "a" { capabilities = ["root"] }`, `path "a" {`, `path = 1`, `path "a" { capabilities = [upper("read")] }`, `path "a${1}" { capabilities = ["read"] }`, `unknown "a" {}`} {
		r := apitest.WantError(t, n.Post("sys/policies/acl/bad", n.Root(), object{"policy": bad}), 400, "bad_policy")
		apitest.WantText(t, r, "bad:1:")
	}
	if recs := fixture.Records(t, n, func(r audit.Parsed) bool { return r.Operation == "sys/policy/write" && r.Outcome == "refused" }); len(recs) < 8 {
		t.Errorf("%d refusals of root are recorded", len(recs))
	}
}
