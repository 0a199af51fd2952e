package api

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

func newConsoleServer(t *testing.T) *Server {
	s := newServer(t)
	s.Config.Console = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
	return s
}

// testSession holds both halves of a session, as a browser does.
type testSession struct {
	s              *Server
	header, cookie string
	accessor       string
	body           string // of the next requests
	idleAt, endsAt time.Time
}

func openTestSession(t *testing.T, s *Server, token string) *testSession {
	t.Helper()
	w := do(s, "POST", "/v1/sys/console/session", token, "")
	var body struct {
		Data struct {
			Session, Accessor string
			IdleAt            time.Time `json:"idle_at"`
			EndsAt            time.Time `json:"ends_at"`
		}
	}
	cookies := w.Result().Cookies()
	if err := json.Unmarshal(w.Body.Bytes(), &body); err != nil || len(cookies) != 1 || strings.Contains(w.Body.String()+cookies[0].Value, "sgt.") {
		t.Fatalf("%d %s, cookies %v", w.Code, w.Body, cookies)
	}
	if c := cookies[0]; !strings.HasPrefix(c.Name, "__Host-signet-") || !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteStrictMode || c.Path != "/" {
		t.Errorf("cookie: %v", c)
	}
	return &testSession{s, body.Data.Session, cookies[0].Name + "=" + cookies[0].Value, body.Data.Accessor, "", body.Data.IdleAt, body.Data.EndsAt}
}

// want sends a request with both halves. The headers, as name and value, replace the usual ones.
func (b *testSession) want(t *testing.T, status int, method, path string, headers ...string) string {
	t.Helper()
	r := httptest.NewRequest(method, "/v1/"+path, strings.NewReader(b.body))
	r.RemoteAddr = loopback
	headers = append([]string{wire.HeaderSession, b.header, "Cookie", b.cookie, "Sec-Fetch-Site", "same-origin"}, headers...)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	b.s.ServeHTTP(w, r)
	if w.Code != status || strings.Contains(w.Body.String(), "sgt.") {
		t.Errorf("%s %s: %d %s, want %d and no token", method, path, w.Code, w.Body, status)
	}
	return w.Body.String()
}

func createdToken(t *testing.T, s *Server, body string) string {
	t.Helper()
	return authFrom(t, s, rootToken, "auth/token/create", body).ClientToken.Reveal()
}

// A console session needs both halves and its own origin, and adds no right to its token's.
func TestSessionNeedsBothHalvesAndItsOrigin(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	token := createdToken(t, s, `{"policies":["default"],"display_name":"ana"}`)
	b, other := openTestSession(t, s, token), openTestSession(t, s, token)
	if idle, end := time.Until(b.idleAt).Round(10*time.Minute), time.Until(b.endsAt).Round(time.Hour); idle != 30*time.Minute || end != 8*time.Hour {
		t.Errorf("the session ends after %s idle, or %s", idle, end)
	}
	if self := b.want(t, 200, "GET", "auth/token/lookup-self"); !strings.Contains(self, `"display_name":"token-ana"`) || !strings.Contains(self, `"policies":["default"]`) {
		t.Errorf("the session is not its parent: %s", self)
	}
	b.want(t, 200, "POST", "auth/token/renew-self")
	b.want(t, 200, "POST", "sys/console/session/renew")
	b.want(t, 403, "GET", "sys/mounts")
	for _, changed := range [][]string{
		{"Cookie", ""}, {wire.HeaderSession, ""}, {"Cookie", other.cookie}, {wire.HeaderSession, b.header + "AA"}, {wire.HeaderSession, b.header + "!"},
		{"Sec-Fetch-Site", "same-site"}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "none"},
	} {
		b.want(t, 403, "GET", "auth/token/lookup-self", changed...)
	}
	b.want(t, 400, "POST", "sys/console/session") // or a session could outlive its eight hours

	b.want(t, 204, "DELETE", "sys/console/session")
	b.want(t, 403, "GET", "auth/token/lookup-self")
	other.want(t, 200, "GET", "auth/token/lookup-self")
	runSteps(t, s, token,
		mountStep{"DELETE", "sys/console/session", "", 400, "bad_request | not a console session"},
		mountStep{"POST", "sys/console/session/renew", "", 400, "bad_request | not a console session"},
		mountStep{"POST", "auth/token/revoke-self", "", 204, ""})
	other.want(t, 403, "GET", "auth/token/lookup-self")
}

func TestSessionsThatAreRefused(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	ask(t, s, "POST", "sys/policies/acl/machines", `{"policy":"path \"sys/console/*\" { capabilities = [\"deny\"] }"}`, 204)
	for body, refusal := range map[string]mountStep{
		`{"policies":["default"],"num_uses":5}`:   {status: 400, want: "num_uses"},
		`{"policies":["default"],"type":"batch"}`: {status: 400, want: "bad_request | batch token"},
		`{"policies":["machines"]}`:               {status: 403, want: "permission denied"},
	} {
		runSteps(t, s, createdToken(t, s, body), mountStep{"POST", "sys/console/session", "", refusal.status, refusal.want})
	}
	runSteps(t, s, "", mountStep{"POST", "sys/console/session", "", 403, ""})
	runSteps(t, s, rootToken,
		mountStep{"POST", "sys/console/session?own_token=true", "", 400, "bad_request | needs a token from a login by"},
		mountStep{"POST", "sys/console/session?own_token=perhaps", "", 400, "bad_request own_token | must be true or false"})

	token := createdToken(t, s, `{"policies":["nothing"],"no_default_policy":true,"ttl":"1h"}`)
	var last *testSession
	for range 32 {
		last = openTestSession(t, s, token)
	}
	if left := time.Until(last.endsAt); left > time.Hour {
		t.Errorf("the session claims to outlive its token: %s", left)
	}
	runSteps(t, s, token, mountStep{"POST", "sys/console/session", "", 400, "bad_request | already has 32"})
	last.want(t, 200, "POST", "sys/console/session/renew")
	last.want(t, 204, "DELETE", "sys/console/session")
	openTestSession(t, s, token)

	s.Config.Console = nil
	runSteps(t, s, rootToken, mountStep{"POST", "sys/console/session", "", 400, "ui = false"})
}

