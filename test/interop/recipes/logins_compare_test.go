//go:build slow

package recipes

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/daemon"
)

// A step is one request to both servers. A login is sent without a token.
type step struct {
	name, request string // the request is a method and a path
	body          object
	certificate   string
}

func loginSteps(t *testing.T, id *identities) []step {
	ca, now := id.read(t, "ca.pem"), time.Now().Unix()
	with := func(base, changes object) object {
		out := maps.Clone(base)
		maps.Copy(out, changes)
		maps.DeleteFunc(out, func(_ string, value any) bool { return value == nil })
		return out
	}
	release := object{
		"role_type": "jwt", "user_claim": "repository", "bound_audiences": []string{"signet"}, "bound_claims": object{"repository": "acme/shop"},
		"claim_mappings": object{"ref": "ref", "run_id": "run", "/runner/os": "os"}, "token_policies": "release", "token_ttl": "10m",
	}
	jwtRole := func(name string, changes object) step {
		return step{name: "jwt role " + name, request: "PUT auth/ci/role/" + name, body: with(release, changes)}
	}
	job := func(name, role string, changes object) step {
		return step{name: "jwt login " + name, request: "PUT auth/ci/login", body: object{"role": role, "jwt": id.job(t, changes)}}
	}
	web := object{"bound_service_account_names": "web", "bound_service_account_namespaces": "sh*", "audience": "signet", "policies": "web", "ttl": "1h"}
	pod := func(name, role, token string) step {
		return step{name: "kubernetes login " + name, request: "PUT auth/pods/login", body: object{"role": role, "jwt": token}}
	}
	cert := func(name, role, certificate string) step {
		return step{"cert login " + name, "PUT auth/hosts/login", object{"name": role}, certificate}
	}
	valid := id.job(t, nil)
	return []step{
		{name: "jwt enable", request: "POST sys/auth/ci", body: object{"type": "jwt"}},
		{name: "jwt config unset", request: "GET auth/ci/config"},
		{name: "jwt config without keys", request: "PUT auth/ci/config", body: object{"bound_issuer": "a"}},
		{name: "jwt config without issuer", request: "PUT auth/ci/config", body: object{"jwks_url": id.issuer.URL + "/keys", "jwks_ca_pem": ca}},
		{name: "jwt config", request: "PUT auth/ci/config", body: object{"oidc_discovery_url": id.issuer.URL, "oidc_discovery_ca_pem": ca}},
		{name: "jwt config read", request: "GET auth/ci/config"},
		jwtRole("release", nil),
		jwtRole("batch", object{"token_type": "batch"}),
		jwtRole("glob", object{"bound_claims_type": "glob", "bound_claims": object{"sub": "repo:acme/*", "groups": []string{"ops", "rel*"}}}),
		jwtRole("subject", object{"bound_claims": nil, "bound_subject": "repo:acme/shop:ref:refs/heads/main"}),
		jwtRole("boolean", object{"bound_claims": object{"protected": "true"}}),
		jwtRole("elsewhere", object{"token_bound_cidrs": "192.0.2.0/24"}),
		jwtRole("without-audience", object{"bound_audiences": nil}),
		jwtRole("only-audience", object{"bound_claims": nil}),
		jwtRole("without-user", object{"user_claim": nil}),
		jwtRole("maps-role", object{"claim_mappings": object{"ref": "role"}}),
		{name: "jwt role read", request: "GET auth/ci/role/release"},
		{name: "jwt role read missing", request: "GET auth/ci/role/missing"},
		job("valid", "release", nil),
		job("upper case", "RELEASE", nil),
		job("batch", "batch", nil),
		job("glob", "glob", nil),
		job("subject", "subject", nil),
		job("audience in a list", "release", object{"aud": []string{"other", "signet"}}),
		job("within the skew", "release", object{"iat": now - 3600, "nbf": now - 3600, "exp": now - 5}),
		job("without exp", "release", object{"exp": nil}),
		job("without role", "", nil),
		job("unknown role", "missing", nil),
		job("other audience", "release", object{"aud": "other"}),
		job("no audience", "release", object{"aud": nil}),
		job("other issuer", "release", object{"iss": "https://other.example"}),
		job("other subject", "subject", object{"sub": "repo:acme/fork"}),
		job("other claim", "release", object{"repository": "acme/fork"}),
		job("missing claim", "glob", object{"groups": nil}),
		job("boolean for a string", "boolean", nil),
		job("expired", "release", object{"iat": now - 7200, "nbf": now - 7200, "exp": now - 3600}),
		job("too early", "release", object{"nbf": now + 1800}),
		job("other address", "elsewhere", nil),
		{name: "jwt login line break", request: "PUT auth/ci/login", body: object{"role": "release", "jwt": valid + "\n"}},
		{name: "jwt login bad signature", request: "PUT auth/ci/login", body: object{"role": "release", "jwt": valid[:len(valid)-8] + "AAAAAAAA"}},
		{name: "jwt login without token", request: "PUT auth/ci/login", body: object{"role": "release"}},
		{name: "jwt role delete", request: "DELETE auth/ci/role/release"},

		{name: "kubernetes enable", request: "POST sys/auth/pods", body: object{"type": "kubernetes"}},
		{name: "kubernetes config without host", request: "PUT auth/pods/config", body: object{"kubernetes_ca_cert": ca}},
		{name: "kubernetes config", request: "PUT auth/pods/config", body: object{
			"kubernetes_host": id.cluster.URL, "kubernetes_ca_cert": id.cluster.CA, "token_reviewer_jwt": id.read(t, "reviewer.jwt"), "disable_local_ca_jwt": true,
		}},
		{name: "kubernetes config read", request: "GET auth/pods/config"},
		{name: "kubernetes role", request: "PUT auth/pods/role/web", body: web},
		{name: "kubernetes role elsewhere", request: "PUT auth/pods/role/elsewhere", body: with(web, object{"bound_service_account_namespaces": "bank"})},
		{name: "kubernetes role list", request: "LIST auth/pods/role"},
		{name: "kubernetes role without audience", request: "PUT auth/pods/role/any", body: with(web, object{"audience": nil})},
		{name: "kubernetes role without names", request: "PUT auth/pods/role/none", body: with(web, object{"bound_service_account_names": nil})},
		{name: "kubernetes role read", request: "GET auth/pods/role/web"},
		pod("valid", "web", id.read(t, "pod.jwt")),
		pod("unknown role", "missing", id.read(t, "pod.jwt")),
		pod("without role", "", id.read(t, "pod.jwt")),
		pod("without token", "web", ""),
		pod("other account", "web", id.cluster.Token(t, "shop", "other", "signet")),
		pod("other namespace", "elsewhere", id.read(t, "pod.jwt")),
		pod("other audience", "web", id.cluster.Token(t, "shop", "web", "other")),
		pod("bad signature", "web", id.read(t, "pod.jwt")[:len(id.read(t, "pod.jwt"))-8]+"AAAAAAAA"),

		{name: "cert enable", request: "POST sys/auth/hosts", body: object{"type": "cert"}},
		{name: "cert config read", request: "GET auth/hosts/config"},
		{name: "cert role", request: "PUT auth/hosts/certs/web", body: object{"certificate": ca, "allowed_common_names": "*.shop.example", "token_policies": "web", "token_ttl": "1h"}},
		{name: "cert role spiffe", request: "PUT auth/hosts/certs/spiffe", body: object{"certificate": ca, "allowed_uri_sans": "spiffe://shop.example/*", "token_ttl": "1h"}},
		{name: "cert role list", request: "LIST auth/hosts/certs"},
		{name: "cert role without certificate", request: "PUT auth/hosts/certs/none", body: object{"token_policies": "web"}},
		{name: "cert role read", request: "GET auth/hosts/certs/web"},
		cert("valid", "web", "web"),
		cert("without name", "", "web"),
		cert("spiffe", "spiffe", "spiffe"),
		cert("other name", "web", "other"),
		cert("unknown role", "missing", "web"),
		cert("without certificate", "web", ""),
		{name: "cert role pinned", request: "PUT auth/hosts/certs/pinned", body: object{"certificate": id.read(t, "other.pem"), "token_ttl": "1h"}},
		cert("pinned", "pinned", "other"),
		cert("sibling of the pinned", "pinned", "web"),
		{name: "cert role ocsp", request: "PUT auth/hosts/certs/ocsp", body: object{"certificate": ca, "ocsp_enabled": true}},
	}
}

