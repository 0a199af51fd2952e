package api

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/api/internal/jwtapi"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/sysapi"
	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/sealing"
	"github.com/signet-kms/signet/raftstore"
)

const rootToken = "root"

// newServer returns a Server backed by a real, unsealed service in a temporary directory.
func newServer(t testing.TB) *Server {
	t.Helper()
	return newServerIn(t, t.TempDir())
}

func newUninitializedServer(t testing.TB, dir string) *Server {
	t.Helper()
	service, err := kms.Open(kms.Config{
		Store:  raftstore.Options{Dir: filepath.Join(dir, "raft"), Dev: true},
		Audit:  audit.Options{Dir: filepath.Join(dir, "audit"), Durability: audit.DurabilityOS},
		Logger: hclog.NewNullLogger(), Version: "0.0.0-test", Dev: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = service.Close() })
	return newCheckedServer(t, Config{Service: service, Logger: hclog.NewNullLogger()})
}

func newServerIn(t testing.TB, dir string) *Server {
	t.Helper()
	s := newUninitializedServer(t, dir)
	made, err := s.KMS.Sealing.Init(context.Background(), kms.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1, RootToken: rootToken})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.KMS.Sealing.Unseal(context.Background(), kms.Origin{}, made.Shares[0].Hex()); err != nil {
		t.Fatal(err)
	}
	return s
}

func do(s *Server, method, target, token, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	r.RemoteAddr, r.Host = loopback, "127.0.0.1:8200"
	if token != "" {
		r.Header.Set(wire.HeaderToken, token)
	}
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w
}

