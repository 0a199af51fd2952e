package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms"
	"github.com/signet-kms/signet/kms/errs"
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
	return New(Config{Service: service, Logger: hclog.NewNullLogger()})
}

func newServerIn(t testing.TB, dir string) *Server {
	t.Helper()
	s := newUninitializedServer(t, dir)
	made, err := s.kms.Sealing.Init(context.Background(), kms.Origin{}, sealing.InitRequest{Shares: 1, Threshold: 1, RootToken: rootToken})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.kms.Sealing.Unseal(context.Background(), kms.Origin{}, made.Shares[0].Hex()); err != nil {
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
func routeTable(prefixes ...string) (routes []*route) {
	for _, area := range Areas(&kms.Service{}) {
		for _, r := range area.Routes {
			if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(r.FullPath(), prefix) }) {
				routes = append(routes, r)
			}
		}
	}
	return routes
}

// allRoutes returns the routes below /v1/ and the endpoints of an issuer.
func allRoutes() []*route {
	return slices.DeleteFunc(routeTable("/v1/", "/issuers/"), isDocument)
}

func isDocument(r *route) bool { return r.action == "jwt/jwks" || r.action == "jwt/discovery" }

func documentTable() []*route {
	return slices.DeleteFunc(routeTable("/"), func(r *route) bool { return !isDocument(r) })
}

func ceremonyTable() []*route {
	return routeTable("/v1/sys/generate-root", "/v1/sys/rekey", "/v1/sys/rotate/root/", "/v1/sys/rotate/recovery/")
}

