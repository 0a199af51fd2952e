package rest

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// localRequest returns a request from the node's own machine. The headers alternate between name and value.
func localRequest(method, target string, headers ...string) *http.Request {
	r := httptest.NewRequest(method, target, nil)
	r.RemoteAddr = loopback
	r.Host = "127.0.0.1:8200"
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Add(pair[0], pair[1])
	}
	return r
}

// errorCodeOf sends a request, and returns the code of its error, or "" for a success.
func errorCodeOf(t *testing.T, s *Server, r *http.Request) wire.Code {
	t.Helper()
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	if w.Code < http.StatusBadRequest {
		return ""
	}

	var body wire.ErrorBody
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil {
		t.Fatalf("%s: decoding the %d response %q: %v", r.URL, w.Code, w.Body, err)
	}
	return body.Code
}

func tokenWithDefaultPolicy(t *testing.T, s *Server) string {
	t.Helper()
	w := do(s, "POST", "/v1/auth/token/create", rootToken, `{"policies":["default"]}`)
	wantReply(t, w, http.StatusOK, "client_token")

	var created wire.Envelope[any]
	if err := json.Unmarshal(w.Body.Bytes(), &created); err != nil {
		t.Fatal(err)
	}
	return created.Auth.ClientToken.Reveal()
}

func TestAuthenticationModes(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	root := []string{wire.HeaderToken, rootToken}
	wrong := []string{wire.HeaderToken, "wrong"}
	bearer := []string{"Authorization", "Bearer " + rootToken}
	basic := []string{"Authorization", "Basic YTpi"}

	for _, c := range []struct {
		name, method, path string
		headers            []string
		want               wire.Code
	}{
		{"no token needed", "GET", "/v1/sys/health", wrong, ""},

		{"token", "GET", "/v1/sys/mounts", root, ""},
		{"bearer token", "GET", "/v1/sys/mounts", bearer, ""},
		{"no token", "GET", "/v1/sys/mounts", nil, wire.InvalidToken},
		{"no fallback to bearer", "GET", "/v1/sys/mounts", slices.Concat(wrong, bearer), wire.InvalidToken},
		{"HTTP Basic", "GET", "/v1/sys/mounts", basic, wire.InvalidToken},
		{"wrong token", "PUT", "/v1/sys/seal", wrong, wire.InvalidToken},

		{"token", "GET", "/v1/jwt/authorize/acme", root, ""},
		{"end user's header", "GET", "/v1/jwt/authorize/acme", bearer, wire.InvalidToken},
		{"two tokens", "GET", "/v1/jwt/authorize/acme", slices.Concat(root, root), wire.InvalidToken},

		{"token", "POST", "/v1/jwt/introspect/acme", root, ""},
		{"no credentials", "POST", "/v1/jwt/introspect/acme", nil, wire.InvalidToken},
		{"unknown application", "POST", "/v1/jwt/introspect/acme", basic, wire.InvalidCredentials},

		{"token", "POST", "/issuers/acme/introspect", root, ""},
		{"wrong token", "POST", "/issuers/acme/introspect", wrong, wire.InvalidToken},
		{"token instead of a client", "POST", "/issuers/acme/token", root, wire.InvalidCredentials},
		{"unknown client", "POST", "/issuers/acme/token", basic, wire.InvalidCredentials},
		{"secret in the URL", "POST", "/issuers/acme/token?client_secret=b", nil, wire.BadRequest},
	} {
		r := localRequest(c.method, c.path, c.headers...)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		rq := s.newRequest(httptest.NewRecorder(), r)
		if _, err := s.findEndpoint(rq, rq.locateClient()); err != nil {
			t.Fatalf("routing %s: %v", c.path, err)
		}

		if got := wire.Code(errs.Code(rq.authenticate())); got != c.want {
			t.Errorf("%s, %s: got %q, want %q", c.path, c.name, got, c.want)
		}
		rq.release()
	}
}