// routeTable returns the routes whose paths begin with one of the prefixes. Their handlers can't be called.
func routeTable(prefixes ...string) (routes []*rest.Route) {
	for _, area := range Description() {
		for _, r := range area.Routes {
			if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(r.FullPath(), prefix) }) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// allRoutes returns the routes below /v1/ and the endpoints of an issuer.
func allRoutes() []*rest.Route {
	return slices.DeleteFunc(routeTable("/v1/", "/issuers/"), isDocument)
}

func isDocument(r *rest.Route) bool {
	return r.Operation == "jwt/jwks" || r.Operation == "jwt/discovery"
}

func documentTable() []*rest.Route {
	return slices.DeleteFunc(routeTable("/"), func(r *rest.Route) bool { return !isDocument(r) })
}

func ceremonyTable() []*rest.Route {
	return routeTable("/v1/sys/generate-root", "/v1/sys/rekey", "/v1/sys/rotate/root/", "/v1/sys/rotate/recovery/")
}

// Every route must declare valid methods, limits, authentication, an action and documentation.
func TestRouteTable(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, r := range routeTable("/") {
		at := r.Methods + " " + r.Path
		for m := range strings.FieldsSeq(r.Methods) {
			if !slices.Contains([]string{"GET", "HEAD", "POST", "PUT", "DELETE", "LIST", "OPTIONS"}, m) {
				t.Errorf("%s: method %s", at, m)
			}
			if seen[m+r.Path] {
				t.Errorf("%s: %s is declared twice", at, m)
			}
			seen[m+r.Path] = true
		}
		if r.Timeout <= 0 || r.Timeout > time.Minute && r.Timeout != rest.StreamTimeout {
			t.Errorf("%s: no time limit", at)
		}
		if r.Auth != rest.Public && r.Auth != rest.ByToken && r.Auth != jwtapi.ByClient && r.Auth != jwtapi.ByIssuerClient && r.Auth != jwtapi.ByAccessToken && r.Auth != jwtapi.ByGateway && r.Auth != sysapi.ByShares && (r.Auth != rest.ByTokenWithoutAudit || r.Path != "sys/seal") {
			t.Errorf("%s: no auth kind", at)
		}
		if limit := int64(rest.DataBody); r.Body == 0 || r.Body > limit || (r.Auth == rest.Public || r.Auth == sysapi.ByShares || r.Auth == jwtapi.ByIssuerClient || r.Auth == jwtapi.ByAccessToken) && r.Body > rest.ControlBody {
			t.Errorf("%s: body limit %d", at, r.Body)
		}
		if !regexp.MustCompile(`^[a-z]+(/[a-z_-]+)+$`).MatchString(r.Operation) {
			t.Errorf("%s: action %q", at, r.Operation)
		}
		if !strings.HasSuffix(r.Summary, ".") || len(r.Handler.Responses) == 0 {
			t.Errorf("%s: no documentation or no response", at)
		}
		for _, response := range r.Handler.Responses {
			if response.Type != nil && response.Type.Kind() == reflect.Interface {
				t.Errorf("%s: the handler returns an interface, so describe its responses with Returning", at)
			}
		}
	}
}

// Every public route must be listed in this test, so that no route becomes public by accident.
func TestOnlyNamedRoutesArePublic(t *testing.T) {
	t.Parallel()
	allowed := []string{"sys/health", "sys/init", "sys/seal-status", "sys/unseal", "sys/verify-share", "sys/leader", "sys/metrics", "auth/approle/login",
		"sys/console/logins", // only what an operator has chosen to show
		"auth/cert/login", "auth/kubernetes/login",
		"sys/wrapping/unwrap", "sys/wrapping/lookup", // these two routes check a wrapping token instead
		"auth/jwt/login", "auth/jwt/oidc/auth_url", "auth/jwt/oidc/callback", "auth/oidc/login", "auth/oidc/oidc/auth_url", "auth/oidc/oidc/callback",
		"sys/storage/raft/join", "sys/storage/raft/admit"} // these two routes check a join token instead
	for _, r := range allRoutes() {
		if r.Auth == rest.Public && r.Operation != "jwt/preflight" && !slices.Contains(allowed, r.Path) {
			t.Errorf("%s %s needs no token", r.Methods, r.Path)
		}
		// Without a token, the handler of such a route gets a call with root rights.
		if r.Auth == sysapi.ByShares && !strings.HasPrefix(r.Operation, "sys/generate-root/") && !strings.HasPrefix(r.Operation, "sys/rekey/") {
			t.Errorf("%s %s needs no token at the node", r.Methods, r.Path)
		}
	}
}

// concrete returns a path for pattern, with sample values for its variables.
func concrete(pattern string) string {
	if !strings.HasPrefix(pattern, "/") {
		pattern = "/v1/" + pattern
	}
	return strings.NewReplacer("{approval}", "none", "{client}", "shop", "{tree}", "none", "{level}", "0", "{index}", "000", "{mount}", "transit", "{name}", "k", "{hash}", "sha2-256", "{policy}", "p", "{prefix}", "auth/gone", "{role}", "r", "{kind}", "signing-key", "{version}", "1", "{bytes}", "16", "{source}", "platform", "{issuer}", "acme", "{profile}", "access").Replace(pattern)
}

// Client addresses for requests that are passed straight to the handler.
const (
	loopback  = "127.0.0.1:1234"
	elsewhere = "192.0.2.7:1234"
)

// needsTokenFrom returns the most trusted address from which a route still requires a token.
func needsTokenFrom(r *rest.Route) string {
	if r.Auth == sysapi.ByShares {
		return elsewhere
	}
	return loopback
}

// Every route that requires a token rejects requests with a missing or invalid token.
func TestEveryRouteNeedsItsToken(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, r := range allRoutes() {
		for m := range strings.FieldsSeq(r.Methods) {
			for _, tok := range []string{"", "sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"} {
				w := from(s, needsTokenFrom(r), m, concrete(r.Path), "x", wire.HeaderToken, tok, "Content-Type", formContent)
				denied := w.Code == http.StatusForbidden && (m == "HEAD" || strings.Contains(w.Body.String(), "permission denied"))
				if r.Auth == jwtapi.ByClient || r.Auth == jwtapi.ByIssuerClient { // the route authenticates OAuth clients, so it returns 401 (RFC 6749, section 5.2)
					denied = w.Code == http.StatusUnauthorized && strings.Contains(w.Body.String(), `"error":"invalid_client"`) && w.Header().Get("WWW-Authenticate") != ""
				}
				if r.Auth == jwtapi.ByAccessToken { // no issuer has UserInfo here
					denied = w.Code == http.StatusNotFound
				}
				if (r.Auth != rest.Public || r.Path == "sys/metrics") != denied {
					t.Errorf("%s %s with token %q: %d %s", m, r.Path, tok, w.Code, w.Body)
				}
			}
		}
	}
}

// TestNoRouteAnswersWithoutPolicy calls every route with a token that has no capabilities.
func TestNoRouteAnswersWithoutPolicy(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	w := do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["none"],"no_default_policy":true}`)
	powerless := regexp.MustCompile(`"client_token":"([^"]+)"`).FindStringSubmatch(w.Body.String())[1]
	do(s, "POST", "/v1/transit/keys/k", rootToken, `{"type":"ed25519"}`)
	for _, r := range allRoutes() {
		if r.Auth == rest.Public || r.Auth == jwtapi.ByAccessToken || r.Operation == "jwt/token" { // these take no token of Signet's: see TestClientAuthentication
			continue
		}
		if r.Path == "sys/internal/specs/openapi" { // see TestOpenAPIDocumentIsServed
			continue
		}
		if strings.HasPrefix(r.Path, "sys/console/session") { // a session adds no right: see TestSessionsThatAreRefused
			continue
		}
		for m := range strings.FieldsSeq(r.Methods) {
			body := `{"policies":["default"],"accessor":"x","input":"AAAA"}`
			if !r.Vault {
				body = "{}" // Signet-specific routes reject unknown fields
			}
			w := from(s, needsTokenFrom(r), m, concrete(r.Path), body, wire.HeaderToken, powerless)
			if w.Code != http.StatusForbidden || m != "HEAD" && !strings.Contains(w.Body.String(), `"permission_denied"`) {
				t.Errorf("%s %s: %d %s", m, r.Path, w.Code, w.Body)
			}
		}
	}
}

