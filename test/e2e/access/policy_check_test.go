//go:build slow

package access_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

const checkPath = "sys/policies/check"

// Checking the caller's own token returns the decision, the winning rule, the overridden rules with
// reasons, and hints. The decision matches the outcome of a real request.
func TestPolicyCheckExplainsTheCallersOwnToken(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Must("transit/keys/web", object{"type": "ed25519"})
	n.Policy("web", `path "transit/sign/web" { capabilities = ["update"] }
path "transit/*" { capabilities = ["read"] }`)
	n.Policy("wide", `path "transit/sign/+" { capabilities = ["update", "sudo"] }`)
	token := n.NewToken("web", "wide", "ghost")
	r := apitest.WantStatus(t, n.Post(checkPath, token, object{"path": "transit/sign/web", "capability": "update"}), 200)
	if r.At("data", "allowed") != true || r.Text("data", "path") != "transit/sign/web" || r.Text("data", "rule", "policy") != "web" ||
		r.Text("data", "rule", "path") != "transit/sign/web" || fmt.Sprint(apitest.Strings(r, "data", "capabilities"), apitest.Strings(r, "data", "needed")) != "[update] [update]" {
		t.Errorf("allowed: %s", r)
	}
	others, _ := r.At("data", "others").([]any)
	if len(others) != 2 || fmt.Sprint(others[0]) != "map[capabilities:[sudo update] path:transit/sign/+ policy:wide why:less specific: it has a wildcard, and an exact rule matches this path]" {
		t.Errorf("others: %v", others)
	}
	if !strings.Contains(fmt.Sprint(apitest.Strings(r, "data", "hints")), "the policy ghost does not exist and grants nothing") {
		t.Errorf("hints: %s", r)
	}
	apitest.WantStatus(t, n.Post("transit/sign/web", token, object{"input": "aGk="}), 200)

	r = apitest.WantStatus(t, n.Do(http.MethodPut, checkPath, token, object{"path": "transit/sign/web/sha2-512", "capabilities": []string{"update"}}), 200)
	if r.At("data", "allowed") != false || !strings.Contains(r.Text("data", "reason"), "does not grant update") || !strings.Contains(fmt.Sprint(apitest.Strings(r, "data", "hints")), `need "transit/sign/web/*"`) {
		t.Errorf("the hash in the path: %s", r)
	}
	apitest.WantError(t, n.Post("transit/sign/web/sha2-512", token, object{"input": "aGk="}), 403, "permission_denied")

	r = apitest.WantStatus(t, n.Post(checkPath, token, object{"path": "nothing/here"}), 200)
	if r.At("data", "allowed") != false || r.At("data", "rule") != nil || fmt.Sprint(apitest.Strings(r, "data", "capabilities")) != "[deny]" || len(apitest.Strings(r, "data", "needed")) != 0 {
		t.Errorf("no rule: %s", r)
	}
	r = apitest.WantStatus(t, n.Post(checkPath, n.Root(), object{"path": "sys/seal", "capabilities": "update,sudo"}), 200)
	if r.At("data", "allowed") != true || r.Text("data", "rule", "policy") != "root" || !strings.Contains(r.Text("data", "reason"), "the root policy allows everything") {
		t.Errorf("root: %s", r)
	}
}

