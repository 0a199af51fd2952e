//go:build slow

package issuers_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

func TestJWKSAndDiscoveryDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	made := fixture.NewIssuer(t, n, "acme", object{"issuer": "https://signet.example/issuers/acme", "jwks_max_age": "2m"})
	kid := fmt.Sprint(fixture.IssuerVersion(made, 0)["kid"])
	types := []string{"application/jwk-set+json", "application/json", "application/json"}
	for i, path := range fixture.DocumentPaths("acme") {
		for _, method := range []string{"GET", "HEAD"} {
			r := apitest.WantStatus(t, n.Do(method, path, "", nil), 200)
			for name, want := range map[string]string{
				"Content-Type": types[i], "Cache-Control": "public, max-age=120", "Access-Control-Allow-Origin": "*", "X-Content-Type-Options": "nosniff",
			} {
				if got := r.Header.Get(name); got != want {
					t.Errorf("%s %s: %s is %q", method, path, name, got)
				}
			}
			if tag := r.Header.Get("ETag"); len(tag) < 40 || tag[0] != '"' {
				t.Errorf("%s: entity tag %s", path, tag)
			}
			if (method == "HEAD") != (len(r.Body) == 0) || r.Header.Get("Content-Length") == "" {
				t.Errorf("%s %s: %d bytes, of %s", method, path, len(r.Body), r.Header.Get("Content-Length"))
			}
		}
		// These paths are public, so even an invalid token is ignored.
		apitest.WantStatus(t, n.Get(path, "sgt.nonsense"), 200)
		apitest.WantError(t, n.Do("POST", path, n.Root(), object{}), 405, "method_not_allowed")
		apitest.WantError(t, n.Do("DELETE", path, n.Root(), nil), 405, "method_not_allowed")
	}
	var set struct{ Keys []map[string]string }
	if err := json.Unmarshal(n.Get(fixture.DocumentPaths("acme")[0], "").Body, &set); err != nil || len(set.Keys) != 1 {
		t.Fatalf("%v %v", set, err)
	}
	if k := set.Keys[0]; k["kid"] != kid || k["alg"] != "ES256" || k["use"] != "sig" || k["kty"] != "EC" || k["crv"] != "P-256" || len(k["x"]) != 43 || len(k["y"]) != 43 || len(k) != 7 {
		t.Errorf("%v", k)
	}
	const (
		introspection = `"introspection_endpoint":"https://signet.example/issuers/acme/introspect","introspection_endpoint_auth_methods_supported":["client_secret_basic","client_secret_post","Bearer"]`
		common        = introspection + `,"issuer":"https://signet.example/issuers/acme","jwks_uri":"https://signet.example/issuers/acme/jwks.json","response_types_supported":["none"],` +
			`"revocation_endpoint":"https://signet.example/issuers/acme/revoke","revocation_endpoint_auth_methods_supported":["client_secret_basic","client_secret_post"]`
	)
	for i, want := range []string{`{"id_token_signing_alg_values_supported":["ES256"],` + common + `,"subject_types_supported":["public"]}`, `{` + common + `}`} {
		if got := string(n.Get(fixture.DocumentPaths("acme")[i+1], "").Body); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
	n.Must("jwt/issuers/acme", object{"jwks_uri": "https://cdn.example/keys"})
	if got := n.Get(fixture.DocumentPaths("acme")[1], ""); got.Text("jwks_uri") != "https://cdn.example/keys" {
		t.Errorf("%s", got)
	}
	for _, path := range slices.Concat(fixture.DocumentPaths("none"), []string{"/issuers/acme", "/issuers", "/issuers/acme/jwks", "/.well-known/openid-configuration", "/issuers/acme/.well-known/other"}) {
		if r := n.Get(path, ""); r.Status != 404 || r.Header.Get("Cache-Control") != "no-store" {
			t.Errorf("%s: %s, cache %q", path, r, r.Header.Get("Cache-Control"))
		}
	}
	for _, path := range []string{"/issuers/%61cme/jwks.json", "/issuers/acme/../acme/jwks.json", "/issuers/-a/jwks.json"} {
		apitest.WantError(t, n.Get(path, ""), 400, "bad_path")
	}
	if recs := fixture.Records(t, n, func(r audit.Parsed) bool {
		return strings.Contains(r.Path, "jwks.json") && r.Outcome == audit.OutcomeOK
	}); len(recs) != 0 {
		t.Errorf("%d records of what everybody may read", len(recs))
	}
}

// An OAuth client finds the introspection and revocation endpoints in the issuer's metadata and
// calls them with AppRole credentials. The endpoints are below the issuer's URL, wherever that
// points.
func TestOAuthClientsFindTheEndpoints(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	base := "http://" + n.Address()
	n.Must("jwt/issuers/acme", object{"issuer": base + "/issuers/acme/"})
	n.Must("jwt/issuers/acme/profiles/access", object{})
	n.Policy("client", `path "jwt/+/acme" { capabilities = ["update"] }`)
	m := fixture.NewMachine(t, n, "web", object{"token_policies": "client"})
	token := fixture.IssueJWT(n, "user:1")
	ask := func(endpoint string) apitest.Reply {
		t.Helper()
		at, here := strings.CutPrefix(n.Get(fixture.DocumentPaths("acme")[2], "").Text(endpoint), base)
		if !here {
			t.Fatalf("%s is %q", endpoint, at)
		}
		form := url.Values{"token": {token}, "token_type_hint": {"access_token"}, "client_id": {m.RoleID}}
		return apitest.WantStatus(t, fixture.PostForm(n, at, "", form, append(fixture.BasicAuth(m.RoleID, m.SecretID), "Accept", "application/json")...), 200)
	}
	if r := ask("introspection_endpoint"); r.At("active") != true {
		t.Error(r)
	}
	ask("revocation_endpoint")
	if r := ask("introspection_endpoint"); r.At("active") != false {
		t.Error(r)
	}
	for name, at := range map[string]string{
		"elsewhere": "https://acme.example", "other": "https://signet.example/issuers/acme", "below": "https://proxy.example/signet/issuers/below",
	} {
		n.Must("jwt/issuers/"+name, object{"issuer": at})
		for _, path := range fixture.DocumentPaths(name)[1:] {
			if r := n.Get(path, ""); r.Text("introspection_endpoint") != at+"/introspect" || r.Text("revocation_endpoint") != at+"/revoke" || r.At("token_endpoint") != nil {
				t.Errorf("%s: %s", at, r)
			}
		}
	}
}