func TestPaths(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ed25519"}`)
	for _, c := range []struct {
		target string
		want   int
	}{
		{"/v1/transit/keys/web", 200},
		{"/v1//transit///keys//web", 200},
		{"/v1/transit/keys/web/", 200},
		{"/v1/transit/keys/web?unknown=1", 200},
		{"/v1/transit/keys/../keys/web", 400},
		{"/v1/transit/./keys/web", 400},
		{"/v1/transit/keys%2fweb", 400},
		{"/v1/transit/keys/%77eb", 400},
		{"/v1/transit/keys/%2e%2e/web", 400},
		{"/v1/transit/keys/web%00", 400},
		{"/v1/transit/keys/we%20b", 400},
		{"/v1/transit/keys/.web", 400},
		{"/v1/transit/keys/wéb", 400},
		{"/v1/Transit/keys/web", 404},
		{"/V1/transit/keys/web", 404},
		{"/v1/transit/keys/" + strings.Repeat("a", 129), 400},
		{"/v1/", 404}, {"/", 404}, {"/v1/nothing/here", 404},
	} {
		w := do(s, "GET", c.target, rootToken, "")
		if w.Code != c.want {
			t.Errorf("%s: %d, want %d: %s", c.target, w.Code, c.want, w.Body)
		}
		if loc := w.Header().Get("Location"); loc != "" {
			t.Errorf("%s: redirect to %s", c.target, loc)
		}
		if ct := w.Header().Get("Content-Type"); ct != "application/json" || w.Header().Get("Cache-Control") != "no-store" {
			t.Errorf("%s: Content-Type %q", c.target, ct)
		}
	}
	if w := do(s, "PATCH", "/v1/transit/keys/web", rootToken, ""); w.Code != 405 || !strings.Contains(w.Header().Get("Allow"), "POST") {
		t.Errorf("PATCH: %d, Allow %q", w.Code, w.Header().Get("Allow"))
	}
}