// Checking another token's access requires permission. The test tries each way to say whose access
// to check: a token, an accessor and a list of policy names.
func TestPolicyCheckOfOtherTokensNeedsPermission(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("secret", `path "transit/sign/secret" { capabilities = ["update"] }`)
	subject := fixture.NewToken(t, n, n.Root(), object{"policies": "secret", "ttl": "1h"})
	token, accessor := subject.Text("auth", "client_token"), subject.Text("auth", "accessor")
	n.Policy("sudo", `path "sys/policies/check" { capabilities = ["update", "sudo"] }
path "sys/capabilities" { capabilities = ["update", "sudo"] }
path "sys/capabilities-accessor" { capabilities = ["update", "sudo"] }`)
	const use = `path "sys/capabilities" { capabilities = ["update"] }
path "sys/capabilities-accessor" { capabilities = ["update"] }
`
	n.Policy("reader", use+`path "sys/policies/acl/*" { capabilities = ["read"] }`)
	// A caller with the policy "half" may read just one policy, the one named "secret".
	n.Policy("half", use+`path "sys/policies/acl/secret" { capabilities = ["read"] }`)
	n.Policy("none", use)
	for _, c := range []struct {
		policy string
		may    bool
	}{{"sudo", true}, {"reader", true}, {"half", false}, {"none", false}} {
		asker := n.NewToken(c.policy)
		for what, q := range map[string][2]any{
			"token":                    {checkPath, object{"path": "transit/sign/secret", "token": token}},
			"accessor":                 {checkPath, object{"path": "transit/sign/secret", "accessor": accessor}},
			"policies":                 {checkPath, object{"path": "transit/sign/secret", "policies": []string{"default", " SECRET"}}},
			"capabilities of token":    {"sys/capabilities", object{"paths": "transit/sign/secret", "token": token}},
			"capabilities of accessor": {"sys/capabilities-accessor", object{"path": "transit/sign/secret", "accessor": accessor}},
		} {
			r := n.Post(q[0].(string), asker, q[1])
			if !c.may {
				apitest.WantError(t, r, 403, "permission_denied")
				if strings.Contains(string(r.Body), "secret") || fmt.Sprint(apitest.Strings(r, "errors")) != "[permission denied]" {
					t.Errorf("%s by %s learns %s", what, c.policy, r)
				}
				if recs := fixture.Records(t, n, fixture.OfRequest(r)); len(recs) != 1 || recs[0].Outcome != "refused" || recs[0].Code != "permission_denied" {
					t.Errorf("%s by %s: records %+v", what, c.policy, recs)
				}
				continue
			}
			apitest.WantStatus(t, r, 200)
			if got := fmt.Sprint(apitest.Strings(r, "data", "capabilities")); got != "[update]" {
				t.Errorf("%s by %s: %s", what, c.policy, r)
			}
		}
		// Only a caller allowed to inspect all tokens is told that a token does not exist.
		for _, q := range []object{{"token": "sgt.nonsense"}, {"accessor": "nonsense"}, {"accessor": ""}, {"token": ""}} {
			status, want := 403, "permission_denied"
			if c.policy == "sudo" {
				status, want = 400, "token_not_found"
			}
			q["path"] = "a"
			apitest.WantError(t, n.Post(checkPath, asker, q), status, want)
		}
	}
	// To check policies by name, the caller needs read access to just those policies. A token may
	// always check its own access.
	half := n.NewToken("half")
	apitest.WantStatus(t, n.Post(checkPath, half, object{"path": "a", "policies": "secret"}), 200)
	apitest.WantError(t, n.Post(checkPath, half, object{"path": "a", "policies": "secret,root"}), 403, "permission_denied")
	apitest.WantError(t, n.Post(checkPath, half, object{"path": "a", "policies": "ghost"}), 403, "permission_denied")
	apitest.WantStatus(t, n.Post(checkPath, token, object{"path": "a", "token": token}), 200)
	apitest.WantStatus(t, n.Post(checkPath, token, object{"path": "a", "accessor": accessor}), 200)
	twice := apitest.WantStatus(t, n.Post(checkPath, half, object{"path": "transit/sign/secret", "policies": "secret,SECRET"}), 200)
	if twice.Text("data", "rule", "policy") != "secret" || len(apitest.Strings(twice, "data", "others")) != 0 {
		t.Errorf("the same policy twice: %s", twice)
	}
	r := apitest.WantStatus(t, n.Post(checkPath, n.Root(), object{"path": "sys/seal", "policies": []string{"secret", "root"}}), 200)
	if r.Text("data", "rule", "policy") != "root" {
		t.Errorf("root by name: %s", r)
	}
	n.Must("auth/token/revoke", object{"token": token})
	apitest.WantError(t, n.Post(checkPath, n.Root(), object{"path": "a", "accessor": accessor}), 400, "token_not_found")
}

// The capabilities endpoints respond in Vault's format.
func TestCapabilitiesOfOtherTokens(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Policy("web", `path "transit/sign/web" { capabilities = ["update"] }`)
	made := fixture.NewToken(t, n, n.Root(), object{"policies": "web"})
	for path, who := range map[string]object{
		"sys/capabilities":          {"token": made.Text("auth", "client_token"), "unknown": 1},
		"sys/capabilities-accessor": {"accessor": made.Text("auth", "accessor"), "unknown": 1},
	} {
		for _, method := range []string{"POST", "PUT"} {
			who["paths"] = []string{"transit/sign/web", "/transit/sign/other"}
			r := apitest.WantStatus(t, n.Do(method, path, n.Root(), who), 200)
			if got := fmt.Sprint(apitest.Strings(r, "data", "transit/sign/web"), apitest.Strings(r, "data", "/transit/sign/other"), r.At("data", "capabilities")); got != "[update] [deny] <nil>" {
				t.Errorf("%s %s: %s", method, path, r)
			}
		}
		delete(who, "paths")
		who["path"] = "transit/sign/web"
		if r := n.Post(path, n.Root(), who); fmt.Sprint(apitest.Strings(r, "data", "capabilities")) != "[update]" {
			t.Errorf("%s of one path: %s", path, r)
		}
		delete(who, "path")
		apitest.WantText(t, apitest.WantError(t, n.Post(path, n.Root(), who), 400, "bad_request"), "'paths' is missing")
		apitest.WantError(t, n.Post(path, made.Text("auth", "client_token"), who), 403, "permission_denied")
	}
	r := n.Post("sys/capabilities", n.Root(), object{"token": n.Root(), "paths": "a"})
	if fmt.Sprint(apitest.Strings(r, "data", "a")) != "[root]" {
		t.Errorf("root: %s", r)
	}
}

