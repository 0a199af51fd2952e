//go:build slow

package consoletest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/oidcprovider"
)

const signOnButton = "Log in with Example Corp"

// signOn is a cluster behind a load balancer, with a real provider on another site.
type signOn struct {
	first, second *apitest.Node // the second gets the callbacks, and the first all else
	front         string        // the load balancer's URL, with a path prefix
	provider      *oidcprovider.Provider
}

func (s *signOn) redirectURI(mount string) string {
	return s.front + "/ui/vault/auth/" + mount + "/oidc/callback"
}

func startSignOn(t *testing.T) *signOn {
	c := apitest.NewCluster(t, 2, apitest.Settings("outbound { allow_loopback = true }"))
	s := &signOn{first: c.Nodes[0], second: c.Nodes[1]}
	balancer := httptest.NewServer(http.StripPrefix("/signet", &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		n := s.first
		if strings.HasSuffix(r.In.URL.Path, "/oidc/callback") {
			n = s.second
		}
		target, _ := url.Parse(n.URL())
		r.SetURL(target)
		r.Out.Host = r.In.Host
	}}))
	t.Cleanup(balancer.Close)
	s.front = balancer.URL + "/signet"
	s.provider = oidcprovider.Start(t, s.redirectURI("corp/sso"), s.redirectURI("partners"))

	n := s.first
	for mount, settings := range map[string]struct{ description, visibility, defaultRole string }{
		"corp/sso": {"Example Corp", "unauth", "release"}, "partners": {markup, "unauth", ""}, "unlisted": {"Unlisted", "hidden", ""},
	} {
		enabled := n.Must("sys/auth/"+mount, object{"type": "oidc", "description": settings.description, "config": object{"listing_visibility": settings.visibility}})
		if enabled.Status != http.StatusNoContent {
			t.Errorf("a setting with an effect gets a warning: %s", enabled)
		}
		n.Must("auth/"+mount+"/config", object{
			"oidc_discovery_url": s.provider.URL, "oidc_discovery_ca_pem": s.provider.CA, "default_role": settings.defaultRole,
			"oidc_client_id": oidcprovider.ClientID, "oidc_client_secret": oidcprovider.ClientSecret,
		})
	}
	// People cannot log in at these.
	n.Must("sys/auth/approle/tune", object{"listing_visibility": "unauth"})
	n.Must("sys/auth/jobs", object{"type": "jwt", "config": object{"listing_visibility": "unauth"}})
	n.Must("auth/jobs/config", object{"oidc_discovery_url": s.provider.URL, "oidc_discovery_ca_pem": s.provider.CA})

	n.TrackSecret("the client's secret", oidcprovider.ClientSecret)
	n.Policy("auditor", `path "sys/audit/*" { capabilities = ["read", "sudo"] }`)
	n.Must("identity/applications/people", object{})
	role := func(mount, name, key string, value any) {
		n.Must("auth/"+mount+"/role/"+name, object{
			"user_claim": "email", "oidc_scopes": "email,groups", "bound_claims": object{"groups": "release"}, "claim_mappings": object{"email": "email"},
			"allowed_redirect_uris": s.redirectURI(mount), "token_policies": "auditor", "application": "people", key: value,
		})
	}
	role("corp/sso", "release", "token_ttl", "8h")
	role("corp/sso", "cli", "allowed_redirect_uris", "http://localhost:8250/oidc/callback")
	role("corp/sso", "once", "token_num_uses", 5)
	role("partners", "guest", "token_ttl", "1h")
	return s
}

// open opens the console in a new browser.
func (s *signOn) open(t *testing.T, path string) *page {
	t.Helper()
	p := openAt(t, s.front, path)
	p.provider = s.provider.URL
	p.Call("Security.setIgnoreCertificateErrors", object{"ignore": true}, nil)
	return p
}

// atProvider signs in, and stops at the consent page.
func (p *page) atProvider(account string) {
	p.t.Helper()
	p.Fill("Account", account)
	p.Click("Sign in")
	p.Await("Deny")
}

