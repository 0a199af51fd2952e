package apitest_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/signet-kms/signet/api/apitest"
)

const rootAttemptPath = "/v1/sys/generate-root/attempt"

// statusAt sends a request without a token, under the given Host, and returns the status.
func statusAt(t *testing.T, transport *http.Transport, method, url, host string) int {
	t.Helper()
	defer transport.CloseIdleConnections()
	req, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	must(t, err)
	req.Host = host
	resp, err := transport.RoundTrip(req)
	must(t, err)
	must(t, resp.Body.Close())
	return resp.StatusCode
}

// Both proxies run as they come, so they add no header.
func TestClientsOfALocalProxyAreNotAtTheNode(t *testing.T) {
	skipIfShort(t, needsProcesses)
	t.Parallel()
	binary := tool(t, "haproxy")
	n := apitest.New(t, apitest.Durability("os"))
	start := func() (nginx, haproxy string) {
		x, y, dir := newGatewayFixture(t), newGatewayFixture(t), t.TempDir()
		x.runNginx(dir, fmt.Appendf(nil, "server { listen %s; location / { proxy_pass http://%s; } }\n", x.listen, n.Address()))
		y.run(exec.Command(binary, "-db", "-f", writeFile(t, filepath.Join(dir, "haproxy.cfg"), fmt.Appendf(nil,
			"listen signet\n mode http\n timeout connect 1m\n timeout client 1m\n timeout server 1m\n bind %s\n server node %s\n", y.listen, n.Address()))))
		return "http://" + x.listen, "http://" + y.listen
	}
	want := func(status int, method, url, host string) {
		t.Helper()
		if got := statusAt(t, &http.Transport{}, method, url, host); got != status {
			t.Errorf("%s %s as %s: status %d, want %d", method, url, host, got, status)
		}
	}
	nginx, haproxy := start()
	for _, proxy := range []string{nginx, haproxy} {
		want(200, "GET", proxy+"/v1/sys/health", "kms.example")
		want(403, "PUT", proxy+rootAttemptPath, "kms.example")
		want(403, "DELETE", proxy+rootAttemptPath, "kms.example")
	}
	want(403, "PUT", nginx+rootAttemptPath, n.Address())
	want(200, "GET", n.URL()+rootAttemptPath, n.Address())

	// HAProxy passes on any Host, so only the setting stops a client that gives the node's own.
	want(200, "GET", haproxy+rootAttemptPath, n.Address())
	n.Configure("unauthenticated_local_ceremonies = false")
	n.Restart()
	n.Unseal()
	nginx, haproxy = start()
	for _, base := range []string{nginx, haproxy, n.URL()} {
		want(403, "PUT", base+rootAttemptPath, n.Address())
	}
	wantStatus(t, n.Post("sys/generate-root/attempt", n.Root(), nil), 200)
}

func TestOperatorAtTheNodeMayUseItsHostName(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.TLS(certificate(t)), apitest.Durability("os"))
	_, port, err := net.SplitHostPort(n.Address())
	must(t, err)
	transport := n.Transport().Clone()
	transport.TLSClientConfig.InsecureSkipVerify = true // the test's certificate has no name
	transport.DialContext = func(ctx context.Context, network, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, network, n.Address())
	}
	// Another port shows that a TCP proxy is in between.
	for host, want := range map[string]int{"kms.example:" + port: 200, "kms.example": 403} {
		if got := statusAt(t, transport, "GET", "https://"+host+rootAttemptPath, host); got != want {
			t.Errorf("%s: status %d, want %d", host, got, want)
		}
	}
}