// Policy text can be checked without storing it. Errors include the line and column.
func TestPolicyCheckOfDraftPolicy(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	token := n.NewToken("default")
	text := `path "transit/sign/web" { capabilities = ["update"] }
path "transit/*" { capabilities = ["deny"] }`
	r := apitest.WantStatus(t, n.Post(checkPath, token, object{"path": "transit/sign/web", "capability": "update", "policy": text}), 200)
	if r.At("data", "allowed") != true || r.Text("data", "rule", "policy") != "policy" {
		t.Errorf("%s", r)
	}
	r = apitest.WantStatus(t, n.Post(checkPath, token, object{"path": "transit/keys/web", "policy": text}), 200)
	if r.At("data", "allowed") != false || !strings.Contains(r.Text("data", "reason"), "denies everything") {
		t.Errorf("%s", r)
	}
	r = apitest.WantStatus(t, n.Post(checkPath, token, object{"policy": text}), 200)
	if r.At("data", "valid") != true || apitest.Number(t, r, "data", "rules") != 2 {
		t.Errorf("%s", r)
	}
	apitest.WantError(t, n.Get("sys/policies/acl/policy", n.Root()), 404, "not_found")
	broken := "path \"a\" {\n  capabilities = [\"fly\"]\n}"
	for _, q := range []object{{"policy": broken}, {"policy": broken, "path": "a"}} {
		apitest.WantText(t, apitest.WantError(t, n.Post(checkPath, token, q), 400, "bad_policy"), `policy:2:19: unknown capability "fly"`)
	}
	apitest.WantText(t, apitest.WantError(t, n.Do(http.MethodPut, "sys/policies/acl/broken", n.Root(), object{"policy": broken}), 400, "bad_policy"), `broken:2:19: unknown capability "fly"`)
	apitest.WantText(t, apitest.WantError(t, n.Post("sys/policies/acl/broken", n.Root(), object{"policy": `{"path": {"a": {"capabilities": 1}}}`}), 400, "bad_policy"), "broken:1:33: capabilities must be a list")
}

