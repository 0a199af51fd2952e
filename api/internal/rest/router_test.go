package rest

import (
	"context"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gorilla/mux"

	"github.com/signet-kms/signet/test/harness/testtier"
)

// Serves reports whether any request path can match a policy rule. It must never return
// false for a rule that could match.
func TestRouterDetectsUnroutedPolicyRules(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for path, served := range map[string]bool{
		"transit/sign/web": true, "transit/sing/web": false, "transit/sign": false, "transit/sign/*": true, "transit/sing/*": false,
		"transit/si*": true, "transit/*": true, "transit*": true, "tran*": true, "*": true, "transit": false, "transit/": false,
		"+/sign/web": true, "+/sing/web": true, "+/+/web": true, "transit/+/web": true, "transit/+/web/+": true, "transit/+/+/+/+/+/+": false,
		"transit/keys": true, "transit/keys/": true, "transit/keys/*": true, "transit/keys*": true, "transit/random/*": true, "transit/wrapping_key/*": true,
		"transit/keys/web/confg": false, "transit/keys/+/config": true, "transit/sign/web/sha2-256": true, "transit/sign/web/sha2-256/x": false,
		"sys/policies/acl/web": true, "sys/policies/acl/Web": false, "sys/policies/acl/We*": false, "sys/policy/+": true, "sys/policy": true, "sys/sign/web": false,
		"sys/heatlh": false, "sys/*": true, "sys/+": true, "auth/token/create": true, "auth/token/creat": false, "auth/token/*": true, "auth/*": true, "auth/+/login": true,
		"auth/approle/role/+/secret-id": true, "auth/approle/rol/+": false, "jwt/sign/acme/access": true, "jwt/sing/acme/access": false,
		"jwt/token/acme": true, "jwt/token/*": true, "jwt/token/acme/access": false, "jwt/tokens/acme": false,
		"transit/keys/web/jwks": false, // the rule for the key covers it
		// These paths are under mounts that do not exist. They count as served, because the mounts
		// may be added later.
		"kv/data/web": true, "payments/sign/web": true, "payments/sing/web": true, "auth/ldap/login/ann": true, "auth/ldap/*": true,
	} {
		if s.Serves(path) != served {
			t.Errorf("%s: served %v", path, !served)
		}
	}
	for _, r := range routeTable("/v1/") {
		path := strings.TrimPrefix(concrete(strings.TrimSuffix(r.Path, r.PolicyOmits)), "/v1/")
		for _, rule := range []string{path, path + "/", path + "*", path + "/*", path[:strings.LastIndexByte(path, '/')] + "/+"} {
			if !s.Serves(rule) {
				t.Errorf("%s does not match %s", rule, r.Path)
			}
		}
	}
}

// A follower may lack a mount that was just enabled. It asks the leader only if several methods have the route.
func TestRouterCatchesUpToLearnAMountsType(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for rest, want := range map[string]struct {
		action string
		asks   bool
	}{"role/web": {"auth/kubernetes/role/read", true}, "certs/web": {"auth/cert/role/read", false}} {
		asked := false
		s.router.mountAt = func(_ context.Context, _ string, latest bool) (mount, typ string) {
			if asked = asked || latest; latest {
				return "auth/new", "kubernetes"
			}
			return "", ""
		}
		if p, _ := s.router.find(httptest.NewRequest("GET", "/v1/auth/new/"+rest, nil)); p == nil || p.methods["GET"].Operation != want.action || asked != want.asks {
			t.Errorf("%s: %v, asked the leader: %v", rest, p, asked)
		}
	}
}

// An entry that a route or an earlier entry hides would never be shown.
func TestEveryUnsupportedPathIsReported(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, u := range unsupportedPaths() {
		for prefix := range strings.FieldsSeq(u.paths) {
			path := strings.NewReplacer("+", "some", "MOUNT", "team/eu").Replace(prefix)
			if !strings.HasPrefix(path, "/") {
				path = "/v1/" + path
			}
			says := func(path string) bool {
				w := do(s, "GET", path, "", "")
				return w.Code == 404 && strings.Contains(w.Body.String(), u.advice)
			}
			if !says(path) && !says(path+"/some") {
				t.Errorf("%s: %s", path, do(s, "GET", path, "", "").Body)
			}
		}
	}
}

func TestPathsInAdviceExist(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	denial := regexp.MustCompile(`^Signet has no [^;:]*`)
	named := regexp.MustCompile(`(?:^| )((?:/v1/|/issuers/|/\.well-known/|sys/|auth/|transit/|jwt/|identity/|keys/|datakey/)[\w./-]*\w)`)
	values := strings.NewReplacer("MOUNT", "approle", "ISSUER", "some", "PROFILE", "some", "NAME", "some", "PATH", "some")
	for _, u := range unsupportedPaths() {
		for _, found := range named.FindAllStringSubmatch(denial.ReplaceAllString(u.advice, ""), -1) {
			path := values.Replace(found[1])
			if !slices.ContainsFunc([]string{path, path + "/token", "/v1/" + path, "/v1/transit/" + path}, func(path string) bool {
				p, _ := s.router.find(httptest.NewRequest("GET", "/"+strings.TrimPrefix(path, "/"), nil))
				return p != nil
			}) {
				t.Errorf("%s has no route: %s", found[1], u.advice)
			}
		}
	}
}

