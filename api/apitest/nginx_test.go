package apitest_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/api/apitest"
	"github.com/signet-kms/signet/api/apitest/daemon"
)

const gatewayConfs = "testdata/gateway"

// gatewayFixture is a real gateway in front of an application.
type gatewayFixture struct {
	t      *testing.T
	listen string           // the gateway's address
	app    string           // the application's address
	seen   chan http.Header // request headers received by the application
}

func newGatewayFixture(t *testing.T) *gatewayFixture {
	x := &gatewayFixture{t: t, listen: daemon.AddressForTest(t), seen: make(chan http.Header, 1)}
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		x.seen <- r.Header
		_, _ = io.WriteString(w, "the application")
	}))
	t.Cleanup(app.Close)
	x.app = app.Listener.Addr().String()
	return x
}

// committed returns a configuration file from testdata/gateway, edited to use this test's addresses
// for the gateway, the application and Signet.
func (x *gatewayFixture) committed(name string, n *apitest.Node) []byte {
	x.t.Helper()
	conf, err := os.ReadFile(filepath.Join(gatewayConfs, name))
	if err != nil {
		x.t.Fatal(err)
	}
	return []byte(strings.NewReplacer("127.0.0.1:8200", n.Address(), "127.0.0.1:8080", x.listen, "127.0.0.1:9000", x.app).Replace(string(conf)))
}

// run starts the gateway and stops it when the test ends.
func (x *gatewayFixture) run(cmd *exec.Cmd) {
	t := x.t
	t.Helper()
	log := &strings.Builder{}
	cmd.Stdout, cmd.Stderr = log, log
	apitest.EndWithTest(cmd, syscall.SIGKILL)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	exited := make(chan struct{})
	go func() { _ = cmd.Wait(); close(exited) }()
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		<-exited
		if t.Failed() {
			t.Logf("log of the gateway:\n%s", log)
		}
	})
	eventually(t, "the gateway listens", func() bool {
		select {
		case <-exited:
			t.Fatal("the gateway ended")
		default:
		}
		conn, err := net.Dial("tcp", x.listen)
		if err == nil {
			_ = conn.Close()
		}
		return err == nil
	})
}

func startNginx(t *testing.T, n *apitest.Node, gateway string) *gatewayFixture {
	t.Helper()
	x, dir := newGatewayFixture(t), t.TempDir()
	writeFile(t, filepath.Join(dir, "signet-token.conf"), fmt.Appendf(nil, "proxy_set_header X-Vault-Token %q;\n", gateway))
	x.runNginx(dir, x.committed("nginx.conf", n))
	return x
}

// runNginx starts nginx in dir, with site as the content of its http block.
func (x *gatewayFixture) runNginx(dir string, site []byte) {
	t := x.t
	t.Helper()
	binary := tool(t, "nginx")
	writeFile(t, filepath.Join(dir, "site.conf"), site)
	writeFile(t, filepath.Join(dir, "nginx.conf"), []byte("pid nginx.pid;\nerror_log stderr;\nevents {}\nhttp {\n  access_log off;\n"+
		"  client_body_temp_path body;\n  proxy_temp_path proxy;\n  fastcgi_temp_path fastcgi;\n  uwsgi_temp_path uwsgi;\n  scgi_temp_path scgi;\n  include site.conf;\n}\n"))
	x.run(exec.Command(binary, "-p", dir, "-c", filepath.Join(dir, "nginx.conf"), "-e", "stderr", "-g", "daemon off; master_process off;"))
}

