//go:build slow

package foreign

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/testca"
)

type object = map[string]any

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// mockServer is a running testdata/issuer.mjs.
type mockServer struct {
	t       *testing.T
	url, ca string
	client  *http.Client
}

func startMockServer(t *testing.T) *mockServer {
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	npm := exec.Command("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier", "--prefer-offline", "--engine-strict")
	npm.Dir = t.TempDir()
	must(t, os.CopyFS(npm.Dir, os.DirFS("testdata")))
	if out, err := npm.CombinedOutput(); bytes.Contains(out, []byte("EINTEGRITY")) || bytes.Contains(out, []byte("EUSAGE")) {
		t.Fatalf("the lock file does not match package.json or a package: %s", out)
	} else if err != nil {
		t.Skipf("npm ci needs Node.js 20, and a registry or a filled cache: %v: %s", err, out)
	}

	cert := (*testca.Cert)(nil).CA(t, "issuer", func(c *testca.Cert) { c.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)} })
	key, err := x509.MarshalPKCS8PrivateKey(cert.Key)
	must(t, err)
	node := exec.Command("node", "issuer.mjs")
	node.Dir, node.Stderr = npm.Dir, t.Output()
	node.Env = append(os.Environ(), "TLS_CERT="+cert.PEM(), "TLS_KEY="+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
	stdin, err := node.StdinPipe()
	must(t, err)
	stdout, err := node.StdoutPipe()
	must(t, err)
	must(t, node.Start())
	t.Cleanup(func() {
		_ = stdin.Close()
		_ = node.Wait()
	})
	address, err := bufio.NewReader(stdout).ReadString('\n')
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(cert.PEM()))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}
	return &mockServer{t, strings.TrimSpace(address), cert.PEM(), &http.Client{Transport: transport, Timeout: time.Minute}}
}

// post returns the access token of the response, if it has one.
func (s *mockServer) post(path string, form url.Values) string {
	resp, err := s.client.PostForm(s.url+path, form)
	must(s.t, err)
	defer resp.Body.Close()
	var body struct {
		Token string `json:"access_token"`
	}
	must(s.t, json.NewDecoder(resp.Body).Decode(&body))
	return body.Token
}

func TestMockServerRotatesHangsAndComesBack(t *testing.T) {
	t.Parallel()
	idp := startMockServer(t)
	c := apitest.NewCluster(t, 3, apitest.Settings("outbound { allow_loopback = true }"))
	follower := c.Followers()[0]
	sdk := follower.Client(follower.Root()).JWT()
	write := func() {
		written, err := sdk.WriteForeignIssuer(t.Context(), "corp", wire.ForeignIssuer{
			Issuer: wire.Audience{idp.url}, JWKSURL: wire.StringOf(idp.url + "/jwks"), JWKSCAPEM: wire.StringOf(idp.ca), Algs: []string{"RS256", "ES256"},
			Audience: wire.Audience{"orders"}, Subject: wire.StringOf("corp:{{sub}}"), MaxTTL: wire.DurationOf(2 * time.Hour), Claims: map[string][]string{"/scope": {"read"}},
		})
		if err != nil || written.KeysError != "" {
			t.Fatal(written, err)
		}
	}
	// verdict returns "active", a reason, or the code of an error.
	verdict := func(n *apitest.Node, token string) string {
		r := n.DoRetrying("POST", "jwt/verify/corp", n.Root(), object{"token": token, "scope": "read"})
		if r.At("data", "active") == true {
			return "active"
		}
		return r.Text("data", "reason") + r.Code()
	}
	everywhere := func(when, want string, tokens ...string) {
		t.Helper()
		for _, n := range c.Nodes {
			for i, token := range tokens {
				if got := verdict(n, token); got != want {
					t.Fatalf("%s, token %d is %s at %s, want %s", when, i, got, n.ID(), want)
				}
			}
		}
	}

	write()
	first := idp.post("/token", url.Values{"grant_type": {"client_credentials"}, "aud": {"orders"}, "scope": {"read"}})
	everywhere("at first", "active", first)
	second := idp.post("/rotate", nil)
	everywhere("after a rotation", "active", second, first)

	write() // so that the nodes may ask for an unknown key again at once
	everywhere("after a write", "active", first, second)
	idp.post("/hang", nil)
	third := idp.post("/rotate", nil)
	everywhere("in the outage", string(wire.IssuerUnavailable), third)
	everywhere("in the outage", "active", first, second)
	follower.Must("jwt/revoke/corp", object{"token": first})
	everywhere("after its revocation", "revoked", first)

	idp.post("/resume", nil)
	for _, n := range c.Nodes {
		for deadline := time.Now().Add(3 * time.Minute); ; time.Sleep(250 * time.Millisecond) {
			got := verdict(n, third)
			if got == "active" {
				break
			} else if got != string(wire.IssuerUnavailable) || time.Now().After(deadline) {
				t.Fatalf("after the outage, the new key's token is %s at %s", got, n.ID())
			}
		}
	}
	everywhere("after the outage", "active", second, third)
	everywhere("after the outage", "revoked", first)
	follower.Must("jwt/revoke/corp", object{"sub": "corp:alice"})
	everywhere("after the revocation of their subject", "revoked", second, third)

	read, err := sdk.ReadForeignIssuer(t.Context(), "corp")
	if names, _ := sdk.ListForeignIssuers(t.Context()); err != nil || read.KeysError != "" || len(names) != 1 {
		t.Errorf("read %+v, %v, and listed %v", read, err, names)
	}

	backup := follower.Get("sys/storage/raft/snapshot", follower.Root()).Body
	must(t, sdk.DeleteForeignIssuer(t.Context(), "corp"))
	everywhere("after the deletion", string(wire.IssuerNotFound), first)
	if r := c.Leader().DoRetrying("POST", "sys/storage/raft/snapshot", follower.Root(), backup); r.Status != http.StatusOK {
		t.Fatal(r)
	}
	for _, path := range []string{"jwt/verify/corp", "jwt/revoke/corp"} {
		if r := follower.DoRetrying("POST", path, follower.Root(), object{"token": second}); !strings.Contains(r.Errors(), "disabled by a restore") {
			t.Errorf("%s after a restore: %s", path, r)
		}
	}
	write()
	everywhere("after it is opened", "revoked", first, second)
}