func TestSessionSharesTheRateLimitOfItsToken(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	token := createdToken(t, s, `{"policies":["default"]}`)
	b := openTestSession(t, s, token)
	ask(t, s, "POST", "sys/quotas/rate-limit/one", `{"path":"auth/token/lookup-self","rate":1,"interval":"1h","per":"token"}`, 204)
	runSteps(t, s, token, mountStep{"GET", "auth/token/lookup-self", "", 200, ""})
	b.want(t, 429, "GET", "auth/token/lookup-self")
}

func TestPathsOfTheConsole(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	status := func(url, accept string) int {
		r, w := httptest.NewRequest("GET", url, nil), httptest.NewRecorder()
		r.Header.Set("Accept", accept)
		s.ServeHTTP(w, r)
		return w.Code
	}
	for _, c := range []struct {
		url, accept string
		console     bool
	}{{"/ui", "", true}, {"/ui/tokens", "", true}, {"/", "text/html,*/*", true}, {"/", "*/*", false}, {"/uix", "text/html", false}, {"/v1/ui/keys/k", "", false}} {
		if got := status(c.url, c.accept); got == http.StatusTeapot != c.console {
			t.Errorf("%+v: %d", c, got)
		}
	}
	if s.Config.LoopbackOnly = true; status("http://rebound.example/ui/", "") == http.StatusTeapot || status("http://localhost/ui/", "") != http.StatusTeapot {
		t.Error("a development node must serve the console only under a loopback name")
	}
	if s.Config.Console = nil; status("http://localhost/ui/", "") != http.StatusNotFound {
		t.Error("the console is off, but answers")
	}
}

// As an orphan, the session would also escape the expiry of its token.
func TestSessionEndsWithRevokeOrphanOfItsToken(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	token := createdToken(t, s, `{"policies":["root"],"ttl":"1h"}`)
	b, child := openTestSession(t, s, token), authFrom(t, s, token, "auth/token/create", `{"ttl":"1h"}`).ClientToken.Reveal()
	ask(t, s, "POST", "auth/token/revoke-orphan", `{"token":"`+token+`"}`, 204)
	b.want(t, 403, "GET", "auth/token/lookup-self")
	b.want(t, 403, "POST", "sys/console/session/renew")
	runSteps(t, s, child, mountStep{"GET", "auth/token/lookup-self", "", 200, ""})
}

func TestSessionIssuesJWTsAsItsToken(t *testing.T) {
	t.Parallel()
	s := newConsoleServer(t)
	plain := tokenForRules(t, s, "signer", `path "jwt/sign/*" { capabilities = ["update"] }`)
	ask(t, s, "POST", "jwt/issuers/acme", `{"issuer":"https://acme.example"}`, 200)
	ask(t, s, "POST", "jwt/issuers/acme/profiles/plain", `{}`, 200)
	ask(t, s, "POST", "jwt/issuers/acme/profiles/role", `{"claims":{"forced":{"role":"{{token.metadata.role_name}}"}}}`, 200)
	runSteps(t, s, rootToken,
		mountStep{"POST", "sys/auth/ci", `{"type":"approle"}`, 204, ""},
		mountStep{"POST", "auth/ci/role/ops", `{"token_policies":["signer"]}`, 204, ""})
	login := authFrom(t, s, "", "auth/ci/login", fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`,
		ask(t, s, "GET", "auth/ci/role/ops/role-id", "", 200)["role_id"], ask(t, s, "POST", "auth/ci/role/ops/secret-id", "", 200)["secret_id"]))
	claims := func(response string) (c map[string]any) {
		var body struct{ Data struct{ Token string } }
		_ = json.Unmarshal([]byte(response), &body)
		_, rest, _ := strings.Cut(body.Data.Token, ".")
		encoded, _, _ := strings.Cut(rest, ".")
		payload, _ := base64.RawURLEncoding.DecodeString(encoded)
		if err := json.Unmarshal(payload, &c); err != nil || c["client_id"] == nil {
			t.Errorf("no JWT with a client_id in %s", response)
		}
		return c
	}
	const body = `{"sub":"ana","aud":"api"}`
	for path, token := range map[string]string{"jwt/sign/acme/plain": plain, "jwt/sign/acme/role": login.ClientToken.Reveal()} {
		want := claims(do(s, "POST", "/v1/"+path, token, body).Body.String())
		b := openTestSession(t, s, token)
		b.body = body
		if got := claims(b.want(t, 200, "POST", path)); got["client_id"] != want["client_id"] || got["role"] != want["role"] {
			t.Errorf("%s: the session got %+v, and its token %+v", path, got, want)
		}
	}
}