func TestBodies(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ed25519"}`)
	deep := strings.Repeat(`{"a":`, 70) + "1" + strings.Repeat("}", 70)
	for _, c := range []struct {
		name, body string
		want       int
		code       wire.Code
	}{
		{"empty body", "", 400, wire.BadRequest}, // an empty body is accepted, but the "input" field is required
		{"null body", "null", 400, wire.BadRequest},
		{"object without fields", " {} ", 400, wire.BadRequest},
		{"unknown fields are ignored", `{"input":"AAAA","inptu":1,"nested":{"a":[1,{}]}}`, 200, ""},
		{"duplicate fields are accepted", `{"input":"AAAA","input":"AAAB"}`, 200, ""},
		{"names are matched exactly", `{"INPUT":"AAAA"}`, 400, wire.BadRequest},
		{"numbers as text", `{"input":"AAAA","key_version":"1"}`, 200, ""},
		{"non-numeric version", `{"input":"AAAA","key_version":"one"}`, 400, wire.BadRequest},
		{"array", `["a"]`, 400, wire.InvalidJSON},
		{"text", `"a"`, 400, wire.InvalidJSON},
		{"truncated", `{"input":"AA`, 400, wire.InvalidJSON},
		{"trailing data", `{"input":"AAAA"} x`, 400, wire.InvalidJSON},
		{"invalid UTF-8", "{\"input\":\"\xff\"}", 400, wire.InvalidJSON},
		{"too deep", deep, 400, wire.InvalidJSON},
		{"brackets in strings do not count as nesting", `{"input":"AAAA","x":"` + strings.Repeat("[", 100) + `"}`, 200, ""},
		{"escaped quotes do not hide depth", `{"x":"\"","y":` + deep + `}`, 400, wire.InvalidJSON},
		{"batch is not a list", `{"batch_input":{"input":"AAAA"}}`, 400, wire.BadRequest},
		{"bad base64", `{"input":"%%%"}`, 400, wire.BadRequest},
	} {
		w := do(s, "POST", "/v1/transit/sign/web", rootToken, c.body)
		var got wire.ErrorBody
		_ = json.Unmarshal(w.Body.Bytes(), &got)
		if w.Code != c.want || got.Code != c.code {
			t.Errorf("%s: %d %s", c.name, w.Code, w.Body)
		}
	}
	// Signet's own paths refuse unknown and duplicate fields.
	for body, want := range map[string]wire.Code{
		`{"key":"00","kye":1}`: wire.UnknownField, `{"key":"00","key":"01"}`: wire.InvalidJSON, `{"key":"00"}`: wire.ShareLength,
	} {
		w := do(s, "PUT", "/v1/sys/verify-share", "", body)
		if !strings.Contains(w.Body.String(), string(want)) {
			t.Errorf("verify-share %s: %d %s", body, w.Code, w.Body)
		}
	}
}

