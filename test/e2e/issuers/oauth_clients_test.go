//go:build slow

package issuers_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

const (
	oauthLibRFC8414  = "oauth-authorization-server"
	oauthLibOpenID   = "openid-configuration"
	oauthLibAudience = "api://orders"
	oauthLibScope    = "orders:read orders:write"
	oauthLibRedirect = "https://shop.example/callback" // never requested
)

// oauthLib describes a client library. Each has all three grants.
type oauthLib struct {
	name       string
	lacks      []string            // steps of oauthLibSteps that the library has no function for
	detects    bool                // by default it finds the method of authentication by trying
	objections map[string][]string // discovery document → expected errors of the library's validator
}

// Unmodified client libraries get, refresh, introspect and revoke tokens, and find every endpoint in
// the issuer's metadata. The node and the login server use TLS, so no library's checks are relaxed.
// With -v, the test logs a table of the results.
func TestOAuthClients(t *testing.T) {
	t.Parallel()
	cert, key := fixture.Certificate(t)
	issuer := newOAuthLibIssuer(t, cert, key)

	t.Run("JavaScript", func(t *testing.T) {
		driver := oauthLibNode(t, cert)
		issuer.test(t, driver, oauthLib{name: "oauth4webapi"})
		issuer.test(t, driver, oauthLib{name: "openid-client", lacks: []string{"RFC 9068"}})
	})
	t.Run("Go", func(t *testing.T) {
		issuer.test(t, oauthLibGolang(t, issuer.n), oauthLib{name: "x/oauth2", lacks: []string{"introspection", "revocation", "RFC 9068"}, detects: true})
	})
	t.Run("Python", func(t *testing.T) {
		// OpenID Connect Discovery, section 3, wants RS256 from every provider. An issuer names only the
		// algorithm of its key, here ES256, because verifiers take the list as the algorithms to accept.
		issuer.test(t, oauthLibPython(t, cert), oauthLib{name: "Authlib", lacks: []string{"RFC 9068"}, objections: map[string][]string{
			oauthLibOpenID: {`"RS256" MUST be included in "id_token_signing_alg_values_supported"`},
		}})
	})
	t.Log(issuer.table())
}

// oauthLibIssuer is an issuer with a login server, and a client for each method of authentication.
type oauthLibIssuer struct {
	t       *testing.T
	n       *apitest.Node
	url     string
	clients []oauthLibSettings
	rows    []string // of the table, with tabs between the cells
}

func newOAuthLibIssuer(t *testing.T, cert, key string) *oauthLibIssuer {
	n := apitest.New(t, apitest.TLS(cert, key), apitest.Durability("os"))
	i := &oauthLibIssuer{t: t, n: n, url: n.URL() + "/issuers/acme"}

	pair, err := tls.LoadX509KeyPair(cert, key)
	apitest.NoError(t, err)
	login := httptest.NewUnstartedServer(i.loginHandler(n.Allow("login", "jwt/grant/acme/access", "update")))
	login.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	login.StartTLS()
	t.Cleanup(login.Close)

	n.Must("jwt/issuers/acme", object{"issuer": i.url, "authorization_endpoint": login.URL + "/authorize"})
	n.Must("jwt/issuers/acme/profiles/access", object{"audience": []string{oauthLibAudience}, "scopes": strings.Fields(oauthLibScope)})
	n.Policy("backend", `
		path "jwt/sign/acme/access" { capabilities = ["update"] }
		path "jwt/introspect/acme"  { capabilities = ["update"] }`)
	for _, method := range []string{"client_secret_basic", "client_secret_post", "none"} {
		// In HTTP Basic, some libraries percent-encode "-" and "_", and others do not.
		s := oauthLibSettings{Issuer: i.url, Method: method, ID: "shop-" + method, RedirectURI: oauthLibRedirect}
		grants := []string{"authorization_code", "refresh_token"}
		n.Must(fixture.ApplicationsPath+s.ID, object{})
		if method != "none" {
			s.Secret = fixture.NewMachine(t, n, s.ID, object{"application": s.ID, "token_policies": "backend"}).SecretID
			grants = append(grants, "client_credentials")
		}
		apitest.WantStatus(t, n.DoRetrying("PUT", "jwt/issuers/acme/clients/"+s.ID, n.Root(), object{
			"grant_types": grants, "profiles": []string{"access"}, "redirect_uris": []string{s.RedirectURI},
			"token_endpoint_auth_method": method, "dpop_bound_access_tokens": false,
		}), 200)
		i.clients = append(i.clients, s)
	}
	return i
}