// BenchmarkMatchSign measures routing a sign request.
func BenchmarkMatchSign(b *testing.B) { benchMatch(b, "/v1/transit/sign/web") }

// BenchmarkMatchRotate measures routing to an entry far down the table.
func BenchmarkMatchRotate(b *testing.B) { benchMatch(b, "/v1/transit/keys/web/rotate") }

func benchMatch(b *testing.B, path string) {
	s := newServer(b)
	r := httptest.NewRequest("POST", path, nil)
	b.ReportAllocs()
	for b.Loop() {
		if p, _ := s.router.find(r); p == nil || p.methods["POST"].Route == nil {
			b.Fatal("no match")
		}
	}
}

// templates returns all path templates in table order.
func templates() (all []string) {
	for _, r := range routeTable("/") {
		all = append(all, r.FullPath())
	}
	return slices.Compact(all)
}

// ungroupedRouter returns a single mux router with every pattern.
func ungroupedRouter() *mux.Router {
	r := mux.NewRouter()
	for _, template := range templates() {
		r.Path(template).Name(template)
	}
	return r
}

// compareMatch checks that the server's router and the ungrouped one give the same result for path.
// It reports whether path matches a route.
func compareMatch(t *testing.T, s *Server, ungrouped *mux.Router, path string) bool {
	t.Helper()
	r := &http.Request{Method: "GET", URL: &url.URL{Path: path}}
	below := strings.TrimPrefix(path, "/v1/")
	mounted := belowAuthMethod(below) && slices.ContainsFunc(s.router.methods, func(m authMethod) bool {
		return m.mountIn(below) != "" && m.mountIn(below) != "auth/"+m.typ
	})
	if _, replaced := s.router.fold(below); replaced || mounted { // mux alone knows no mounts
		s.router.find(r)
		return false
	}
	var want mux.RouteMatch
	found := ungrouped.Match(r, &want)
	got, vars := s.router.find(r)
	if found != (got != nil) || found && want.Route.GetName() != "/"+strings.Join(got.segments, "/") || !maps.Equal(vars, want.Vars) {
		t.Errorf("%q: got %v %v, want %+v", path, got, vars, want)
	}
	return found
}

// everyPath returns a matching path and several near misses for each pattern.
func everyPath() []string {
	paths := []string{"", "*", "/", "/metrics", "/metrics/", "//metrics", "metrics", "/issuers/i/jwks.json", "/v1", "/v1/", "/v1/sys/health/"}
	variable := regexp.MustCompile(`\{\w+\}`)
	for _, template := range templates() {
		path := variable.ReplaceAllString(template, "web")
		paths = append(paths, path, path+"/", path+"/x", path[:len(path)-1], path[1:], "x"+path[1:], strings.Replace(path, "/web", "/", 1), "/"+path,
			strings.Replace(path, "web", "\xff", 1), strings.ReplaceAll(path, "web", "a\nb c%2F\u00e9\x00"), path+"\n", "\n"+path, strings.ToUpper(path))
	}
	return paths
}

// The grouped router must match exactly like a single mux router.
func TestRouterMatchesLikeMux(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	words := []string{"", "a.b", "{name}", "\xff\xfe", "%2F", "\n"}
	seen := map[string]bool{}
	for _, template := range templates() {
		for w := range strings.SplitSeq(template, "/") {
			if !seen[w] {
				seen[w] = true
				words = append(words, w)
			}
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	paths := everyPath()
	splices, minFound := 20000, 1500
	if testtier.Quick() {
		splices, minFound = 2000, 150
	}
	for range splices { // splice two paths together
		segments := strings.Split(paths[random.IntN(len(paths))], "/")
		others := strings.Split(paths[random.IntN(len(paths))], "/")
		cut := random.IntN(min(len(segments), len(others)))
		segments = append(segments[:cut], others[cut:]...)
		if random.IntN(2) == 0 {
			segments[random.IntN(len(segments))] = words[random.IntN(len(words))]
		}
		paths = append(paths, strings.Join(segments, "/"))
	}
	found, ungrouped := 0, ungroupedRouter()
	matches := map[string]bool{} // path → result; many splices give a path that was already compared
	for _, path := range paths {
		if _, compared := matches[path]; !compared {
			matches[path] = compareMatch(t, s, ungrouped, path)
		}
		if matches[path] {
			found++
		}
	}
	if found < minFound {
		t.Errorf("only %d paths were found", found)
	}
}

// FuzzRouter compares the router with mux over any path.
func FuzzRouter(f *testing.F) {
	s := newServer(f)
	for _, path := range everyPath() {
		f.Add(path)
	}
	ungrouped := ungroupedRouter()
	f.Fuzz(func(t *testing.T, path string) { compareMatch(t, s, ungrouped, path) })
}

// If several patterns match a path, the first in the table wins.
func TestFirstMatchingRouteWins(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for path, want := range map[string]string{
		"/v1/jwt/verify/a": "jwt/verify", "/v1/other/verify/a": "transit/verify", "/v1/jwt/sign/a/b": "jwt/sign", "/v1/jwt/sign/a": "transit/sign",
	} {
		if p, _ := s.router.find(httptest.NewRequest("POST", path, nil)); p == nil || p.methods["POST"].Operation != want {
			t.Errorf("%s: got %v, want %s", path, p, want)
		}
	}
}