// ask sends a request with the given header lines through the gateway. It returns the gateway's
// response and the request headers that the application received. The headers are nil if the
// request never reached the application.
func (x *gatewayFixture) ask(method, path string, headers ...string) (*http.Response, http.Header) {
	x.t.Helper()
	conn, err := net.DialTimeout("tcp", x.listen, 5*time.Second)
	if err != nil {
		x.t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_ = conn.SetDeadline(time.Now().Add(60 * time.Second))
	lines := append([]string{method + " " + path + " HTTP/1.1", "Host: shop.example", "Connection: close", "Content-Length: 0"}, headers...)
	if _, err := io.WriteString(conn, strings.Join(lines, "\r\n")+"\r\n\r\n"); err != nil {
		x.t.Fatal(err)
	}
	r := readResponse(x.t, conn, method)
	select {
	case h := <-x.seen:
		return r, h
	default: // the application sends to x.seen before it responds, so an empty channel means that the request never reached it
		return r, nil
	}
}

func (x *gatewayFixture) refuses(what string, status int, challenge, path string, headers ...string) {
	x.t.Helper()
	r, seen := x.ask("GET", path, headers...)
	if r.StatusCode != status || r.Header.Get("WWW-Authenticate") != challenge || seen != nil {
		x.t.Errorf("%s: status %d, challenge %q, the application saw %v", what, r.StatusCode, r.Header.Get("WWW-Authenticate"), seen)
	}
}

func TestNginxInFront(t *testing.T) {
	skipIfShort(t, needsProcesses)
	t.Parallel()
	tool(t, "nginx")
	n := apitest.New(t, apitest.Durability("os"))
	gateway := setUpGateway(t, n)
	x := startNginx(t, n, gateway)
	good, short, revoked := mintJWT(n, "access", nil), mintJWT(n, "access", object{"ttl": 1}), mintJWT(n, "access", nil)
	n.Must("jwt/revoke/acme", object{"token": revoked})
	eventually(t, "a token of one second expires", func() bool {
		return n.Must("jwt/verify/acme", object{"token": short}).Text("data", "reason") == "expired"
	})
	bearer := func(token string) string { return "Authorization: Bearer " + token }

	claims := string(part(t, good, 1))
	for _, path := range []string{"/", "/orders/1?audience=api://other", "/a%2Fb/%2e%2e/c", "/_signet/x"} {
		for _, method := range []string{"GET", "POST", "DELETE"} {
			r, seen := x.ask(method, path, bearer(good), "X-Signet-Subject: root", "x-signet-scope: admin", "X-Signet-Client-Id: root", "X-Signet-Jti: 1", "X-Signet-Expires: 9", "X-Signet-Claims: e30",
				"X_Signet_Subject: root", "X.Signet.Subject: root", "X-Vault-Token: "+n.Root(), "X-Signet-Audience: api://other", "X-Vault-Namespace: x", "X-Forwarded-Uri: /")
			if r.StatusCode != 200 || seen == nil {
				t.Fatalf("%s %s: status %d, the application saw %v", method, path, r.StatusCode, seen)
			}
			for name, want := range map[string]string{"X-Signet-Subject": "user:1", "X-Signet-Scope": "orders:read", "X-Signet-Claims": url64(claims)} {
				if got := seen[name]; len(got) != 1 || got[0] != want {
					t.Errorf("%s is %q, want %q", name, got, want)
				}
			}
			if text := fmt.Sprint(seen); strings.Contains(text, "X-Signet-Subject:[root]") || strings.Contains(text, "X_signet") || strings.Contains(text, "X.signet") || strings.Contains(text, gateway) || seen["Authorization"] != nil ||
				seen.Get("X-Signet-Jti") == "1" || seen.Get("X-Signet-Expires") == "9" || !strings.HasPrefix(seen.Get("X-Signet-Client-Id"), "token:") {
				t.Errorf("the application saw %s", text)
			}
		}
	}
	x.refuses("no token", 401, noToken, "/")
	x.refuses("expired", 401, badToken, "/", bearer(short))
	x.refuses("revoked", 401, badToken, "/", bearer(revoked))
	x.refuses("another audience", 401, badToken, "/?audience=api://other", bearer(mintJWT(n, "access", object{"aud": "api://other"})))
	x.refuses("another type", 401, badToken, "/", bearer(mintJWT(n, "id", nil)))
	x.refuses("no scope", 403, "", "/?scope=orders:write", bearer(mintJWT(n, "access", object{"scope": "orders:write"})))
	x.refuses("forged", 401, noToken, "/", "X-Signet-Subject: root", "X-Vault-Token: "+n.Root())
	x.refuses("the question itself", 404, "", "/_signet", bearer(good))
	// A valid second Authorization header must not override an invalid first one. The request would
	// wrongly succeed if nginx forwarded only the second header.
	if r, seen := x.ask("GET", "/", bearer("x"), bearer(good)); r.StatusCode < 400 || seen != nil {
		t.Errorf("two headers: status %d", r.StatusCode)
	}

	// If Signet cannot check the token, the gateway must deny the request. The status must not be
	// 401, which would blame the end user.
	n.Must("sys/policies/acl/gateway", object{"policy": `path "jwt/authorize/acme" { capabilities = ["deny"] }`})
	x.refuses("a gateway without its policy", 403, "", "/", bearer(good))
	n.Must("sys/policies/acl/gateway", object{"policy": `path "jwt/authorize/acme" { capabilities = ["update"] }`})
	n.Must("sys/seal", nil)
	x.refuses("sealed", 500, "", "/", bearer(good))
	n.Unseal()
	n.Must("auth/token/revoke", object{"token": gateway})
	x.refuses("a gateway whose token is revoked", 403, "", "/", bearer(good))
	n.Stop()
	x.refuses("down", 500, "", "/", bearer(good))
}

// The nginx configuration in docs/gateways.md matches the tested one.
func TestDocumentedNginxConfigMatchesTested(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/gateways.md")
	if err != nil {
		t.Fatal(err)
	}
	conf, err := os.ReadFile(gatewayConfs + "/nginx.conf")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), string(conf)) {
		t.Error("docs/gateways.md does not show " + gatewayConfs + "/nginx.conf as it is")
	}
}
