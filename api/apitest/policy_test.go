package apitest_test

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/client/wire"
)

// The legacy sys/policy path serves the same policies as sys/policies/acl. For older clients it
// repeats the data fields at the top level.
func TestPoliciesAtVaultsOlderPath(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = `path "transit/sign/web" { capabilities = ["update"] }`
	wantStatus(t, n.Do("PUT", "sys/policy/web", n.Root(), object{"policy": text}), 204)
	wantStatus(t, n.Do("PUT", "sys/policy/older", n.Root(), object{"rules": text}), 204)
	for _, name := range []string{"web", "older"} {
		r := wantStatus(t, n.Get("sys/policy/"+name, n.Root()), 200)
		for _, member := range []string{"rules", "policy"} {
			if r.Text("data", member) != text || r.Text(member) != text || r.Text("name") != name {
				t.Errorf("%s: %s", member, r)
			}
		}
		if r := wantStatus(t, n.Get("sys/policies/acl/"+name, n.Root()), 200); r.Text("data", "policy") != text || r.At("policy") != nil {
			t.Errorf("at the newer path: %s", r)
		}
	}
	for _, method := range []string{"GET", "LIST"} {
		r := wantStatus(t, n.Do(method, "sys/policy", n.Root(), nil), 200)
		want := "[default older web root]"
		if fmt.Sprint(strs(r, "data", "policies"), strs(r, "data", "keys"), strs(r, "policies"), strs(r, "keys")) != strings.Repeat(want+" ", 3)+want {
			t.Errorf("%s: %s", method, r)
		}
	}
	wantError(t, n.Do("PUT", "sys/policy/web", n.Root(), object{"policy": text, "rules": "# none"}), 400, "bad_request")
	wantError(t, n.Do("PUT", "sys/policy/web", n.Root(), nil), 400, "bad_request")
	wantStatus(t, n.Do("DELETE", "sys/policy/web", n.Root(), nil), 204)
	wantError(t, n.Get("sys/policy/web", n.Root()), 404, "not_found")
}

// The legacy path needs its own rules, but cannot bypass a deny on sys/policies/acl.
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
	wantStatus(t, n.Do("PUT", "sys/policies/acl/Web-Admin", n.Root(), object{"policy": text}), 204)
	for _, path := range []string{"sys/policies/acl/Web-Admin", "sys/policies/acl/web-admin", "sys/policy/WEB-ADMIN"} {
		if r := wantStatus(t, n.Get(path, n.Root()), 200); r.Text("data", "name") != "web-admin" || r.Text("data", "policy") != text {
			t.Errorf("%s: %s", path, r)
		}
	}
	n.Policy("most", `path "sys/policies/acl/*" { capabilities = ["read"] }
path "sys/policies/acl/web-admin" { capabilities = ["deny"] }`)
	token := n.NewToken("most")
	for _, name := range []string{"web-admin", "Web-Admin", "WEB-ADMIN%20"} {
		wantError(t, n.Get("sys/policies/acl/"+name, token), 403, "permission_denied")
	}
	wantStatus(t, n.Do("DELETE", "sys/policies/acl/WEB-admin", n.Root(), nil), 204)
	wantError(t, n.Get("sys/policies/acl/web-admin", n.Root()), 404, "not_found")
}

func TestPolicyInBase64(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = "path \"transit/sign/web\"\n{\n  capabilities = [\"update\"]\n}\n"
	utf16 := "\xff\xfe" + strings.Join(strings.Split(text, ""), "\x00") + "\x00" // PowerShell's "Unicode" encoding
	for name, raw := range map[string]string{"plain": text, "utf-16": utf16} {
		sent := base64.StdEncoding.EncodeToString([]byte(raw))
		wantStatus(t, n.Do("PUT", "sys/policies/acl/"+name, n.Root(), object{"policy": sent[:40] + "\n" + sent[40:]}), 204)
		if r := n.Get("sys/policies/acl/"+name, n.Root()); r.Text("data", "policy") != text {
			t.Errorf("%s: %s", name, r)
		}
		if r := wantStatus(t, n.Post(checkPath, n.Root(), object{"policy": sent, "path": "transit/sign/web", "capability": "update"}), 200); r.At("data", "allowed") != true {
			t.Errorf("%s: %s", name, r)
		}
	}
	wantError(t, n.Do("PUT", "sys/policies/acl/none", n.Root(), object{"policy": base64.StdEncoding.EncodeToString([]byte("pth"))}), 400, "bad_policy")
}

// A rule whose path matches no route produces a warning.
func TestPolicyWarnsOfPathsThatNothingServes(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const text = `path "transit/sing/web" { capabilities = ["update"] } path "transit/sign/web" { capabilities = ["update"] } path "kv/data/x" { policy = "read" }`
	// Some Vault clients require an empty response to a write, so its warnings are in a header.
	warned := func(r apitest.Reply) []string {
		if r.Status == 204 {
			return r.Header[wire.HeaderWarning]
		}
		return strs(wantStatus(t, r, 200), "warnings")
	}
	want := `[nothing is served at "transit/sing/web", so the rule for this path does nothing]`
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
	if got := warned(r); len(got) != 9 || got[8] != "4 more rules are for paths at which nothing is served" {
		t.Errorf("%q", got)
	}
	r = n.Do("PUT", "sys/policies/acl/secret", n.Root(), object{"policy": `path "transit/` + n.Root() + `" {}`})
	if got := fmt.Sprint(warned(r)); strings.Contains(got, n.Root()) || !strings.Contains(got, "[redacted]") {
		t.Errorf("%s", got)
	}
}
