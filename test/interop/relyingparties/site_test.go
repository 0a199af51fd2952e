//go:build slow

package relyingparties

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"path"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/daemon"
)

const (
	password = "password-of-alice"
	callback = "https://127.0.0.1/callback" // never requested
)

// site is the issuer acme on three nodes, with the example's login server. A balancer with TLS is in front
// of both, so no relying party has to relax a check.
type site struct {
	node     *apitest.Node // for the setup
	front    *httptest.Server
	balancer *balancer
	issuer   string // URL
	caFile   string // the front's certificate
}

// startSite starts a site whose issuer signs with ES256, and whose access tokens are opaque.
func startSite(t *testing.T) *site {
	cluster := apitest.NewCluster(t, 3, apitest.Durability("os"))
	s := &site{node: cluster.Leader(), balancer: &balancer{turns: map[string]int{}, served: map[string][]int{}}}
	for _, n := range cluster.Nodes {
		s.balancer.nodes = append(s.balancer.nodes, n.Address())
	}
	login, dir := daemon.AddressForTest(t), t.TempDir()
	mux := http.NewServeMux()
	mux.Handle("/authorize", httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: login}))
	mux.Handle("/", &httputil.ReverseProxy{Transport: s.balancer, Rewrite: func(r *httputil.ProxyRequest) {
		for _, name := range []string{"X-Forwarded-Host", "X-Forwarded-Proto"} { // a gateway's, which the proxy drops
			r.Out.Header[name] = r.In.Header[name]
		}
	}})
	s.front = httptest.NewTLSServer(mux)
	t.Cleanup(s.front.Close)
	s.issuer = s.front.URL + "/issuers/acme"
	s.caFile = writeFile(t, dir, "ca.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.front.Certificate().Raw})))

	s.node.Must("jwt/issuers/acme", object{"issuer": s.issuer, "authorization_endpoint": s.front.URL + "/authorize", "jwks_max_age": 1})
	s.node.Must("jwt/issuers/acme/profiles/access", object{
		"audience": []string{"api://orders"}, "scopes": []string{"openid", "profile", "email", "groups", "orders:read"}, "format": "opaque",
	})
	s.node.Policy("login", `
		path "jwt/issuers/acme"           { capabilities = ["read"] }
		path "jwt/issuers/acme/clients/*" { capabilities = ["read"] }
		path "jwt/grant/acme/access"      { capabilities = ["update"] }
		path "jwt/grants/acme"            { capabilities = ["update"] }`)
	serve(t, "the login server", login, []string{"SIGNET_ADDR=" + s.node.URL(), "SIGNET_TOKEN=" + s.node.NewToken("login")},
		build(t, "./docs/examples/login"), "-listen", login, "-users", writeFile(t, dir, "users.txt", "alice:"+password))
	return s
}

func build(t *testing.T, pkg string) string {
	binary, err := daemon.Build(daemon.BuildOptions{Package: pkg})
	must(t, err)
	return binary
}