// loginDifferences maps "STEP: FIELD", as a pattern of path.Match, to the words of
// docs/upgrade/vault-compatibility.md that give the reason.
func loginDifferences() map[string]string {
	return map[string]string{
		"*: auth.entity_id":                              "entities, aliases and groups",
		"*: auth.metadata.role_name":                     "also has `role_name`",
		"* role read: data.application":                  "[applications]",
		"* role read: data.policies":                     "under their older names",
		"* role read: data.ttl":                          "under their older names",
		"jwt config without issuer: *":                   "the issuer is always bound",
		"jwt login other issuer: *":                      "the issuer is always bound",
		"jwt role without-audience: *":                   "needs an audience",
		"jwt role only-audience: *":                      "and a bound subject or claim",
		"jwt login bad signature: error":                 "one text for a bad signature",
		"kubernetes role without audience: *":            "needs an audience",
		"kubernetes login valid: auth.metadata.pod_name": "`pod_name`",
		"cert config read: data.*_size":                  "Vault's settings for aliases and caches",
		"cert config read: data.enable_*":                "Vault's settings for aliases and caches",
		"cert role ocsp: *":                              "`ocsp_enabled` is refused",
		"cert login spiffe: *":                           "without a common name",
	}
}

// compareLogins sends the same requests to Signet and to Vault.
func compareLogins(t *testing.T, id *identities) {
	root, err := daemon.ModuleRoot()
	must(t, err)
	page, err := os.ReadFile(filepath.Join(root, "docs", "upgrade", "vault-compatibility.md"))
	must(t, err)
	signet, vault, unused := id.start(t, "signet"), id.start(t, "vault"), loginDifferences()
	for _, st := range loginSteps(t, id) {
		ours, theirs := id.answer(signet, st), id.answer(vault, st)
		both := maps.Clone(ours)
		maps.Copy(both, theirs)
		for _, field := range slices.Sorted(maps.Keys(both)) {
			// Advice may follow Vault's text.
			explained := ours[field] == theirs[field] || field == "error" && theirs[field] != "" && strings.HasPrefix(ours[field], theirs[field])
			for pattern := range loginDifferences() {
				if match, _ := path.Match(pattern, st.name+": "+field); match && ours[field] != theirs[field] {
					explained = true
					delete(unused, pattern)
				}
			}
			if !explained {
				t.Errorf("%s: %s is %s, and in Vault %s", st.name, field, ours[field], theirs[field])
			}
		}
	}
	for pattern, reason := range loginDifferences() {
		if _, idle := unused[pattern]; idle || !strings.Contains(string(page), reason) {
			t.Errorf("%q: no answer differs so, or the page does not say %q", pattern, reason)
		}
	}
}