// keepsNothingOfTheLogin checks the tab's storage and every entry of its history.
func (p *page) keepsNothingOfTheLogin() {
	p.t.Helper()
	var history struct{ Entries []struct{ URL string } }
	p.Call("Page.getNavigationHistory", nil, &history)
	for _, entry := range history.Entries {
		if strings.HasPrefix(entry.URL, p.origin) && (strings.Contains(entry.URL, "state=") || strings.Contains(entry.URL, "code=")) {
			p.t.Errorf("the history has %s", entry.URL)
		}
	}
	if kept := p.Eval(`JSON.stringify([sessionStorage, localStorage, document.cookie])`); !strings.HasPrefix(kept, "[{},") || strings.Contains(kept, "sgt.") {
		p.t.Errorf("the page keeps %s", kept)
	}
}

// wantTokens checks the number of tokens from logins at the provider.
func (s *signOn) wantTokens(t *testing.T, want int) {
	t.Helper()
	list := s.first.DoRetrying("GET", "auth/token/accessors?list=true&detail=true", s.first.Root(), nil, "X-Signet-Consistency", "strict")
	if got := strings.Count(string(list.Body), `/login"`); got != want {
		t.Errorf("%d tokens of logins, want %d: %s", got, want, list.Body)
	}
}

// The subtests run in turn, because they count the cluster's tokens and read each other's audit records.
func TestSingleSignOn(t *testing.T) {
	t.Parallel()
	s := startSignOn(t)

	t.Run("there and back", func(t *testing.T) {
		p := s.open(t, "#/audit?kind=login")
		p.Await(signOnButton)
		p.showsMarkupAsText()
		p.lacks("Unlisted", "jobs", "approle")
		p.check("login-providers")
		p.Click(signOnButton)
		p.atProvider(oidcprovider.Ana)
		p.Click("Allow")
		p.Await("Log out", "corp-sso-ana@example.com (people) logged in at")
		if got := p.Eval(`location.href + " " + document.querySelector(".me b").innerText`); got != s.front+"/ui/#/audit?kind=login corp-sso-ana@example.com" {
			t.Errorf("address and name: %s", got)
		}
		p.keepsNothingOfTheLogin()
		if log := readFile(t, s.second.AuditLog()); !strings.Contains(log, `"metadata.email":"ana@example.com"`) {
			t.Errorf("the second node did not finish the login: %s", log)
		}
		p.Reload()
		p.Await("Log out", "logged in at")
		s.wantTokens(t, 1)
		p.Click("Log out")
		p.Await("your login's token is revoked")
		s.wantTokens(t, 0)
	})

	t.Run("a typed role, and a revoked session", func(t *testing.T) {
		p := s.open(t, "#/login")
		p.Fill("Role at auth/partners", " Guest ")
		p.Press("Enter")
		p.atProvider(oidcprovider.Ana)
		p.Click("Allow")
		p.Await("partners-ana@example.com")
		p.Until(`/Session ends in (5\d minutes|1 hour)/.test(document.body.innerText)`)
		p.Until(`location.hash === "#/overview"`)
		s.first.DoRetrying("POST", "auth/token/revoke-accessor", s.first.Root(), object{"accessor": p.Eval(`JSON.parse(localStorage["signet-session"]).accessor`)})
		s.wantTokens(t, 0)
	})

	t.Run("somebody else's link", func(t *testing.T) {
		begun := s.first.Post("auth/corp/sso/oidc/auth_url", "", object{"redirect_uri": s.redirectURI("corp/sso"), "client_nonce": "the nonce of another browser"})
		link := s.provider.LogIn(t, begun.Text("data", "auth_url"), oidcprovider.Ana)
		p := s.open(t, "#/login")
		refused := func(link string) {
			t.Helper()
			p.Eval(`window.before = true`)
			p.Go(link)
			p.Until(`!window.before`)
			p.Await("This tab did not begin that login", "Not logged in")
			p.lacks("call this number")
			p.keepsNothingOfTheLogin()
		}
		begin := func() (state string) {
			p.Click(signOnButton)
			p.Await("Account")
			requests := p.Requests()
			slices.Reverse(requests)
			authURL, err := url.Parse(strings.TrimPrefix(requests[slices.IndexFunc(requests, func(r string) bool { return strings.Contains(r, "/auth?") })], "GET "))
			must(t, err)
			return url.QueryEscape(authURL.Query().Get("state"))
		}
		refused(link)
		refused(s.redirectURI("corp/sso") + "?error=locked&error_description=call+this+number")
		begin() // a login of the tab's own is under way
		refused(link)
		refused(s.redirectURI("partners") + "?code=c&state=" + begin()) // one provider has sent the tab on to another
		if slices.ContainsFunc(p.Requests(), func(r string) bool { return strings.HasPrefix(r, "POST ") && strings.HasSuffix(r, "/callback") }) {
			t.Error("the page sent a code that it had not asked for")
		}
		mixedUp := s.redirectURI("corp/sso") + "?code=c&iss=https://other.example&state=" + begin()
		p.Go(mixedUp)
		p.Await("comes from another provider")
		s.wantTokens(t, 0)
	})

	t.Run("refusals", func(t *testing.T) {
		p := s.open(t, "#/issuers")
		p.Click("Use a different role")
		p.Fill("Role at auth/corp/sso", "cli")
		p.Press("Enter")
		p.Await("allowed_redirect_uris", s.redirectURI("corp/sso"))
		p.check("login-redirect-uri")
		p.Fill("Role at auth/corp/sso", "relaese")
		p.Press("Enter")
		p.Await("could not be found", "Check the role")
		p.lacks("add this URI")

		p.Fill("Role at auth/corp/sso", "once")
		p.Press("Enter")
		p.atProvider(oidcprovider.Ana)
		p.Fill("Reason", markup)
		p.Click("Deny")
		p.Await("The provider denied the login: access_denied")
		p.Until(`document.querySelector("[role=alert]").innerText.includes("onerror")`)
		p.showsMarkupAsText()
		p.keepsNothingOfTheLogin()

		p.Click("Use a different role")
		p.Fill("Role at auth/corp/sso", "once")
		p.Press("Enter")
		p.Click("Allow")
		p.Await("num_uses", "this role's tokens cannot use the console")
		s.wantTokens(t, 0)

		p = s.open(t, "#/issuers")
		p.Click(signOnButton)
		p.atProvider(oidcprovider.Bob)
		p.Click("Allow")
		p.Await(`claim "groups" does not match`, "give an operator the request ID")
		p.check("login-refused")
		request := p.Eval(`document.querySelector("[role=alert] code:last-child").innerText`)

		operator := logIn(t, s.first, s.first.Root(), "#/audit?request_id="+request)
		operator.Await("asked to log in at", `invalid_credentials: bound_claims.groups: the token has ["staff"]`)
		operator.visit("#/audit?operation=sys/console/session/close")
		operator.Await("corp-sso-ana@example.com (people)")
		operator.Eval(`document.querySelector(".audit-records [data-row]").click()`)
		operator.Click("Fields")
		operator.Await("fields.metadata.email ana@example.com")
		operator.visit("#/access?request_id=" + request)
		operator.Await("The login was denied", "Cause bound_claims.groups Detail")
	})

	n := s.first
	n.Must("identity/applications/fleet", object{})
	n.Must("sys/auth/hosts", object{"type": "cert"})
	n.Must("auth/hosts/certs/web", object{"certificate": s.provider.CA, "allowed_dns_sans": "web.example", "application": "fleet", "token_policies": "auditor"})
	n.Must("sys/auth/pods", object{"type": "kubernetes"})
	n.Must("auth/pods/role/shop", object{"bound_service_account_names": "till", "bound_service_account_namespaces": "shop", "audience": "signet"})
	n.Must("auth/jobs/role/build", object{
		"role_type": "jwt", "user_claim": "sub", "bound_audiences": "signet", "bound_claims": object{"ref": []string{"main", markup}},
	})
	t.Run("roles of every method", func(t *testing.T) {
		p := logIn(t, n, n.Root(), "#/access?part=roles")
		p.Await("jobs/build JWT", "corp/sso/release OIDC", "pods/shop Kubernetes", "hosts/web certificate")
		for role, shown := range map[string][]string{
			"jobs/build":       {`Bound claims ref = "main" or "<img`, "signet auth jwt role read build --mount jobs"},
			"corp/sso/release": {`Bound claims groups = "release"`, "email → email", "signet auth oidc role read release --mount corp/sso"},
			"pods/shop":        {"Bound service accounts till", "signet auth kubernetes role read shop --mount pods"},
			"hosts/web":        {"Allowed DNS names web.example", "BEGIN CERTIFICATE", "signet auth cert role read web --mount hosts"},
		} {
			p.Click(role)
			p.Await(shown...)
			p.lacks("[object")
		}
		p.visit("#/access?part=roles&name=hosts/web")
		p.Await("BEGIN CERTIFICATE")
		p.check("access-roles-external")
		p.visit("#/access?who=application&name=fleet&path=sys/audit/search&capability=read")
		p.Await("the role hosts/web")
	})
}
