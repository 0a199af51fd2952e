package api_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

func startWithConsole(t *testing.T) *resttest.Client {
	root := resttest.Start(t)
	root.Server.Config.Console = http.HandlerFunc(func(w http.ResponseWriter,
		_ *http.Request) {
		w.WriteHeader(http.StatusTeapot)
	})
	return root
}

// testSession is a client that sends both halves of a session, as a browser does. No response may show it a token.
type testSession struct {
	*resttest.Client
	header, cookie string
	accessor       string
	idleAt, endsAt time.Time
}

func openTestSession(t *testing.T, root *resttest.Client, token string) *testSession {
	t.Helper()
	resp := root.As(token).Post("sys/console/session", nil)
	resp.WantBodyOmits("sgt.")
	data := resttest.Decode[struct {
		Session, Accessor string
		IdleAt            time.Time `json:"idle_at"`
		EndsAt            time.Time `json:"ends_at"`
	}](resp)

	cookies := resp.Result().Cookies()
	if len(cookies) != 1 {
		t.Fatalf("got the cookies %v, want one", cookies)
	}
	cookie := cookies[0]
	if strings.Contains(cookie.Value, "sgt.") {
		t.Error("the cookie contains a token")
	}
	if !strings.HasPrefix(cookie.Name, "__Host-signet-") {
		t.Errorf("the cookie's name is %q, want the prefix __Host-signet-", cookie.Name)
	}
	resp.WantEqual("the cookie's HttpOnly", cookie.HttpOnly, true)
	resp.WantEqual("the cookie's Secure", cookie.Secure, true)
	resp.WantEqual("the cookie's SameSite", cookie.SameSite, http.SameSiteStrictMode)
	resp.WantEqual("the cookie's Path", cookie.Path, "/")

	session := &testSession{
		header:   data.Session,
		cookie:   cookie.Name + "=" + cookie.Value,
		accessor: data.Accessor,
		idleAt:   data.IdleAt,
		endsAt:   data.EndsAt,
	}
	session.Client = root.Anonymous().
		WithHeaders(wire.HeaderSession, session.header, "Cookie", session.cookie, "Sec-Fetch-Site", "same-origin").
		WithCheck(func(resp *resttest.Response) { resp.WantBodyOmits("sgt.") })
	return session
}