// Every route must declare valid methods, limits, authentication, an action and documentation.
func TestRouteTable(t *testing.T) {
	t.Parallel()
	seen := map[string]bool{}
	for _, r := range routeTable("/") {
		at := r.methods + " " + r.pattern
		for m := range strings.FieldsSeq(r.methods) {
			if !slices.Contains([]string{"GET", "HEAD", "POST", "PUT", "DELETE", "LIST", "OPTIONS"}, m) {
				t.Errorf("%s: method %s", at, m)
			}
			if seen[m+r.pattern] {
				t.Errorf("%s: %s is declared twice", at, m)
			}
			seen[m+r.pattern] = true
		}
		if r.timeout <= 0 || r.timeout > time.Minute && r.timeout != streaming {
			t.Errorf("%s: no time limit", at)
		}
		if r.auth != public && r.auth != token && r.auth != client && r.auth != issuerClient && r.auth != tokenHolder && r.auth != gateway && r.auth != shares && (r.auth != always || r.pattern != "sys/seal") {
			t.Errorf("%s: no auth kind", at)
		}
		if limit := int64(dataBody); r.body == 0 || r.body > limit || (r.auth == public || r.auth == shares || r.auth == issuerClient || r.auth == tokenHolder) && r.body > controlBody {
			t.Errorf("%s: body limit %d", at, r.body)
		}
		if !regexp.MustCompile(`^[a-z]+(/[a-z_-]+)+$`).MatchString(r.action) {
			t.Errorf("%s: action %q", at, r.action)
		}
		if !strings.HasSuffix(r.doc, ".") || len(r.serve.Responses) == 0 {
			t.Errorf("%s: no documentation or no response", at)
		}
		for _, response := range r.serve.Responses {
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
		if r.auth == public && r.action != "jwt/preflight" && !slices.Contains(allowed, r.pattern) {
			t.Errorf("%s %s needs no token", r.methods, r.pattern)
		}
		// Without a token, the handler of such a route gets a call with root rights.
		if r.auth == shares && !strings.HasPrefix(r.action, "sys/generate-root/") && !strings.HasPrefix(r.action, "sys/rekey/") {
			t.Errorf("%s %s needs no token at the node", r.methods, r.pattern)
		}
	}
}

// concrete returns a path for pattern, with sample values for its variables.
func concrete(pattern string) string {
	if !strings.HasPrefix(pattern, "/") {
		pattern = "/v1/" + pattern
	}
	return strings.NewReplacer("{client}", "shop", "{tree}", "none", "{level}", "0", "{index}", "000", "{mount}", "transit", "{name}", "k", "{hash}", "sha2-256", "{policy}", "p", "{prefix}", "auth/gone", "{role}", "r", "{kind}", "signing-key", "{version}", "1", "{bytes}", "16", "{source}", "platform", "{issuer}", "acme", "{profile}", "access").Replace(pattern)
}

// Client addresses for requests that are passed straight to the handler.
const (
	loopback  = "127.0.0.1:1234"
	elsewhere = "192.0.2.7:1234"
)

// needsTokenFrom returns the most trusted address from which a route still requires a token.
func needsTokenFrom(r *route) string {
	if r.auth == shares {
		return elsewhere
	}
	return loopback
}

// Every route that requires a token rejects requests with a missing or invalid token.
func TestEveryRouteNeedsItsToken(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, r := range allRoutes() {
		for m := range strings.FieldsSeq(r.methods) {
			for _, tok := range []string{"", "sgt.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"} {
				w := from(s, needsTokenFrom(r), m, concrete(r.pattern), "x", wire.HeaderToken, tok, "Content-Type", formContent)
				denied := w.Code == http.StatusForbidden && (m == "HEAD" || strings.Contains(w.Body.String(), "permission denied"))
				if r.auth == client || r.auth == issuerClient { // the route authenticates OAuth clients, so it returns 401 (RFC 6749, section 5.2)
					denied = w.Code == http.StatusUnauthorized && strings.Contains(w.Body.String(), `"error":"invalid_client"`) && w.Header().Get("WWW-Authenticate") != ""
				}
				if r.auth == tokenHolder { // no issuer has UserInfo here
					denied = w.Code == http.StatusNotFound
				}
				if (r.auth != public || r.pattern == "sys/metrics") != denied {
					t.Errorf("%s %s with token %q: %d %s", m, r.pattern, tok, w.Code, w.Body)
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
		if r.auth == public || r.auth == tokenHolder || r.action == "jwt/token" { // these take no token of Signet's: see TestClientAuthentication
			continue
		}
		if strings.HasPrefix(r.pattern, "sys/console/session") { // a session adds no right: see TestSessionsThatAreRefused
			continue
		}
		for m := range strings.FieldsSeq(r.methods) {
			body := `{"policies":["default"],"accessor":"x","input":"AAAA"}`
			if !r.vault {
				body = "{}" // Signet-specific routes reject unknown fields
			}
			w := from(s, needsTokenFrom(r), m, concrete(r.pattern), body, wire.HeaderToken, powerless)
			if w.Code != http.StatusForbidden || m != "HEAD" && !strings.Contains(w.Body.String(), `"permission_denied"`) {
				t.Errorf("%s %s: %d %s", m, r.pattern, w.Code, w.Body)
			}
		}
	}
}

func TestAWrappedErrorKeepsStatusAndCode(t *testing.T) {
	t.Parallel()
	status, code, texts := describeError(fmt.Errorf("%w: in this case", errs.IndexUnknown))
	if status != 412 || code != wire.IndexUnknown || len(texts) != 1 {
		t.Errorf("%d %s %q", status, code, texts)
	}
}

func TestUnknownErrorsLeakNoDetail(t *testing.T) {
	t.Parallel()
	status, code, texts := describeError(errors.New("open /var/lib/signet/secret: hunter2"))
	if status != 500 || code != wire.Internal || fmt.Sprint(texts) != "[internal error]" {
		t.Fatal(status, code, texts)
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

func TestBodyLimits(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for _, c := range []struct {
		name, path, token string
		length            int64
		body              io.Reader
		want              int
	}{
		{"declared length, unauthenticated", "/v1/sys/unseal", "", controlBody + 1, http.NoBody, 413},
		{"unknown length, unauthenticated", "/v1/sys/unseal", "", -1, io.LimitReader(zeros{}, controlBody+1), 413},
		{"declared length, authenticated", "/v1/transit/sign/web", rootToken, dataBody + 1, http.NoBody, 413},
		{"an unauthenticated body is not read", "/v1/transit/sign/web", "", -1, failing{t}, 403},
		{"broken", "/v1/sys/unseal", "", 10, io.LimitReader(zeros{}, 5), 400},
	} {
		r := httptest.NewRequest("PUT", c.path, c.body)
		r.ContentLength = c.length
		r.Header.Set(wire.HeaderToken, c.token)
		if c.body == http.NoBody {
			r.Body = io.NopCloser(zeros{})
		}
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%s: %d %s, want %d", c.name, w.Code, w.Body, c.want)
		}
	}
	if a, b := s.bodies.used(), s.publicBodies.used(); a != 0 || b != 0 {
		t.Errorf("%d and %d bytes of the budgets were not released", a, b)
	}
	if !s.publicBodies.fill() {
		t.Fatal("cannot fill the public budget")
	}
	if w := do(s, "PUT", "/v1/sys/unseal", "", `{"key":"00"}`); w.Code != 503 {
		t.Errorf("with the public budget exhausted: %d %s", w.Code, w.Body)
	}
	if w := do(s, "POST", "/v1/transit/sign/web", rootToken, `{"input":"AAAA"}`); w.Code != 400 {
		t.Errorf("the public budget affected an authenticated request: %d %s", w.Code, w.Body)
	}
	if !s.bodies.fill() {
		t.Fatal("cannot fill the authenticated budget")
	}
	if w := do(s, "POST", "/v1/transit/sign/web", rootToken, `{"input":"AAAA"}`); w.Code != 503 || w.Header().Get("Retry-After") == "" {
		t.Errorf("with the budget exhausted: %d %s", w.Code, w.Body)
	}
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

type failing struct{ t *testing.T }

func (f failing) Read([]byte) (int, error) {
	f.t.Error("an unauthenticated body was read")
	return 0, io.EOF
}

// Memory for a request body is reserved as its bytes arrive, not when Content-Length declares them.
func TestBodyMemoryIsReservedIncrementally(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	reader, writer := io.Pipe()
	r := httptest.NewRequest("PUT", "/v1/sys/unseal", reader)
	r.ContentLength = controlBody
	done := make(chan int, 1)
	go func() {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		done <- w.Code
	}()
	if _, err := writer.Write([]byte(`{"key":`)); err != nil {
		t.Fatal(err)
	}
	if used := s.publicBodies.used(); used > block {
		t.Errorf("%d bytes reserved after receiving 7", used)
	}
	writer.CloseWithError(io.ErrUnexpectedEOF)
	if code := <-done; code != 400 {
		t.Errorf("truncated body: %d", code)
	}
}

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

func TestLoopbackHosts(t *testing.T) {
	t.Parallel()
	for host, want := range map[string]bool{
		"127.0.0.1": true, "127.0.0.1:8200": true, "localhost:8200": true, "LOCALHOST": true, "[::1]:8200": true, "127.9.9.9": true,
		"evil.example": false, "evil.example:8200": false, "127.0.0.1.evil.example": false, "localhost.evil.example": false, "10.0.0.1": false, "": false,
	} {
		if loopbackHost(host) != want {
			t.Errorf("%q: %v", host, !want)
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
