package api

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
)

// accessRequest is a real request that performs one of the operations of a lookup.
type accessRequest struct{ operation, method, path string }

// accessRequests returns a request for each route that names a key or an issuer. A new route counts as
// "manage", so the lookup must cover it unless it is listed here.
func accessRequests(object wire.AccessRequest) (all []accessRequest) {
	unchecked := regexp.MustCompile(`^transit/(keys/(create|import)$|approvals/|approval-rule/(read|recover))|` +
		`^jwt/(foreign/|clients/(list|read)|versions/read|grants|profiles/list|rotation/read)`)
	operations := map[string]string{
		"export": "read", "read-openpgp": "read", "replace": "grant",
		"authorize": "verify", "introspect": "verify", "status": "verify", "revocation": "revoke",
	}
	for _, name := range strings.Fields("sign verify encrypt decrypt rewrap datakey hmac csr read grant revoke") {
		operations[name] = name
	}
	fill := strings.NewReplacer("{mount}", object.Mount, "{name}", object.Key, "{issuer}", object.Issuer,
		"{profile}", "access", "{version}", "latest")
	prefix, variable := "{mount}/", "{name}"
	if object.Issuer != "" {
		prefix, variable = "jwt/", "{issuer}"
	}
	for _, r := range routeTable("/v1/" + prefix) {
		neverWorks := strings.Contains(r.Path, "/backup/") || r.Operation == "transit/export" && object.Key == "box" ||
			r.Operation == "jwt/versions/write" && object.Issuer == "acme" // it is not an outbound issuer
		if !strings.Contains(r.Path, variable) && r.Path != "{mount}/restore" || unchecked.MatchString(r.Operation) || neverWorks {
			continue
		}
		operation, known := operations[r.Operation[strings.LastIndexByte(r.Operation, '/')+1:]]
		if !known {
			operation = "manage"
		}
		// Policies never name the second hash, which also serves as a client's name, so it stands for all others.
		for _, v := range [][2]string{{"sha2-512", "public-key"}, {"sha3-256", "certificate-chain"}} {
			path := strings.NewReplacer("{hash}", v[0], "{client}", v[0], "{kind}", v[1]).Replace(fill.Replace(r.Path))
			all = append(all, accessRequest{operation, strings.Fields(r.Methods)[0], path})
		}
	}
	return slices.Compact(all)
}

// accessWorld is a server with two keys and an issuer.
type accessWorld struct {
	t *testing.T
	s *Server
}

func newAccessWorld(t *testing.T) (accessWorld, []wire.AccessRequest) {
	w := accessWorld{t, newServer(t)}
	w.write("sys/mounts/team/eu", `{"type":"transit"}`)
	w.write("transit/keys/web", `{"type":"ed25519"}`)
	w.write("team/eu/keys/box", `{}`)
	w.write("jwt/issuers/acme", `{"issuer":"https://acme.example/issuers/acme"}`)
	w.write("jwt/issuers/acme/profiles/access", accessProfile)
	return w, []wire.AccessRequest{{Mount: "transit", Key: "web"}, {Mount: "team/eu", Key: "box"}, {Issuer: "acme", Profile: "access"}}
}

const accessProfile = `{"typ":"at+jwt","audience":["api://orders"]}`

func (w accessWorld) write(path, body string) []byte {
	w.t.Helper()
	r := do(w.s, "POST", "/v1/"+path, rootToken, body)
	if r.Code >= 300 {
		w.t.Fatalf("%s: %d %s", path, r.Code, r.Body)
	}
	return r.Body.Bytes()
}

func (w accessWorld) whoCan(object wire.AccessRequest) wire.AccessData {
	w.t.Helper()
	var response struct {
		Data wire.AccessData `json:"data"`
	}
	if err := json.Unmarshal(w.write("sys/policies/access", string(mustMarshal(w.t, object))), &response); err != nil {
		w.t.Fatal(err)
	}
	return response.Data
}

// try returns those of the operations for which the server doesn't deny all requests of the token.
func (w accessWorld) try(requests []accessRequest, operations []string, token string) []string {
	return slices.DeleteFunc(slices.Clone(operations), func(operation string) bool {
		return !slices.ContainsFunc(requests, func(r accessRequest) bool {
			return r.operation == operation && w.allows(r, token)
		})
	})
}

func (w accessWorld) allows(r accessRequest, token string) bool {
	code := do(w.s, r.method, "/v1/"+r.path, token, "").Code
	if code < 300 && r.method == "DELETE" && strings.HasSuffix(r.path, "/access") {
		w.write(r.path, accessProfile)
	}
	return code != 403
}

func operationsOf(entries []wire.AccessEntry, name string) []string {
	if i := slices.IndexFunc(entries, func(e wire.AccessEntry) bool { return e.Name == name }); i >= 0 {
		return entries[i].Operations
	}
	return nil
}

