//go:build slow

package relyingparties

import (
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/oauth2"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/browser"
	"github.com/signet-kms/signet/test/harness/daemon"
)

// loginExample is the running example from docs/examples/login.
type loginExample struct {
	node                    *apitest.Node
	app, login, api, issuer string // URLs
	password                string // alice's
}

// startLoginExample runs the example's script against a development node, as its README says.
func startLoginExample(t *testing.T) *loginExample {
	for _, program := range []string{"nginx", "curl", "jq"} {
		tool(t, program)
	}
	// The test cache tracks only the files that this process reads.
	must(t, daemon.TrackSources("./docs/examples/login/..."))
	for _, name := range []string{"run", "nginx.conf", "app/index.html", "app/app.js", "app/oauth.js", "app/dpop.js", "app/style.css"} {
		readFile(t, filepath.Join(exampleDir, name))
	}

	n, bin := apitest.Dev(t), t.TempDir()
	must(t, os.Symlink(apitest.Binary(t), filepath.Join(bin, "signet")))
	cmd := exec.Command(exampleDir + "/run")
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "SIGNET_ADDR="+n.URL(), "SIGNET_TOKEN="+n.Root(), "CGO_ENABLED=0")
	urls := map[string]string{}
	for _, name := range []string{"APP", "LOGIN", "API"} {
		address, err := daemon.ReserveAddress()
		must(t, err)
		_, port, _ := net.SplitHostPort(address)
		cmd.Env, urls[name] = append(cmd.Env, name+"_PORT="+port), "http://"+address
	}
	log := &daemon.Log{}
	cmd.Stdout, cmd.Stderr = log, log
	apitest.EndWithTest(cmd, syscall.SIGTERM)
	must(t, cmd.Start())
	exited := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exited) }()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-exited: // Wait returns only after the script's children have closed their output
		case <-time.After(time.Minute):
			t.Error("the script or one of its servers did not stop")
		}
		log.PrintIfFailed(t, "the example")
	})
	ready, timeout := regexp.MustCompile(`Open (\S+) and log in as alice with the password (\w+)\n`), time.After(5*time.Minute)
	for {
		if m := ready.FindStringSubmatch(log.String()); m != nil {
			return &loginExample{node: n, app: m[1], login: urls["LOGIN"], api: urls["API"], issuer: n.URL() + "/issuers/acme", password: m[2]}
		}
		select {
		case <-exited:
			t.Fatal("the script ended")
		case <-timeout:
			t.Fatal("the script did not become ready")
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func TestLoginExample(t *testing.T) {
	t.Parallel()
	x := startLoginExample(t)
	t.Run("the login server refuses bad requests", x.testRefusals)
	t.Run("the login server follows OpenID Connect", x.testOpenID)
	t.Run("the login server meets the Basic OP requirements", x.testBasicOP)
	t.Run("a client can log the user out", x.testEndSession)
	t.Run("the API checks the JWT itself", x.testAPI)
	t.Run("the pages work in a browser", x.testPages)
}

// loginExampleFaults wraps the page's fetch. It records the tokens that the page sends, and
// applies the next of window.faults to each refresh. With "lost" and 409, Signet gets the request.
// The page's pauses between attempts are skipped.
const loginExampleFaults = `{
	const realFetch = fetch, realTimeout = setTimeout;
	window.faults = [], window.sent = [];
	window.setTimeout = (f) => realTimeout(f);
	window.fetch = async (url, options) => {
		window.accessToken = options?.headers?.get("Authorization")?.replace("DPoP ", "") ?? window.accessToken;
		const token = options?.body?.get("refresh_token");
		if (!token) return realFetch(url, options);
		sent.push(token);
		const fault = faults.shift();
		if (!fault) return realFetch(url, options);
		if (fault === "lost" || fault === 409) await realFetch(url, options);
		if (fault === "lost") throw new TypeError("lost");
		return new Response(fault === 400 ? "a proxy's page" : '{"error":"temporarily_unavailable"}', {status: fault});
	};
}`

func (x *loginExample) testPages(t *testing.T) {
	tool(t, "chromium")
	chromium, err := browser.Start()
	must(t, err)
	t.Cleanup(chromium.Close)
	app := chromium.Open(t)
	app.Go(x.app)
	want := func(what, script, value string) {
		t.Helper()
		if got := app.Eval(script); got != value {
			t.Fatalf("%s: got %s, want %s", what, got, value)
		}
	}
	// press clears the page's log first, so that earlier lines cannot satisfy the wait.
	press := func(label string, texts ...string) {
		t.Helper()
		app.Eval(`document.getElementById("log").replaceChildren()`)
		app.Click(label)
		app.Await(texts...)
	}
	beginLogin := func() {
		t.Helper()
		app.Click("Log in with Acme")
		app.Await("The application shop asks to", "See your orders")
	}

	// Log in, and call the API.
	app.Click("Log in with Acme")
	app.Await("Log in to Acme")
	app.Eval(fmt.Sprintf(`document.forms[0].username.value = "alice"; document.forms[0].password.value = %q`, x.password))
	app.Click("Log in")
	app.Await("The application shop asks to", "See your orders")
	app.Click("Allow")
	app.Await("You are logged in as alice")
	want("URL after the login", `location.href`, x.app)
	press("Load orders", "/api/orders: status 200", "Orders of user:alice")

	// Refresh, also through failures that must not log the user out.
	app.Eval(loginExampleFaults)
	app.Eval(`for (const _ of [1, 2]) document.getElementById("refresh").click()`)
	app.Until(`document.getElementById("log").textContent.split("Refreshed the tokens").length === 3`)
	want("requests for two concurrent refreshes", `sent.length`, "1")
	app.Eval(`faults = [503, 409, 400]`)
	press("Refresh tokens", "Trying again: status 503", "Trying again: status 409", "Trying again: status 400", "Refreshed the tokens")
	press("Refresh tokens", "Refreshed the tokens")
	app.Eval(`faults = ["lost", 503, 503, 503, 503, 503]`)
	press("Refresh tokens", "Trying again: lost", "Failed: status 503", "You are logged in")
	press("Refresh tokens", "Refreshed the tokens")
	want("different refresh tokens sent", `new Set(sent).size`, "4")
	press("Load orders", "/api/orders: status 200", "Orders of user:alice")

	// The token is opaque and useless without the key, which no script can read. The API does not take it.
	token := app.Eval(`accessToken`)
	if !strings.HasPrefix(token, "sgo.") {
		t.Errorf("the access token is not opaque: %s", token)
	}
	for _, at := range []string{x.app + "api/orders", x.api + "/api/orders", x.issuer + "/userinfo"} {
		for _, scheme := range []string{"Bearer ", "DPoP "} {
			if r := newVisitor(t, nil).do("GET", at, "", "Authorization", scheme+token, "X-Signet-Token", token); r.StatusCode != http.StatusUnauthorized {
				t.Errorf("%s with a copied %stoken: %s", at, scheme, r.Status)
			}
		}
	}
	want("export of the key", `new Promise((resolve) => {
		indexedDB.open("dpop").onsuccess = (e) => e.target.result.transaction("keys").objectStore("keys").get("key").onsuccess =
			(e) => resolve(crypto.subtle.exportKey("jwk", e.target.result.privateKey).then(() => "exported", () => "refused"));
	})`, "refused")

	// With a wrong clock, the page takes the nonces of the gateway and of the token endpoint.
	app.Eval(`{ const now = Date.now; Date.now = () => now() - 3600_000 }`)
	press("Load orders", "/api/orders: status 200", "Orders of user:alice")
	press("Refresh tokens", "Refreshed the tokens")
	if text := app.Text(); strings.Contains(text, "Trying again") {
		t.Errorf("a nonce counts as a failure: %s", text)
	}
	press("Load orders", "/api/orders: status 200")

	// After a 401, the page refreshes and repeats the request.
	x.node.Must("jwt/revoke/acme", object{"token": app.Eval(`accessToken`)})
	press("Load orders", "/api/orders: status 401", "/api/orders: status 200")
	want("stored data", `localStorage.length + sessionStorage.length + document.cookie.length`, "0")

	// Withdraw consent in another tab.
	account := app.NewTab()
	account.Go(app.Eval(`document.getElementById("account").href`))
	account.Await("shop", "See your orders")
	account.Click("Withdraw access")
	account.Await("No application has access")
	press("Load orders", "/api/orders: status 401", "Refused: invalid_grant", "You are logged out")
	want("orders after the withdrawal", `document.getElementById("orders").textContent`, "")

	// The page accepts only the response to its own request, from its own issuer.
	beginLogin()
	app.Click("Deny")
	app.Await("Refused: access_denied", "You are logged out")
	for _, c := range []struct{ state, iss, text string }{
		{`"other"`, x.issuer, "Failed: this tab did not begin that login"},
		{`new URLSearchParams(location.search).get("state")`, x.issuer + "2", "Failed: the response is from another issuer"},
	} {
		beginLogin()
		app.Eval(fmt.Sprintf(`setTimeout(() => location.assign(%q + "?" + new URLSearchParams({code: "x", state: %s, iss: %q})))`, x.app, c.state, c.iss))
		app.Await(c.text, "You are logged out")
	}

	// Logging out revokes the refresh token, and keeps the grant.
	beginLogin()
	app.Click("Allow")
	app.Await("You are logged in as alice")
	press("Log out", "Revoked the tokens", "You are logged out")
	grants, err := x.node.Client(x.node.Root()).JWT().Grants(t.Context(), "acme", "user:alice")
	if err != nil || len(grants) != 1 || grants[0].RefreshTokens != 0 {
		t.Errorf("grants after the logout: %+v, %v", grants, err)
	}
}

// loginExampleVisitor sends requests to the login server.
type loginExampleVisitor struct {
	visitor
	x *loginExample
}

// send posts the form, or sends a GET if it is empty, and checks the status and the framing headers.
func (v loginExampleVisitor) send(status int, path, form string, headers ...string) (http.Header, string) {
	v.t.Helper()
	method := http.MethodPost
	if form == "" {
		method = http.MethodGet
	}
	r := v.do(method, v.x.login+path, form, headers...)
	if r.StatusCode != status {
		v.t.Fatalf("%s %s: status %d, want %d: %s", method, path, r.StatusCode, status, r.text)
	}
	if r.Header.Get("X-Frame-Options") != "DENY" || !strings.Contains(r.Header.Get("Content-Security-Policy"), "frame-ancestors 'none'") {
		v.t.Errorf("%s %s can be framed: %v", method, path, r.Header)
	}
	return r.Header, r.text
}

func (v loginExampleVisitor) sees(text, path, form string) {
	v.t.Helper()
	if _, body := v.send(200, path, form); !strings.Contains(body, text) {
		v.t.Errorf("%s lacks %q: %s", path, text, body)
	}
}

// redirected returns the parameters with which the login server sends the browser to the client.
func (v loginExampleVisitor) redirected(path, form string) url.Values {
	v.t.Helper()
	h, _ := v.send(303, path, form)
	target, query, _ := strings.Cut(h.Get("Location"), "?")
	q, err := url.ParseQuery(query)
	if err != nil || target != v.x.app || q.Get("state") != "a&b=<c>" || q.Get("iss") != v.x.issuer {
		v.t.Errorf("%s redirects to %s", path, h.Get("Location"))
	}
	return q
}

func (v loginExampleVisitor) refused(want, path, form string) {
	v.t.Helper()
	if q := v.redirected(path, form); q.Get("error") != want || q.Has("code") {
		v.t.Errorf("%s: got %v, want the error %s", path, q, want)
	}
}

// authorize returns the path of a valid authorization request, with one parameter changed.
func (x *loginExample) authorize(name string, values ...string) string {
	q := url.Values{
		"response_type": {"code"}, "client_id": {"shop"}, "redirect_uri": {x.app}, "scope": {"orders:read"}, "state": {"a&b=<c>"},
		"code_challenge": {"E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"}, "code_challenge_method": {"S256"},
	}
	q[name] = values
	return "/authorize?" + q.Encode()
}

func (x *loginExample) testRefusals(t *testing.T) {
	v := loginExampleVisitor{newVisitor(t, nil), x}
	valid, credentials, allow := x.authorize(""), "username=alice&password="+x.password, "decision=allow"
	fromOtherOrigin := func(path, form string) {
		t.Helper()
		v.send(403, path, form, "Sec-Fetch-Site", "same-site")
		v.send(403, path, form, "Origin", strings.TrimSuffix(x.app, "/"))
	}

	// Without a login, there is no redirect and no consent.
	v.sees("Log in to Acme", x.authorize("response_type", "token"), "")
	v.send(403, valid, "username=alice&password=wrong")
	v.send(403, valid, "username=nobody&password=")
	if _, body := v.send(403, valid, "username="+url.QueryEscape(`"><script>`)); !strings.Contains(body, "&#34;&gt;&lt;script&gt;") {
		t.Errorf("the name is not escaped: %s", body)
	}
	fromOtherOrigin(valid, credentials)
	v.sees("Log in to Acme", valid, allow)

	h, _ := v.send(303, valid, credentials)
	if cookie := h.Get("Set-Cookie"); h.Get("Location") != valid || !strings.Contains(cookie, "HttpOnly") || !strings.Contains(cookie, "SameSite=Lax") {
		t.Errorf("response to the login: %v", h)
	}

	// An unknown client or redirect URI gets an error page.
	for _, path := range []string{
		x.authorize("client_id"), x.authorize("client_id", "other"), x.authorize("client_id", "../clients/shop"),
		x.authorize("redirect_uri"), x.authorize("redirect_uri", x.app+"x"), x.authorize("redirect_uri", x.login+"/account"),
		x.authorize("redirect_uri", "http://127.0.0.1:80@shop.example/"), x.authorize("redirect_uri", "http://localhost:80/"),
		x.authorize("redirect_uri", x.app, x.login+"/"),
	} {
		v.send(400, path, "")
		v.send(400, path, allow)
	}

	// Other errors go to the client.
	for _, c := range []struct{ path, form, want string }{
		{x.authorize("response_type", "token"), allow, "unsupported_response_type"},
		{x.authorize("code_challenge"), allow, "invalid_request"},
		{x.authorize("code_challenge_method", "plain"), allow, "invalid_request"},
		{x.authorize("scope"), allow, "invalid_scope"},
		{x.authorize("scope", "admin"), allow, "invalid_scope"},
		{x.authorize("request", "e30.e30."), allow, "request_not_supported"},
		{x.authorize("request_uri", x.app), allow, "request_uri_not_supported"},
		{x.authorize("response_mode", "fragment"), allow, "invalid_request"},
		{x.authorize("prompt", "none consent"), "", "invalid_request"},
		{x.authorize("nonce", strings.Repeat("n", 513)), allow, "invalid_request"},
		{x.authorize("dpop_jkt", "short"), allow, "invalid_request"},
		{x.authorize("id_token_hint", "x"), allow, "login_required"},
		{valid, "decision=deny", "access_denied"},
	} {
		v.refused(c.want, c.path, c.form)
	}

	// Only a POST from the server's own pages gives or withdraws consent.
	fromOtherOrigin(valid, allow)
	v.sees("Allow access?", x.authorize("decision", "allow"), "")
	v.sees("No application has access", "/account", "")
	if q := v.redirected(valid, allow); !strings.HasPrefix(q.Get("code"), "sgc.") {
		t.Errorf("no code in %v", q)
	}
	fromOtherOrigin("/account", "withdraw=shop")
	v.send(303, "/account", "withdraw=")
	v.sees("Withdraw access", "/account?withdraw=shop", "")
	v.send(303, "/account", "withdraw=shop")
	v.sees("No application has access", "/account", "")

	fromOtherOrigin("/logout", "x=")
	v.send(303, "/logout", "x=")
	v.sees("Log in to Acme", "/account", "")
}

// testOpenID covers OpenID Connect Core 1.0, section 3.1.2, with a client that has a secret.
func (x *loginExample) testOpenID(t *testing.T) {
	secret := register(x.node, "wiki", object{"redirect_uris": []string{x.app}})
	wiki := func(more ...string) string {
		q := url.Values{"scope": {"openid email offline_access"}}
		for i := 0; i < len(more); i += 2 {
			q.Set(more[i], more[i+1])
		}
		return strings.Replace(x.authorize("scope"), "client_id=shop", "client_id=wiki", 1) + "&" + q.Encode()
	}
	config := oauth2.Config{ClientID: "wiki", ClientSecret: secret, RedirectURL: x.app, Endpoint: oauth2.Endpoint{TokenURL: x.issuer + "/token"}}
	redeem := func(q url.Values) (*oauth2.Token, object) {
		t.Helper()
		token, err := config.Exchange(t.Context(), q.Get("code"), oauth2.VerifierOption("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"))
		must(t, err)
		_, claims := decode(t, idTokenOf(token))
		return token, claims
	}
	v := loginExampleVisitor{newVisitor(t, nil), x}
	credentials, silent := "username=alice&password="+x.password, wiki("prompt", "none")

	// A request may be posted from another site. That is no login and no consent.
	if h, _ := v.send(303, "/authorize", "client_id=wiki&decision=allow", "Sec-Fetch-Site", "cross-site"); h.Get("Location") != "/authorize?client_id=wiki&decision=allow" {
		t.Errorf("a posted request continues at %s", h.Get("Location"))
	}

	v.refused("login_required", silent, "")
	v.sees(`value="alice"`, wiki("login_hint", "alice"), "")
	v.send(303, wiki(), credentials)
	v.refused("consent_required", silent, "")
	phone, first := redeem(v.redirected(wiki("nonce", "n-1"), "decision=allow"))
	if first["nonce"] != "n-1" || first["email"] != "alice@example.com" || first["name"] != nil || first["sid"] == nil || phone.Extra("scope") != "openid email" {
		t.Errorf("the scope is %q, and the ID token has %v", phone.Extra("scope"), first)
	}

	// Consent is remembered, but not for more scopes, or for a client without a secret.
	for _, path := range []string{wiki(), silent, wiki("max_age", "3600"), wiki("prompt", "none", "id_token_hint", idTokenOf(phone))} {
		if _, claims := redeem(v.redirected(path, "")); claims["auth_time"] != first["auth_time"] || claims["sid"] != first["sid"] {
			t.Errorf("%s: the ID token has %v, and the first had %v", path, claims, first)
		}
	}
	v.sees("Allow access?", wiki("prompt", "consent"), "")
	v.sees("See your name", wiki("scope", "openid profile"), "")
	v.redirected(x.authorize(""), "decision=allow")
	v.refused("consent_required", x.authorize("prompt", "none"), "")
	bob := x.node.Must("jwt/grant/acme/access", object{"client_id": "wiki", "sub": "user:bob", "scope": "openid"})
	v.refused("login_required", wiki("id_token_hint", bob.Text("data", "id_token")), "")

	// A client can demand a new login. The session stays the same.
	v.refused("login_required", wiki("prompt", "none", "max_age", "0"), "")
	for _, path := range []string{wiki("prompt", "login"), wiki("prompt", "select_account"), wiki("max_age", "0"), wiki("max_age", "soon")} {
		v.sees("Log in to Acme", path, "decision=allow")
		began := time.Now().Unix()
		h, _ := v.send(303, path, credentials)
		if _, claims := redeem(v.redirected(h.Get("Location"), "")); claims["auth_time"].(float64) < float64(began) || claims["sid"] != first["sid"] {
			t.Errorf("%s at %d: the ID token has %v", path, began, claims)
		}
	}

	// A logout ends the logins of this browser only.
	other := loginExampleVisitor{newVisitor(t, nil), x}
	other.send(303, wiki(), credentials)
	laptop, _ := redeem(other.redirected(wiki(), ""))
	v.send(303, "/logout", "x=")
	for token, works := range map[*oauth2.Token]bool{phone: false, laptop: true} {
		if _, err := config.TokenSource(t.Context(), &oauth2.Token{RefreshToken: token.RefreshToken}).Token(); (err == nil) != works {
			t.Errorf("a refresh should work: %t; got %v", works, err)
		}
	}
	other.send(303, "/account", "withdraw=wiki")
	other.send(303, "/account", "withdraw=shop")
}

// The gateway asks for no scope, so only the API can give the 403.
func (x *loginExample) testAPI(t *testing.T) {
	v := newVisitor(t, nil)
	for scope, want := range map[string]int{"orders:read": http.StatusOK, "orders:write": http.StatusForbidden} {
		token := x.node.Must("jwt/sign/acme/access", object{"sub": "user:carol", "scope": scope}).Text("data", "token")
		if r := v.do("GET", x.app+"api/orders", "", "Authorization", "Bearer "+token, "X-Signet-Token", "forged"); r.StatusCode != want {
			t.Errorf("with the scope %s: %s, want %d", scope, r.Status, want)
		}
	}
	if r := v.do("GET", x.api+"/api/orders", "", "X-Signet-Subject", "user:alice"); r.StatusCode != http.StatusUnauthorized {
		t.Errorf("around the gateway, without a JWT: %s", r.Status)
	}
}