// loginHandler returns an authorization endpoint at which the user in login_hint always consents.
func (i *oauthLibIssuer) loginHandler(token string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		q := r.URL.Query()
		reply, err := i.post("jwt/grant/acme/access", token, object{
			"client_id": q.Get("client_id"), "sub": q.Get("login_hint"), "scope": q.Get("scope"), "redirect_uri": q.Get("redirect_uri"),
			"code_challenge": q.Get("code_challenge"), "code_challenge_method": q.Get("code_challenge_method"),
		})
		code := reply.Text("data", "code")
		if code == "" {
			http.Error(w, fmt.Sprint(reply, err), http.StatusBadGateway)
			return
		}
		i.n.TrackSecret("a code", code)
		http.Redirect(w, r, q.Get("redirect_uri")+"?"+url.Values{"code": {code}, "state": {q.Get("state")}, "iss": {i.url}}.Encode(), http.StatusFound)
	}
}

// post sends a request from any goroutine, and repeats it while the node is unavailable.
func (i *oauthLibIssuer) post(path, token string, body object) (apitest.Reply, error) {
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) {
		r, err := i.n.Send("POST", path, token, body)
		if r.Status != http.StatusServiceUnavailable && r.Status != http.StatusConflict || !i.mayRetry(deadline) {
			return r, err
		}
	}
}

// mayRetry reports whether a request may be repeated. After one failure it may not, so that a permanent
// 503 does not make every run wait for its deadline.
func (i *oauthLibIssuer) mayRetry(deadline time.Time) bool {
	return time.Now().Before(deadline) && !i.t.Failed()
}

// test runs a library as each client, with each discovery document.
func (i *oauthLibIssuer) test(t *testing.T, driver oauthLibDriver, lib oauthLib) {
	run := func(label string, s oauthLibSettings) {
		for _, s.Document = range []string{oauthLibRFC8414, oauthLibOpenID} {
			t.Run(lib.name+"/"+label+"/"+s.Document, func(t *testing.T) {
				r := &oauthLibRun{t: t, issuer: i, driver: driver, lib: lib, settings: s}
				defer i.addRow(r, label)
				r.runSteps()
			})
		}
	}
	for _, s := range i.clients {
		method := s.Method
		run(method, s)
		if s.Method = ""; lib.detects && method != "client_secret_post" { // it tries HTTP Basic first, even without a secret
			run(method+",detected", s)
		}
	}
}

// addRow adds a run to the table. Equal results with both documents share a row.
func (i *oauthLibIssuer) addRow(r *oauthLibRun, label string) {
	if r.t.Failed() {
		r.results = append(r.results, "FAILED")
	}
	row := func(document string) string {
		return strings.Join(append([]string{r.lib.name, r.version, label, document}, r.results...), "\t")
	}
	if at := slices.Index(i.rows, row(oauthLibRFC8414)); at >= 0 {
		i.rows[at] = row("both")
	} else {
		i.rows = append(i.rows, row(r.settings.Document))
	}
}

func (i *oauthLibIssuer) table() string {
	var out strings.Builder
	w := tabwriter.NewWriter(&out, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "\nlibrary\tversion\tauthentication\tmetadata")
	for _, step := range oauthLibSteps() {
		fmt.Fprint(w, "\t", step.name)
	}
	fmt.Fprint(w, "\n", strings.Join(i.rows, "\n"), "\n")
	_ = w.Flush() // a strings.Builder does not fail
	return out.String() + "An error code is the expected refusal; - means that the library or the client has no such function."
}