func TestWhoCanCoversEveryRoute(t *testing.T) {
	t.Parallel()
	w, objects := newAccessWorld(t)
	token := createdToken(t, w.s, `{"policies":["p"]}`)
	for _, object := range objects {
		requests := accessRequests(object)
		for _, r := range requests {
			samePath := slices.DeleteFunc(slices.Clone(requests), func(o accessRequest) bool { return o.path != r.path })
			for _, capability := range []string{"all", "update", "read"} {
				writeRules(t, w.s, r.path, capability)
				found := w.whoCan(object)
				if got, want := operationsOf(found.Policies, "p"), w.try(samePath, found.Operations, token); !slices.Equal(got, want) {
					t.Errorf("%s on %s: the lookup says %v, and requests say %v", capability, r.path, got, want)
				}
			}
		}
	}
}

func TestWhoCanListsWritesBelowAnIssuer(t *testing.T) {
	t.Parallel()
	w, _ := newAccessWorld(t)
	w.write("jwt/issuers/partner", `{"outbound":true}`)
	token := createdToken(t, w.s, `{"policies":["p"]}`)
	for _, c := range []struct {
		rule, capability, path string
		want                   bool
	}{
		{"acme/profiles/*", "create", "acme/profiles/new", true},
		{"acme/profiles/new", "update", "acme/profiles/new", true},
		{"+/profiles/ci-*", "create", "acme/profiles/ci-1", true},
		{"acme/profiles/access", "create", "acme/profiles/access", false},
		{"acme/clients/*", "update", "acme/clients/new", true},
		{"acme/clients/*", "create", "acme/clients/new", false},
		{"other/clients/*", "update", "acme/clients/new", false},
		{"partner/versions/*", "update", "partner/versions/1", true},
		{"partner/versions/1", "update", "partner/versions/1", true},
	} {
		writeRules(t, w.s, "jwt/issuers/"+c.rule, c.capability)
		issuer, _, _ := strings.Cut(c.path, "/")
		listed := slices.Contains(operationsOf(w.whoCan(wire.AccessRequest{Issuer: issuer}).Policies, "p"), "manage")
		allowed := w.allows(accessRequest{method: "POST", path: "jwt/issuers/" + c.path}, token)
		if listed != c.want || allowed != c.want {
			t.Errorf("%+v: the lookup says %t, and the request says %t", c, listed, allowed)
		}
	}
}

// Rules with the same path add up, so two policies can allow a request that neither allows on its own.
func TestWhoCanAddsUpCapabilities(t *testing.T) {
	t.Parallel()
	w, objects := newAccessWorld(t)
	r := accessRequest{method: "POST", path: "transit/keys/web/approval-rule"}
	for _, capability := range []string{"update", "sudo"} {
		text := fmt.Sprintf("path %q { capabilities = [%q] }", r.path, capability)
		w.write("sys/policies/acl/"+capability, fmt.Sprintf(`{"policy":%q}`, text))
	}
	w.write("auth/token/roles/both", `{"allowed_policies":"update,sudo"}`)
	token := authFrom(t, w.s, rootToken, "auth/token/create/both", `{}`).ClientToken.Reveal()
	if !w.allows(r, token) {
		t.Fatal("the request is denied")
	}
	found := w.whoCan(objects[0])
	if len(found.Policies) != 0 || operationsOf(found.Roles, "both") == nil || found.Tokens.ByOperation["manage"] != 2 {
		t.Errorf("want only the role, its token, and the root token: %+v", found)
	}
}

// randomRules returns overlapping rules for the paths of the requests.
func randomRules(d *rand.Rand, requests []accessRequest) (text string) {
	capabilities := []string{`"deny"`, `"deny"`, `"update"`, `"update"`, `"read"`, `"create","sudo"`, `"read","update","delete","sudo"`}
	for range 1 + d.IntN(5) {
		path := strings.Replace(requests[d.IntN(1+d.IntN(len(requests)))].path, "sha3-256", "+", 1)
		parts := strings.Split(strings.Replace(path, "latest", "+", 1), "/")
		switch at := 1 + d.IntN(len(parts)-1); d.IntN(3) {
		case 0:
			parts[at] = "+"
		case 1:
			parts = append(parts[:at], "*")
		}
		text += fmt.Sprintf("path %q { capabilities = [%s] }\n", strings.Join(parts, "/"), capabilities[d.IntN(len(capabilities))])
	}
	return text
}