// A console session needs both halves and its own origin, and adds no right to its token's.
func TestSessionNeedsBothHalvesAndItsOrigin(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	token := root.CreateToken(`{"policies":["default"],"display_name":"ana"}`)
	b, other := openTestSession(t, root, token), openTestSession(t, root, token)
	resttest.WantEqual(t, "the idle timeout", time.Until(b.idleAt).Round(10*time.Minute), 30*time.Minute)
	resttest.WantEqual(t, "the session's lifetime", time.Until(b.endsAt).Round(time.Hour), 8*time.Hour)
	b.Get("auth/token/lookup-self").
		WantStatus(200).
		WantValue("data.display_name", "token-ana").
		WantValue("data.policies", "[default]")
	b.Post("auth/token/renew-self", nil).WantStatus(200)
	b.Post("sys/console/session/renew", nil).WantStatus(200)
	b.Get("sys/mounts").WantStatus(403)

	for _, changed := range [][]string{
		{"Cookie", ""},
		{wire.HeaderSession, ""},
		{"Cookie", other.cookie},
		{wire.HeaderSession, b.header + "AA"},
		{wire.HeaderSession, b.header + "!"},
		{"Sec-Fetch-Site", "same-site"}, {"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "none"},
	} {
		b.WithHeaders(changed...).Get("auth/token/lookup-self").WantStatus(403)
	}

	b.Post("sys/console/session", nil).WantStatus(400) // or a session could outlive its eight hours

	b.Delete("sys/console/session").WantStatus(204)
	b.Get("auth/token/lookup-self").WantStatus(403)
	other.Get("auth/token/lookup-self").WantStatus(200)
	root.As(token).Delete("sys/console/session").
		WantError(400, wire.BadRequest, "").
		WantMessage("not a console session")
	root.As(token).Post("sys/console/session/renew", nil).
		WantError(400, wire.BadRequest, "").
		WantMessage("not a console session")
	root.As(token).Post("auth/token/revoke-self", nil).WantStatus(204)
	other.Get("auth/token/lookup-self").WantStatus(403)
}

func TestSessionsThatAreRefused(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	root.Post("sys/policies/acl/machines", `{"policy":"path \"sys/console/*\" { capabilities = [\"deny\"] }"}`).
		WantStatus(204)
	open := func(tokenSettings string) *resttest.Response {
		return root.As(root.CreateToken(tokenSettings)).Post("sys/console/session", nil)
	}

	open(`{"policies":["default"],"num_uses":5}`).WantError(400, wire.BadRequest, "").WantMessage("num_uses")
	open(`{"policies":["default"],"type":"batch"}`).WantError(400, wire.BadRequest, "").WantMessage("batch token")
	open(`{"policies":["machines"]}`).WantError(403, wire.PermissionDenied, "").WantMessage("permission denied")
	root.Anonymous().Post("sys/console/session", nil).WantError(403, wire.InvalidToken, "")
	root.Post("sys/console/session?own_token=true", nil).
		WantError(400, wire.BadRequest, "").
		WantMessage("needs a token from a login by")
	root.Post("sys/console/session?own_token=perhaps", nil).
		WantError(400, wire.BadRequest, "own_token").
		WantMessage("must be true or false")

	token := root.CreateToken(`{"policies":["nothing"],"no_default_policy":true,"ttl":"1h"}`)
	var last *testSession
	for range 32 {
		last = openTestSession(t, root, token)
	}
	if left := time.Until(last.endsAt); left > time.Hour {
		t.Errorf("the session claims to outlive its token: %s", left)
	}

	root.As(token).Post("sys/console/session", nil).WantError(400, wire.BadRequest, "").WantMessage("already has 32")
	last.Post("sys/console/session/renew", nil).WantStatus(200)
	last.Delete("sys/console/session").WantStatus(204)
	openTestSession(t, root, token)

	root.Server.Config.Console = nil
	root.Post("sys/console/session", nil).WantError(400, wire.Unsupported, "").WantMessage("ui = false")
}

func TestSessionSharesTheRateLimitOfItsToken(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	token := root.CreateToken(`{"policies":["default"]}`)
	b := openTestSession(t, root, token)
	root.Post("sys/quotas/rate-limit/one", `{"path":"auth/token/lookup-self","rate":1,"interval":"1h","per":"token"}`).
		WantStatus(204)
	root.As(token).Get("auth/token/lookup-self").WantStatus(200)
	b.Get("auth/token/lookup-self").WantStatus(429)
}

func TestPathsOfTheConsole(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	status := func(url, accept string) int {
		r := httptest.NewRequest("GET", url, nil)
		r.Header.Set("Accept", accept)
		return root.Send(r).Code
	}

	for _, c := range []struct {
		url, accept string
		console     bool
	}{
		{"/ui", "", true},
		{"/ui/tokens", "", true},
		{"/", "text/html,*/*", true},
		{"/", "*/*", false},
		{"/uix", "text/html", false},
		{"/v1/ui/keys/k", "", false},
	} {
		isConsole := status(c.url, c.accept) == http.StatusTeapot
		if isConsole != c.console {
			t.Errorf("%s with Accept %q reaches the console: %t, want %t", c.url, c.accept, isConsole, c.console)
		}
	}

	root.Server.Config.LoopbackOnly = true
	if status("http://rebound.example/ui/", "") == http.StatusTeapot {
		t.Error("a development node must serve the console only under a loopback name")
	}
	resttest.WantEqual(t, "the status at localhost", status("http://localhost/ui/", ""), http.StatusTeapot)
	root.Server.Config.Console = nil
	if status("http://localhost/ui/", "") != http.StatusNotFound {
		t.Error("the console is off, but answers")
	}
}

// As an orphan, the session would also escape the expiry of its token.
func TestSessionEndsWithRevokeOrphanOfItsToken(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	token := root.CreateToken(`{"policies":["root"],"ttl":"1h"}`)
	b, child := openTestSession(t, root, token), root.As(token).CreateToken(`{"ttl":"1h"}`)
	root.Post("auth/token/revoke-orphan", `{"token":"`+token+`"}`).WantStatus(204)
	b.Get("auth/token/lookup-self").WantStatus(403)
	b.Post("sys/console/session/renew", nil).WantStatus(403)
	root.As(child).Get("auth/token/lookup-self").WantStatus(200)
}

func TestSessionIssuesJWTsAsItsToken(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	plain := root.TokenWithPolicy("signer", `path "jwt/sign/*" { capabilities = ["update"] }`)
	root.Post("jwt/issuers/acme", `{"issuer":"https://acme.example"}`).WantStatus(200)
	root.Post("jwt/issuers/acme/profiles/plain", `{}`).WantStatus(200)
	root.Post("jwt/issuers/acme/profiles/role", `{"claims":{"forced":{"role":"{{token.metadata.role_name}}"}}}`).
		WantStatus(200)
	root.Post("sys/auth/ci", `{"type":"approle"}`).WantStatus(204)
	root.Post("auth/ci/role/ops", `{"token_policies":["signer"]}`).WantStatus(204)
	login := resttest.Decode[*wire.Auth](root.Anonymous().
		Post("auth/ci/login", fmt.Sprintf(`{"role_id":%q,"secret_id":%q}`,
			root.Get("auth/ci/role/ops/role-id").
				WantStatus(200).
				Data()["role_id"], root.Post("auth/ci/role/ops/secret-id", nil).
				WantStatus(200).
				Data()["secret_id"])))

	const body = `{"sub":"ana","aud":"api"}`

	for path, token := range map[string]string{
		"jwt/sign/acme/plain": plain,
		"jwt/sign/acme/role":  login.ClientToken.Reveal(),
	} {
		want := root.As(token).Post(path, body).Claims("data.token")
		if want.Value("client_id") == "" {
			want.Errorf("client_id is missing, want a value")
		}

		got := openTestSession(t, root, token).Post(path, body).WantStatus(200).Claims("data.token")
		got.WantValue("client_id", want.Value("client_id"))
		got.WantValue("role", want.Value("role"))
	}
}

func TestDeniedSessionCanLogOutButNotRenew(t *testing.T) {
	t.Parallel()
	root := startWithConsole(t)

	token := root.CreateToken(`{"policies":["p"]}`)

	for _, denied := range []string{"sys/console/session", "sys/console/*"} {
		writeRules(t, root, "transit/*", "read")
		b := openTestSession(t, root, token)
		writeRules(t, root, denied, "deny")
		b.Post("sys/console/session/renew", nil).WantStatus(403)
		b.Post("auth/token/renew-self", nil).WantStatus(403)
		check := root.Post("sys/policies/check",
			`{"policies":["p"],"path":"sys/console/session","capability":"delete"}`).
			WantStatus(200).
			Data()
		if check["allowed"] != true {
			t.Errorf("policy check refuses the logout: %v", check)
		}
		b.Delete("sys/console/session").WantStatus(204)
		b.Get("auth/token/lookup-self").WantStatus(403)
	}

	writeRules(t, root, "transit/*", "read")
	b := openTestSession(t, root, token)
	root.Post("sys/policies/acl/p", `{"policy":"path \"sys/*\" { capabilities = [\"read\"] min_wrapping_ttl = 60 }"}`).
		WantStatus(204)
	b.Delete("sys/console/session").WantStatus(204)
}

// A token gains no room for idempotency records by opening console sessions.
func TestSessionsShareTheIdempotencyRecordsOfTheirToken(t *testing.T) {
	root := startWithSigningKey(t)

	token := root.CreateToken(`{"policies":["default"]}`)

	for range 3 {
		session := openTestSession(t, root, token)
		for range 2 { // another session's key is no repeat, but its own is
			session.WithHeaders(wire.HeaderIdempotencyKey, "k").Post("sys/console/session/renew", nil).
				WantStatus(200).
				WantBodyContains(session.accessor)
		}
	}

	accessor := root.As(token).Get("auth/token/lookup-self").WantStatus(200).Data()["accessor"].(string)
	counts := root.Server.KMS.Core.Replica.View().Dedup.OnceCount
	n, _ := counts.Get([]byte(accessor))
	resttest.WantEqual(t, "the number of the token's records", n, 3)
	resttest.WantEqual(t, "the number of callers with records", counts.Len(), 1)
}