// Invalid check requests are rejected, and tokens are redacted from responses and audit records.
func TestPolicyCheckRefusals(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	for _, c := range []struct {
		body any
		code string
		text string
	}{
		{nil, "bad_request", "'path' is missing"},
		{object{"path": ""}, "bad_request", "'path' is missing"},
		{object{"path": strings.Repeat("a", 2049)}, "bad_request", "longer than 2048 bytes"},
		{object{"path": "a", "capability": "fly"}, "bad_request", `the capability "fly"`},
		{object{"path": "a", "capability": "deny"}, "bad_request", `the capability "deny"`},
		{object{"path": "a", "capability": "root"}, "bad_request", `the capability "root"`},
		{object{"path": "a", "policies": []string{}}, "bad_request", "must name 1 to 128 policies"},
		{object{"path": "a", "policies": []string{"a b"}}, "bad_request", "policy name must be"},
		{object{"path": "a", "policies": strings.Repeat("a,", 129)}, "bad_request", "must name 1 to 128 policies"},
		{object{"path": "a", "policy": " "}, "bad_request", "'policy' is empty"},
		{object{"policy": ""}, "bad_request", "'policy' is empty"},
		{object{"policy": "", "capability": "read"}, "bad_request", "'path' is missing"},
		{object{"path": "a", "policy": "x", "policies": "x"}, "bad_request", "at most one of"},
		{object{"path": "a", "accessor": "x", "token": "x"}, "bad_request", "at most one of"},
		{object{"path": "a", "accessor": "", "policies": "default"}, "bad_request", "at most one of"},
		{object{"path": "a", "paths": "a"}, "unknown_field", "unknown field"},
		{`{"path":"a","path":"b"}`, "invalid_json", "names a field twice"},
		{object{"path": true}, "bad_request", `field "/path"`},
	} {
		r := apitest.WantError(t, n.Post(checkPath, n.Root(), c.body), 400, c.code)
		apitest.WantText(t, r, c.text)
	}
	apitest.WantError(t, n.Post(checkPath, "", object{"path": "a"}), 403, "invalid_token")
	bare := fixture.NewToken(t, n, n.Root(), object{"policies": "nothing", "no_default_policy": true}).Text("auth", "client_token")
	apitest.WantError(t, n.Post(checkPath, bare, object{"path": "a"}), 403, "permission_denied")
	apitest.WantError(t, n.Post(checkPath, bare, nil), 403, "permission_denied") // 403, not 400: the caller is refused before the missing body is noticed

	r := apitest.WantStatus(t, n.Post(checkPath, n.Root(), object{"path": "transit/sign/" + n.Root(), "token": n.Root(), "capability": "update"}), 200)
	if strings.Contains(string(r.Body), n.Root()) || r.Text("data", "path") != "transit/sign/[redacted]" {
		t.Errorf("the answer repeats a token: %s", r)
	}
	recs := fixture.Records(t, n, fixture.OfRequest(r))
	if len(recs) != 1 || recs[0].Operation != "sys/policy/check" || recs[0].Outcome != "ok" || recs[0].Fields["path"] != "transit/sign/[redacted]" ||
		recs[0].Fields["needed"] != "update" || recs[0].Fields["accessor"] == "" {
		t.Errorf("records: %+v", recs)
	}
}

// A draft replaces one policy among the checked ones, whose rules still count. Nothing is stored.
func TestPolicyCheckWithADraftInPlace(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	const (
		stored = `path "transit/keys/old" { capabilities = ["read"] }`
		draft  = `path "transit/sign/*" { capabilities = ["update"] }`
	)
	n.Policy("ci", stored)
	n.Policy("guard", `path "transit/sign/prod" { capabilities = ["deny"] }`)
	token := n.NewToken("ci", "guard", "new")
	accessor := n.Get("auth/token/lookup-self", token).Text("data", "accessor")
	for _, c := range []struct {
		token, path, draftOf string
		more                 object
		allowed              bool
		decidedBy            string
	}{
		{token, "transit/sign/web", "CI", nil, true, "ci"},
		{token, "transit/sign/web", "new", nil, true, "new"},
		{token, "transit/sign/prod", "ci", nil, false, "guard"},
		{token, "transit/keys/old", "ci", nil, false, ""},
		{n.Root(), "transit/sign/prod", "ci", object{"accessor": accessor}, false, "guard"},
		{n.Root(), "transit/sign/prod", "ci", object{"policies": "ci"}, true, "ci"},
	} {
		body := object{"path": c.path, "policy": draft, "draft_of": c.draftOf}
		for name, value := range c.more {
			body[name] = value
		}
		r := apitest.WantStatus(t, n.Post(checkPath, c.token, body), 200)
		if r.At("data", "allowed") != c.allowed || r.Text("data", "rule", "policy") != c.decidedBy {
			t.Errorf("%v: %s", body, r)
		}
	}
	if r := n.Get("sys/policies/acl/ci", n.Root()); r.Text("data", "policy") != stored {
		t.Errorf("the draft was stored: %s", r)
	}
	apitest.WantStatus(t, n.Get("transit/keys/old", token), 404) // not 403: the token still has ci

	for want, body := range map[string]object{
		"one of the checked policies": {"path": "a", "policy": draft, "draft_of": "other"},
		"other than root":             {"path": "a", "policy": draft, "draft_of": "Root"},
		"needs the draft's text":      {"path": "a", "draft_of": "ci"},
		"'path' is missing":           {"policy": draft, "draft_of": "ci"},
		"ci:1:":                       {"path": "a", "policy": "path {", "draft_of": "ci"},
		"longer than 8192 bytes":      {"path": "a", "policy": draft + strings.Repeat(" ", 8192), "draft_of": "ci"},
		"at most one of":              {"path": "a", "policy": draft, "draft_of": "ci", "policies": "ci", "accessor": accessor},
		"permission denied":           {"path": "a", "policy": draft, "draft_of": "ci", "policies": "ci,guard"},
	} {
		if r := n.Post(checkPath, token, body); r.Status < 400 || !strings.Contains(r.Errors(), want) {
			t.Errorf("want %q: %s", want, r)
		}
	}
}