// answer returns the status, the first error and each field of data and auth, except secrets.
func (id *identities) answer(s server, st step) map[string]string {
	method, target, _ := strings.Cut(st.request, " ")
	if strings.HasSuffix(target, "/login") {
		s = s.as("")
		id.present(s, st.certificate)
	}
	var in any
	if st.body != nil {
		in = st.body
	}
	status, body, err := s.Do(s.t.Context(), method, target, in)
	must(s.t, err)
	var response struct {
		Errors     []string
		Data, Auth object
	}
	if len(body) != 0 {
		must(s.t, json.Unmarshal(body, &response))
	}
	out := map[string]string{"status": fmt.Sprint(status)}
	if len(response.Errors) != 0 {
		out["error"] = response.Errors[0]
	}
	delete(response.Auth, "client_token")
	delete(response.Auth, "accessor")
	flatten(out, "data", response.Data)
	flatten(out, "auth", response.Auth)
	return out
}

// flatten adds the members of an object to out, as JSON. An empty list or object counts as null.
func flatten(out map[string]string, name string, value any) {
	if members, ok := value.(object); ok {
		for member, value := range members {
			flatten(out, name+"."+strings.ReplaceAll(member, "/", "~1"), value)
		}
	} else if text, _ := json.Marshal(value); value != nil && string(text) != "[]" {
		out[name] = string(text)
	}
}
