//go:build slow

package operations_test

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
)

// dialRawFrom is like dialRaw, but connects from the given loopback address and ignores write errors.
func dialRawFrom(t *testing.T, n *apitest.Node, source, text string) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}, Timeout: 10 * time.Second}
	conn, err := d.Dial("tcp", n.Address())
	if err != nil {
		t.Skip("this system has one loopback address only: ", err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	apitest.NoError(t, conn.SetDeadline(time.Now().Add(60*time.Second)))
	_, _ = io.WriteString(conn, text)
	return conn
}

// A client sends the first quarter of eight large request bodies and then stalls. Other clients are
// unaffected, and the stalling client's token can still be revoked.
func TestStalledBodiesDoNotBlockOtherTokens(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t, apitest.Durability("os"))
	m := fixture.NewMachine(t, n, "shop", object{"token_policies": "default"})
	quarter := strings.Repeat(" ", 8*fixture.Mebibyte+fixture.Mebibyte/2)
	for name, token := range map[string]string{"may do nothing there": n.NewToken("default"), "may sign": n.Allow("signer", "transit/sign/*", "update")} {
		for range 8 {
			dialRawFrom(t, n, "127.0.0.2", requestHead("POST", "/v1/transit/sign/web", token, 32*fixture.Mebibyte-1)+quarter)
		}
		time.Sleep(200 * time.Millisecond) // let the server read the partial bodies
		for what, r := range map[string]apitest.Reply{
			"sign":              n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}),
			"login":             m.Login(n),
			"health":            n.Get("sys/health", ""),
			"its own signature": n.Post("transit/sign/web", token, object{"input": "aGk="}),
			"revoke":            n.Post("auth/token/revoke", n.Root(), object{"token": token}),
		} {
			if r.Status/100 != 2 && (what != "its own signature" || r.Status != 403) {
				t.Errorf("a token that %s holds bodies back, and %s gets %s", name, what, r)
			}
		}
	}
}

// Stalled bodies from unauthenticated clients do not block unsealing or logins.
func TestStalledUnauthenticatedBodiesDoNotBlockUnseal(t *testing.T) {
	t.Parallel()
	n := apitest.New(t, apitest.Durability("os"), apitest.Shares(3, 2))
	m := fixture.NewMachine(t, n, "shop", object{"token_policies": "default"})
	n.Restart() // the restart leaves the node sealed
	part := strings.Repeat(" ", 330<<10)
	for range 40 {
		dialRawFrom(t, n, "127.0.0.2", requestHead("PUT", "/v1/sys/unseal", "", fixture.Mebibyte-1)+part)
	}
	time.Sleep(200 * time.Millisecond) // let the server read the partial bodies
	for i, share := range n.Shares()[:2] {
		if r := apitest.WantStatus(t, n.Share(share), 200); r.At("sealed") != (i == 0) {
			t.Errorf("after share %d: %s", i+1, r)
		}
	}
	apitest.WantStatus(t, m.Login(n), 200)
}

// A client that sends its whole body before reading still receives the error response.
func TestARefusalOfALargeBodyIsReadable(t *testing.T) {
	t.Parallel()
	n := fixture.NodeWithKeys(t, apitest.Durability("os"))
	token := n.NewToken("default")
	body := strings.Repeat(" ", 20*fixture.Mebibyte)
	cases := map[string]struct {
		token  string
		status int
		path   string
	}{
		"no token": {"", 403, "/v1/transit/sign/web"}, "no permission": {token, 403, "/v1/transit/sign/web"}, "no such path": {token, 404, "/v1/no/path"},
		"too large for the path": {n.Root(), 413, "/v1/transit/keys/web/config"},
	}
	conns := map[string]net.Conn{}
	for what, c := range cases {
		conns[what] = dialRaw(t, n, requestHead("POST", c.path, c.token, int64(len(body))))
	}
	// Pause between the headers and the bodies. If the server wrongly closes a connection without
	// waiting for the body, this gives it time to do so.
	time.Sleep(700 * time.Millisecond)
	for what, c := range cases {
		conn := conns[what]
		if _, err := io.WriteString(conn, body); err != nil {
			t.Errorf("%s: the body could not be sent: %v", what, err)
			continue
		}
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil || resp.StatusCode != c.status {
			t.Errorf("%s: %+v, %v, want %d", what, resp, err, c.status)
		}
	}
}

// Request body limits also apply to the streams of one HTTP/2 connection. A client that stalls in
// the middle of its bodies blocks no other client. An error response arrives even while the body is
// still being sent.
//
// The test runs against a follower. Its last step, a token revocation, therefore shows that the
// node can still forward writes to the leader.
func TestHalfSentBodiesOverHTTP2(t *testing.T) {
	t.Parallel()
	n := apitest.NewCluster(t, 3, apitest.TLS(fixture.Certificate(t)), apitest.Durability("os")).Followers()[0]
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	transport := n.Transport()
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}
	transport.DialContext, transport.ForceAttemptHTTP2 = dialer.DialContext, true
	t.Cleanup(transport.CloseIdleConnections)
	client := &http.Client{Transport: transport}
	send := func(ctx context.Context, token string, body io.Reader, length int64) (*http.Response, error) {
		req, err := http.NewRequestWithContext(ctx, "POST", n.URL()+"/v1/transit/sign/web", body)
		if err != nil {
			return nil, err
		}
		req.ContentLength = length
		req.Header.Set("X-Vault-Token", token)
		return client.Do(req)
	}

	resp, err := send(t.Context(), n.NewToken("default"), strings.NewReader(strings.Repeat(" ", 20*fixture.Mebibyte)), 20*fixture.Mebibyte)
	if err != nil {
		t.Skip("this system has one loopback address only, or: ", err)
	}
	if resp.ProtoMajor != 2 || resp.StatusCode != 403 {
		t.Errorf("a large body of one who may do nothing: %s %d", resp.Proto, resp.StatusCode)
	}
	_ = resp.Body.Close()

	token := n.Allow("signer", "transit/sign/*", "update")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	quarter := strings.Repeat(" ", 8*fixture.Mebibyte+fixture.Mebibyte/2)
	for range 8 {
		r, w := io.Pipe()
		go func() {
			if resp, err := send(ctx, token, r, 32*fixture.Mebibyte-1); err == nil {
				_ = resp.Body.Close()
			}
			_ = r.Close()
		}()
		_, _ = io.WriteString(w, quarter) // the rest of the body is never sent
	}
	time.Sleep(200 * time.Millisecond) // let the server read the partial bodies
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	apitest.WantStatus(t, n.Post("auth/token/revoke", n.Root(), object{"token": token}), 204)
	apitest.WantStatus(t, n.Get("sys/health?standbyok=true", ""), 200)
}