// With random policies, the lookup agrees with real requests. SIGNET_TEST_ACCESS_SEED selects another seed.
func TestWhoCanAgreesWithRequests(t *testing.T) {
	t.Parallel()
	seed, _ := strconv.ParseUint(os.Getenv("SIGNET_TEST_ACCESS_SEED"), 10, 64)
	d := rand.New(rand.NewPCG(seed, 1))
	w, objects := newAccessWorld(t)
	w.write("identity/applications/shop", `{"policies":"a"}`)
	w.write("auth/token/roles/choice", `{"allowed_policies":"a,b","token_no_default_policy":true}`)
	tokens := map[string]string{}
	for _, policies := range []string{"a", "b", "a,b"} {
		body := `{"policies":["` + strings.Replace(policies, ",", `","`, 1) + `"]}`
		tokens[policies] = authFrom(t, w.s, rootToken, "auth/token/create/choice", body).ClientToken.Reveal()
	}
	for name, settings := range map[string]string{"one": `"token_policies":"B"`, "two": `"token_policies":"c,missing","token_no_default_policy":true`} {
		w.write("auth/approle/role/"+name, `{"application":"shop",`+settings+`}`)
		body := fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`, ask(t, w.s, "GET", "auth/approle/role/"+name+"/role-id", "", 200)["role_id"],
			ask(t, w.s, "POST", "auth/approle/role/"+name+"/secret-id", "", 200)["secret_id"])
		tokens[name] = authFrom(t, w.s, "", "auth/approle/login", body).ClientToken.Reveal()
	}
	for round := range 45 {
		object, policies := objects[round%len(objects)], map[string]string{}
		requests := accessRequests(object)
		for _, name := range []string{"a", "b", "c", "default"} {
			policies[name] = randomRules(d, requests)
			w.write("sys/policies/acl/"+name, fmt.Sprintf(`{"policy":%q}`, policies[name]))
		}
		found, allowed := w.whoCan(object), map[string][]string{}
		for _, name := range slices.Sorted(maps.Keys(tokens)) {
			allowed[name] = w.try(requests, found.Operations, tokens[name])
		}
		expect := func(entries []wire.AccessEntry, name string, tokens ...string) {
			want := slices.DeleteFunc(slices.Clone(found.Operations), func(operation string) bool {
				return !slices.ContainsFunc(tokens, func(token string) bool { return slices.Contains(allowed[token], operation) })
			})
			if got := operationsOf(entries, name); !slices.Equal(got, want) {
				t.Fatalf("%s on %+v: the lookup says %v, and requests say %v\n%v", name, object, got, want, policies)
			}
		}
		expect(found.Policies, "a", "a")
		expect(found.Policies, "b", "b")
		expect(found.Roles, "one", "one")
		expect(found.Roles, "two", "two")
		expect(found.Roles, "choice", "a", "b", "a,b")
		expect(found.Applications, "shop", "one", "two")
		allowed["root"] = found.Operations
		total, counts := 0, map[string]int{}
		for _, operations := range allowed {
			total += min(1, len(operations))
			for _, operation := range operations {
				counts[operation]++
			}
		}
		if found.Tokens.Total != total || !maps.Equal(found.Tokens.ByOperation, counts) || found.Incomplete {
			t.Fatalf("%+v, want %d tokens: %v\n%v", found, total, counts, policies)
		}
	}
}

func TestWhoCanListsExternalRolesAndClients(t *testing.T) {
	t.Parallel()
	w, _ := newAccessWorld(t)
	w.write("jwt/issuers/acme/profiles/other", accessProfile)
	w.write("sys/auth/github", `{"type":"jwt"}`)
	w.write("auth/github/role/ci", `{"role_type":"jwt","user_claim":"sub","bound_subject":"x","bound_audiences":"y","token_policies":"p,q"}`)
	w.write("auth/token/roles/any", `{"allowed_policies_glob":"*"}`)
	w.write("auth/token/roles/most", `{"allowed_policies_glob":"*","disallowed_policies":"p"}`)
	w.write("identity/applications/spa", `{"policies":"p"}`)
	w.write("jwt/issuers/acme/clients/spa", `{"profiles":["access"],"grant_types":["authorization_code"],`+
		`"token_endpoint_auth_method":"none","dpop_bound_access_tokens":true,"redirect_uris":["https://spa.example/back"]}`)
	w.write("identity/applications/job", `{"policies":"p"}`)
	w.write("auth/approle/role/job", `{"application":"job"}`)
	w.write("jwt/issuers/acme/clients/job", `{"profiles":["access","other"],"grant_types":["client_credentials"],"approle":"job"}`)
	const roles = "auth/approle/job[p] auth/github/ci[p] auth/token/any[p] /job[p] /spa[p] "
	for _, c := range []struct{ rules, profile, want string }{
		{"jwt/sign/acme/other update", "", roles + "/job[] /spa[] "},
		{"jwt/sign/acme/other update", "other", roles + "/job[] "},
		{"jwt/sign/acme/other update", "access", "/spa[] "},
		{"jwt/sign/acme/other update jwt/token/acme deny", "", roles},
	} {
		writeRules(t, w.s, strings.Fields(c.rules)...)
		found, got := w.whoCan(wire.AccessRequest{Issuer: "acme", Profile: c.profile}), ""
		for _, e := range slices.Concat(found.Roles, found.Applications, found.Clients) {
			got += fmt.Sprintf("%s/%s%v ", e.Mount, e.Name, e.Policies)
		}
		if got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