// startGateway starts the example's API behind the example's nginx, with TLS, and returns the URL of the orders.
func (s *site) startGateway(t *testing.T) string {
	nginx, dir := tool(t, "nginx"), t.TempDir()
	gateway, api := daemon.AddressForTest(t), daemon.AddressForTest(t)
	serve(t, "the API", api, []string{"SSL_CERT_FILE=" + s.caFile}, build(t, "./docs/examples/login/orders"), "-listen", api, "-issuer", s.issuer)

	s.node.Policy("gateway", `
		path "jwt/authorize/acme" { capabilities = ["update"] }
		path "jwt/unwrap/acme"    { capabilities = ["update"] }`)
	writeFile(t, dir, "signet-token.conf", fmt.Sprintf("proxy_set_header X-Vault-Token %q;", s.node.NewToken("gateway")))
	key, err := x509.MarshalPKCS8PrivateKey(s.front.TLS.Certificates[0].PrivateKey)
	must(t, err)
	keyFile := writeFile(t, dir, "tls.key", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	conf := strings.NewReplacer(
		"listen @APP@", fmt.Sprintf("listen %s ssl; ssl_certificate %s; ssl_certificate_key %s", gateway, s.caFile, keyFile),
		"@APP@", gateway, "@API@", api, "@SIGNET@", s.front.URL,
	).Replace(readFile(t, exampleDir+"/nginx.conf"))
	serve(t, "nginx", gateway, nil, nginx, "-p", dir, "-c", writeFile(t, dir, "nginx.conf", conf), "-e", "stderr", "-g", "daemon off; master_process off;")
	return "https://" + gateway + "/api/orders"
}

// logIn follows an authorization request as alice, who allows it. It returns the URL at the client,
// without opening it.
func (s *site) logIn(v visitor, at string) *url.URL {
	v.t.Helper()
	for range 3 {
		r := v.do("GET", at, "")
		if r.StatusCode == http.StatusOK { // the login form or the consent form
			form := "decision=allow"
			if strings.Contains(r.text, `name="password"`) {
				form = "username=alice&password=" + password
			}
			r = v.do("POST", at, form)
		}
		next, err := r.Location()
		if err != nil {
			v.t.Fatalf("the login server answers %s: %s", r.Status, r.text)
		}
		if at = next.String(); next.Path != "/authorize" {
			return next
		}
	}
	v.t.Fatal("the login does not end")
	return nil
}

// balancer sends the requests for each path to the nodes in turn, so that a nonce or a refresh token is
// used at another node than the one that made it.
type balancer struct {
	nodes     []string
	transport http.Transport

	mu     sync.Mutex
	turns  map[string]int   // path → requests so far
	served map[string][]int // last segment of a path → the nodes that answered with 200
}

// RoundTrip tries the next node after a 503, which a busy machine can cause.
func (b *balancer) RoundTrip(r *http.Request) (*http.Response, error) {
	var body []byte
	if r.Body != nil {
		body, _ = io.ReadAll(r.Body) // a short body fails at the node
	}
	for deadline := time.Now().Add(timeout); ; time.Sleep(50 * time.Millisecond) {
		b.mu.Lock()
		b.turns[r.URL.Path]++
		node := b.turns[r.URL.Path] % len(b.nodes)
		b.mu.Unlock()
		out := r.Clone(r.Context())
		out.URL.Scheme, out.URL.Host, out.Body, out.Close = "http", b.nodes[node], io.NopCloser(bytes.NewReader(body)), true
		if len(body) == 0 {
			out.Body = nil
		}
		resp, err := b.transport.RoundTrip(out)
		if err != nil {
			return nil, err
		}
		if resp.StatusCode == http.StatusServiceUnavailable && time.Now().Before(deadline) {
			_ = resp.Body.Close()
			continue
		}
		if resp.StatusCode == http.StatusOK {
			b.mu.Lock()
			b.served[path.Base(r.URL.Path)] = append(b.served[path.Base(r.URL.Path)], node)
			b.mu.Unlock()
		}
		return resp, nil
	}
}

// take returns what the nodes have served since the last call.
func (b *balancer) take() (served map[string][]int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	served, b.served = b.served, map[string][]int{}
	return served
}

// runScript runs a relying party's script in dir. The script reads its settings from the environment, and makes its
// own assertions.
func (s *site) runScript(t *testing.T, dir, interpreter, script string, settings object) {
	t.Helper()
	all := object{"issuer": s.issuer, "password": password, "callback": callback}
	maps.Copy(all, settings)
	text, err := json.Marshal(all)
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 2*timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, interpreter, script)
	cmd.Dir = dir
	cmd.Env = []string{"NODE_EXTRA_CA_CERTS=" + s.caFile, "REQUESTS_CA_BUNDLE=" + s.caFile, "SETTINGS=" + string(text)}
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