// Only an issuer's JWKS, discovery metadata, token endpoint and revocation endpoint allow
// cross-origin requests.
func TestCORSOnlyOnDocumentsAndClientEndpoints(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuer(t, n, "acme", nil)
	preflight := []string{"Origin", "https://app.example", "Access-Control-Request-Method", "GET", "Access-Control-Request-Headers", "if-none-match"}
	for _, path := range fixture.DocumentPaths("acme") {
		r := apitest.WantStatus(t, n.Do("OPTIONS", path, "", nil, preflight...), 204)
		if r.Header.Get("Access-Control-Allow-Origin") != "*" || r.Header.Get("Access-Control-Allow-Methods") != "GET, HEAD" || r.Header.Get("Access-Control-Allow-Headers") != "If-None-Match" {
			t.Errorf("%s: %v", path, r.Header)
		}
		if r.Header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s: credentials are asked for", path)
		}
	}
	for _, route := range fixture.Routes() {
		path := route.Fill("{name}", "web", "{kind}", "signing-key")
		for _, method := range []string{"OPTIONS", route.Methods[0]} {
			if path == "sys/seal" {
				continue
			}
			r := n.Do(method, path, "", nil, preflight...)
			if path == "/issuers/acme/token" || path == "/issuers/acme/revoke" || path == "/issuers/acme/userinfo" {
				if r.Header.Get("Access-Control-Allow-Origin") != "*" || r.Header.Get("Access-Control-Allow-Credentials") != "" {
					t.Errorf("%s %s: %v", method, path, r.Header)
				}
				continue
			}
			for name := range r.Header {
				if strings.HasPrefix(name, "Access-Control-") {
					t.Errorf("%s %s: %s", method, path, name)
				}
			}
		}
	}
}

func TestIssuerDocumentsHonorETag(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuer(t, n, "acme", nil)
	for _, path := range fixture.DocumentPaths("acme") {
		tag := n.Get(path, "").Header.Get("ETag")
		for value, want := range map[string]int{
			tag: 304, "W/" + tag: 304, "*": 304, `"other", ` + tag: 304, `"other",W/"x" ,` + tag + `, "y"`: 304, `"a,b", ` + tag: 304, " " + tag + " ": 304,
			`"other"`: 200, "": 200, strings.Trim(tag, `"`): 200, tag[:len(tag)-1]: 200, `"x` + tag: 200, "w/" + tag: 200, `"x" ` + tag: 200, "**": 200,
		} {
			r := n.Do("GET", path, "", nil, "If-None-Match", value)
			if r.Status != want || (want == 304) != (len(r.Body) == 0) || r.Header.Get("ETag") != tag || r.Header.Get("Cache-Control") == "no-store" || r.Header.Get("Access-Control-Allow-Origin") != "*" {
				t.Errorf("%s with %q: %s %v", path, value, r, r.Header)
			}
		}
		apitest.WantStatus(t, n.Do("HEAD", path, "", nil, "If-None-Match", tag), 304)
		apitest.WantStatus(t, n.Do("GET", path, "", nil, "If-None-Match", `"x"`, "If-None-Match", tag), 304)
	}
	// Changing the max age or a profile does not change the key set's ETag.
	tag := n.Get(fixture.DocumentPaths("acme")[0], "").Header.Get("ETag")
	n.Must("jwt/issuers/acme", object{"jwks_max_age": 60})
	n.Must("jwt/issuers/acme/profiles/p", object{})
	if r := n.Get(fixture.DocumentPaths("acme")[0], ""); r.Header.Get("ETag") != tag || r.Header.Get("Cache-Control") != "public, max-age=60" {
		t.Errorf("%v", r.Header)
	}
}

// An HMAC issuer publishes an empty key set.
func TestSymmetricIssuersPublishNothing(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"), apitest.RecordKeys())
	for _, alg := range []string{"HS256", "HS384", "HS512"} {
		name := strings.ToLower(alg)
		fixture.NewIssuer(t, n, name, object{"alg": alg})
		if r := n.Get(fixture.DocumentPaths(name)[0], ""); string(r.Body) != `{"keys":[]}` {
			t.Errorf("%s", r)
		}
	}
}

func TestASealedNodeServesNoDocuments(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"))
	fixture.NewIssuer(t, n, "acme", nil)
	apitest.WantStatus(t, n.Post("sys/seal", n.Root(), nil), 204)
	for _, name := range []string{"acme", "none"} { // a sealed node does not reveal which issuers exist
		for _, path := range fixture.DocumentPaths(name) {
			r := apitest.WantError(t, n.Get(path, ""), http.StatusServiceUnavailable, "sealed")
			if r.Header.Get("Retry-After") == "" || r.Header.Get("Cache-Control") != "no-store" {
				t.Errorf("%v", r.Header)
			}
		}
	}
	n.Unseal()
	apitest.WantStatus(t, n.Get(fixture.DocumentPaths("acme")[0], ""), 200)
}