func TestFieldErrorsDoNotEchoValues(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const secret = "sgt.hunter2hunter2"
	for _, body := range []string{
		`{"key_version":"` + secret + `"}`, `{"prehashed":"` + secret + `"}`, `{"batch_input":"` + secret + `"}`, `{"input":"` + secret + `"}`, `{"hash_algorithm":["` + secret + `"]}`,
	} {
		w := do(s, "POST", "/v1/transit/sign/web", rootToken, body)
		if w.Code != 400 || strings.Contains(w.Body.String(), "hunter2") {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// Ten million empty items fit in one body, so the batch limit must apply during decoding.
func TestAHugeBatchIsRefusedWhileItIsRead(t *testing.T) {
	s := newServer(t)
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ed25519"}`)
	items := func(n int) string {
		return `{"batch_input":[` + strings.TrimSuffix(strings.Repeat(`{"input":"AAAA"},`, n), ",") + `]}`
	}
	if w := do(s, "POST", "/v1/transit/sign/web", rootToken, items(wire.MaxBatch)); w.Code != 200 {
		t.Errorf("a full batch: %d %s", w.Code, w.Body)
	}
	w := do(s, "POST", "/v1/transit/sign/web", rootToken, items(wire.MaxBatch+1))
	if w.Code != 400 || !strings.Contains(w.Body.String(), "1000 items") {
		t.Errorf("one more: %d %s", w.Code, w.Body)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do(s, "POST", "/v1/transit/sign/web", rootToken, `{"batch_input":[`+strings.Repeat(`{},`, 5<<20)+`{}]}`)
	runtime.ReadMemStats(&after)
	if grown := after.TotalAlloc - before.TotalAlloc; grown > 200<<20 {
		t.Errorf("a refused batch took %d MiB", grown>>20)
	}
}

func TestUnsupportedHeadersAreRefused(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct {
		header, value string
		want          int
	}{
		{"X-Vault-Namespace", "", 200}, {"X-Vault-Namespace", "root", 200}, {"X-Vault-Namespace", "root/", 200},
		{"X-Vault-Namespace", "team-a", 400}, {"X-Vault-Wrap-TTL", "soon", 400},
	} {
		r := httptest.NewRequest("GET", "/v1/auth/token/lookup-self", nil)
		r.Header.Set("Authorization", "Bearer "+rootToken)
		r.Header.Set(c.header, c.value)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != c.want || w.Header().Get("X-Vault-Index") != "" {
			t.Errorf("%s %q: %d %s", c.header, c.value, w.Code, w.Body)
		}
	}
}

func TestRaftMetricsAreThere(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	w := do(s, "GET", "/metrics", rootToken, "")
	for _, name := range []string{"raft_", "signet_requests_total", "signet_audit_records_total", "go_goroutines"} {
		if !strings.Contains(w.Body.String(), name) {
			t.Errorf("no %s in /metrics", name)
		}
	}
	if w := do(s, "PUT", "/v1/sys/seal", rootToken, ""); w.Code != 204 {
		t.Fatal(w.Code, w.Body)
	}
	w = do(s, "GET", "/metrics", "", "")
	if !strings.Contains(w.Body.String(), "signet_sealed 1") || strings.Contains(w.Body.String(), "signet_requests_total") {
		t.Errorf("metrics of a sealed node: %s", w.Body)
	}
}

// FuzzBody checks that no request causes a server error.
func FuzzBody(f *testing.F) {
	s := newServer(f)
	f.Add("POST", "/v1/transit/sign/k", `{"input":"AAAA","batch_input":[{"input":"AAAA"}]}`)
	f.Add("PUT", "/v1/sys/policies/acl/p", `{"policy":"path \"a\" { capabilities = [\"read\"] }"}`)
	f.Add("POST", "/v1/auth/token/create", `{"policies":["default"],"ttl":"1h","meta":{"a":"b"}}`)
	do(s, "POST", "/v1/transit/keys/k", rootToken, `{"type":"ed25519"}`)
	f.Fuzz(func(t *testing.T, method, path, body string) {
		if method == "" || strings.ContainsAny(method, " \r\n\t") || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "/v1/sys/seal") {
			return
		}
		r, err := http.NewRequest(method, "http://127.0.0.1"+path, bytes.NewReader([]byte(body)))
		if err != nil {
			return
		}
		r.Header.Set(wire.HeaderToken, rootToken)
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code >= 500 && w.Code != 501 {
			t.Fatalf("%s %s %q: %d %s", method, path, body, w.Code, w.Body)
		}
	})
}

// BenchmarkSign measures a complete sign request without the network.
func BenchmarkSign(b *testing.B) {
	s := newServer(b)
	do(s, "POST", "/v1/transit/keys/web", rootToken, `{"type":"ecdsa-p256"}`)
	body := `{"input":"` + strings.Repeat("AAAA", 85) + `","marshaling_algorithm":"jws"}`
	b.ReportAllocs()
	for b.Loop() {
		if w := do(s, "POST", "/v1/transit/sign/web", rootToken, body); w.Code != 200 {
			b.Fatal(w.Body)
		}
	}
}