func TestWhoMayReadMetrics(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for name, c := range map[string]struct {
		token  string
		public bool
		want   wire.Code
	}{
		"allowed":       {token: rootToken},
		"public":        {public: true},
		"no token":      {want: wire.InvalidToken},
		"no capability": {token: tokenWithDefaultPolicy(t, s), want: wire.PermissionDenied},
	} {
		s.Config.PublicMetrics = c.public
		if got := errorCodeOf(t, s, localRequest("GET", "/metrics", wire.HeaderToken, c.token)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhenSharesSuffice(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	const openBaoPath = "/v1/sys/generate-root-token/attempt"

	for name, c := range map[string]struct {
		peer, path, token, open string
		noLocal                 bool
		want                    wire.Code
	}{
		"local":                {},
		"local, wrong token":   {token: "wrong"},
		"local but turned off": {noLocal: true, want: wire.InvalidToken},
		"remote":               {peer: elsewhere, want: wire.InvalidToken},
		"remote with a token":  {peer: elsewhere, token: rootToken},
		"open to all":          {peer: elsewhere, open: "generate-root"},
		"only rekey is open":   {peer: elsewhere, open: "rekey", want: wire.InvalidToken},
		"not Vault's path":     {peer: elsewhere, open: "generate-root", path: openBaoPath, want: wire.InvalidToken},
	} {
		s.Config.NoLocalCeremonies = c.noLocal
		s.Config.OpenCeremonies = strings.Fields(c.open)
		r := localRequest("GET", cmp.Or(c.path, rootAttempt), wire.HeaderToken, c.token)
		r.RemoteAddr = cmp.Or(c.peer, loopback)

		if got := errorCodeOf(t, s, r); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestReasonsNotToBeAtTheNode(t *testing.T) {
	t.Parallel()
	s := &Server{Config: Config{Proxies: Proxies{Authorized: Networks{netip.MustParsePrefix("127.0.0.2/32")}}}}
	if !s.AtNode(localRequest("GET", "/")) {
		t.Fatal("a direct request from loopback is not at the node")
	}

	proxied := WithConnection(t.Context(), &Connection{Proxied: true})
	for name, change := range map[string]func(*http.Request){
		"remote peer":             func(r *http.Request) { r.RemoteAddr = elsewhere },
		"peer without an address": func(r *http.Request) { r.RemoteAddr = "pipe" },
		"listed proxy":            func(r *http.Request) { r.RemoteAddr = "127.0.0.2:1" },
		"PROXY header":            func(r *http.Request) { *r = *r.WithContext(proxied) },
		"proxy's header":          func(r *http.Request) { r.Header.Set("Via", "1.1 proxy") },
		"web page":                func(r *http.Request) { r.Header.Set("Origin", "null") },
		"HTTP/1.0":                func(r *http.Request) { r.ProtoMinor = 0 },
		"another host":            func(r *http.Request) { r.Host = "kms.example" },
	} {
		r := localRequest("GET", "/")
		change(r)
		if s.AtNode(r) {
			t.Errorf("%s: the request counts as at the node", name)
		}
	}
}

// hookedBody is an empty JSON object that calls a function when it is read.
type hookedBody func()

func (onRead hookedBody) Read(p []byte) (int, error) {
	onRead()
	return copy(p, "{}"), io.EOF
}

func TestWhenTheBodyIsRead(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for name, c := range map[string]struct {
		path, token string
		length      int64
		revoke      bool
		wantRead    bool
		want        wire.Code
	}{
		"allowed":       {path: "transit/random", token: rootToken, wantRead: true},
		"invalid token": {path: "transit/random", token: "wrong", want: wire.InvalidToken},
		"no capability": {path: "transit/random", token: tokenWithDefaultPolicy(t, s), want: wire.PermissionDenied},
		"too large":     {path: "transit/random", token: rootToken, length: ControlBody + 1, want: wire.BodyTooLarge},
		"takes no body": {path: "sys/rotate", token: rootToken},
		"revoked while it arrives": {
			path:     "sys/capabilities-self",
			token:    tokenWithDefaultPolicy(t, s),
			revoke:   true,
			wantRead: true,
			want:     wire.InvalidToken,
		},
	} {
		read := false
		r := localRequest("POST", "/v1/"+c.path, wire.HeaderToken, c.token)
		r.ContentLength = cmp.Or(c.length, 2)
		r.Body = io.NopCloser(hookedBody(func() {
			read = true
			if c.revoke {
				do(s, "POST", "/v1/auth/token/revoke-self", c.token, "")
			}
		}))

		if got := errorCodeOf(t, s, r); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if read != c.wantRead {
			t.Errorf("%s: the body was read: %t, want %t", name, read, c.wantRead)
		}
	}
}

func TestEachPathHasOneSpelling(t *testing.T) {
	t.Parallel()
	s := newUninitializedServer(t, t.TempDir())
	const rejected = ""

	for target, want := range map[string]string{
		"/v1/transit/sign/k":          "transit/sign/k",
		"//v1/transit//sign/k/":       "transit/sign/k",
		"/v1/sys/policy/Admin":        "sys/policy/admin",
		"/v1/sys/policies/acl/Admin/": "sys/policies/acl/admin",
		"/issuers/acme/revoke":        "jwt/revocation/acme",
		"*":                           rejected,
		"/v1/transit/sign%2Fk":        rejected,
		"/v1/transit/sign/%6b":        rejected,
		"/v1/transit/./k":             rejected,
		"/v1/transit/../k":            rejected,
		"/v1/transit/a%5Cb":           rejected,
		"/v1/transit/a%0A":            rejected,
		"/v1/transit/a%7F":            rejected,

		"/v1/jwt/authorize/acme/a//%6b": "jwt/authorize/acme",
		"/v1/jwt/authorize//acme":       rejected,
		"/v1/jwt/%61uthorize/acme/a":    rejected,
		"/v1/jwt/authorize/acme/%2e%2e": rejected,
		"/v1/jwt/authorize/acme/a%2Fb":  rejected,
		"/v1/jwt/authorize/acme/a%5cb":  rejected,
		"/v1/jwt/authorize/acme/%00":    rejected,
	} {
		rq := s.newRequest(httptest.NewRecorder(), localRequest("GET", target))
		var wantErr error
		if want == rejected {
			wantErr = errBadPath
		}

		if err := s.router.setPath(rq); !errors.Is(err, wantErr) {
			t.Errorf("%s: got the error %v, want %v", target, err, wantErr)
		}
		if rq.Origin.Path != want {
			t.Errorf("%s: policies see %q, want %q", target, rq.Origin.Path, want)
		}
	}
}

func TestWhatTheConsoleHandles(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		path, accept, host         string
		disabled, healthOnly, want bool
	}{
		"page":                     {path: "/ui/keys", want: true},
		"browser at the root":      {path: "/", accept: "text/html", want: true},
		"other client at the root": {path: "/"},
		"browser at the API":       {path: "/v1/sys/mounts", accept: "text/html"},
		"similar path":             {path: "/uid"},
		"disabled":                 {path: "/ui", disabled: true},
		"DNS rebinding":            {path: "/ui", host: "localhost.example"},
		"too many connections":     {path: "/ui", healthOnly: true},
	} {
		s := &Server{Config: Config{LoopbackOnly: true}}
		if !c.disabled {
			s.Config.Console = http.NotFoundHandler()
		}
		r := localRequest("GET", c.path, "Accept", c.accept)
		r.Host = cmp.Or(c.host, r.Host)
		r = r.WithContext(WithConnection(t.Context(), &Connection{HealthOnly: c.healthOnly}))

		if got := s.newRequest(httptest.NewRecorder(), r).isForConsole(); got != c.want {
			t.Errorf("%s: isForConsole = %t, want %t", name, got, c.want)
		}
	}
}

func TestSessionNeedsBothHalvesFromItsOwnOrigin(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	half := SplitSessionToken(w, localRequest("POST", "/"), "secret", "cluster", time.Hour)
	cookie, _, _ := strings.Cut(w.Header().Get("Set-Cookie"), ";")

	for name, c := range map[string]struct{ half, cookie, site, want string }{
		"same origin":       {half, cookie, "same-origin", "secret"},
		"older browser":     {half, cookie, "", "secret"},
		"another port":      {half, cookie, "same-site", ""},
		"another site":      {half, cookie, "cross-site", ""},
		"no header":         {"", cookie, "", ""},
		"no cookie":         {half, "", "", ""},
		"malformed header":  {half + "!", cookie, "", ""},
		"malformed cookie":  {half, cookie + "!", "", ""},
		"different lengths": {half + "AAAA", cookie, "", ""},
	} {
		r := localRequest("GET", "/", wire.HeaderSession, c.half, "Cookie", c.cookie, "Sec-Fetch-Site", c.site)
		if got := SessionTokenOf(r); got != c.want {
			t.Errorf("%s: got the token %q, want %q", name, got, c.want)
		}
	}
}

func TestReasonsNotToWrap(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for name, c := range map[string]struct {
		request, ttls, format string
		want                  wire.Code
	}{
		"wrapped":        {"GET sys/mounts", "60", "", ""},
		"zero TTL":       {"GET sys/health", "0", "", ""},
		"malformed TTL":  {"GET sys/mounts", "soon", "", wire.BadRequest},
		"TTL too long":   {"GET sys/mounts", "9000d", "", wire.BadRequest},
		"two TTLs":       {"GET sys/mounts", "60 60", "", wire.BadRequest},
		"JWT format":     {"GET sys/mounts", "60", "jwt", wire.WrappingUnsupported},
		"no caller":      {"GET sys/health", "60", "", wire.WrappingUnsupported},
		"stream":         {"GET sys/storage/raft/snapshot", "60", "", wire.WrappingUnsupported},
		"direct handler": {"GET sys/internal/specs/openapi", "60", "", wire.WrappingUnsupported},
		"sets a cookie":  {"POST sys/console/session", "60", "", wire.WrappingUnsupported},
	} {
		method, path, _ := strings.Cut(c.request, " ")
		r := localRequest(method, "/v1/"+path, wire.HeaderToken, rootToken, "X-Vault-Wrap-Format", c.format)
		r.Header[wire.HeaderWrapTTL] = strings.Fields(c.ttls)

		if got := errorCodeOf(t, s, r); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
