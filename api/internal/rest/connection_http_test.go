package rest_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/api/internal/rest"
	"github.com/signet-kms/signet/api/internal/resttest"
	"github.com/signet-kms/signet/client/wire"
)

// connectionCounter is a client of a Server over TLS that counts the connections that it needs.
type connectionCounter struct {
	*httptest.Server
	t      *testing.T
	opened atomic.Int32
	http1  net.Conn // the open HTTP/1 connection, or nil
}

func countConnections(t *testing.T, handler http.Handler, http2 bool) *connectionCounter {
	c := &connectionCounter{Server: httptest.NewUnstartedServer(handler), t: t}
	c.EnableHTTP2 = http2
	c.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		c.opened.Add(1)
		return api.WithConnection(ctx, &api.Connection{})
	}
	c.StartTLS()
	// Wait for the open connection instead of racing it with a new one.
	c.Client().Transport.(*http.Transport).MaxConnsPerHost = 1
	t.Cleanup(c.Close)
	return c
}

// call sends a request and returns the response's status.
func (c *connectionCounter) call(method, path, body string) int {
	r, _ := http.NewRequestWithContext(c.t.Context(), method, c.URL+"/v1/"+path, strings.NewReader(body))
	r.Header.Set(wire.HeaderToken, resttest.RootToken)
	resp, err := c.roundTrip(r)
	if err == nil {
		defer func() { _ = resp.Body.Close() }()
		_, err = io.Copy(io.Discard, resp.Body)
	}
	if err != nil {
		c.t.Errorf("%s: %v", path, err)
		return 0
	}
	return resp.StatusCode
}

// roundTrip keeps an HTTP/1 connection until the server closes it. Go's client won't do: on a busy machine,
// it drops a connection whose writing goroutine is 50 ms late.
func (c *connectionCounter) roundTrip(r *http.Request) (*http.Response, error) {
	if c.EnableHTTP2 {
		return c.Client().Do(r)
	}
	if c.http1 == nil {
		conn, err := tls.Dial("tcp", r.URL.Host, c.Client().Transport.(*http.Transport).TLSClientConfig)
		if err != nil {
			return nil, err
		}
		c.t.Cleanup(func() { _ = conn.Close() })
		c.http1 = conn
	}
	if err := r.Write(c.http1); err != nil {
		return nil, err
	}
	resp, err := http.ReadResponse(bufio.NewReader(c.http1), r)
	if err == nil && resp.Close {
		c.http1 = nil
	}
	return resp, err
}

// signsUntilReconnect reports whether one of a few rejected requests needed a new connection. Over HTTP/2 it may not be
// the second, because the GOAWAY can follow the response.
func (c *connectionCounter) signsUntilReconnect() bool {
	before := max(c.opened.Load(), 1)
	for range 20 {
		if status := c.call("POST", "transit/sign/k", `{"input":"YQ=="}`); status != http.StatusServiceUnavailable {
			c.t.Fatalf("a sealed node responded with %d", status)
		}
		if c.opened.Load() > before {
			return true
		}
	}
	return false
}

func TestSealedNodeClosesConnectionsUnlessPinned(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Put("sys/seal", nil).WantStatus(http.StatusNoContent)

	for _, http2 := range []bool{false, true} {
		for first, pins := range map[string]bool{
			"GET sys/health": false, "GET sys/seal-status": false, "GET sys/init": false,
			"PUT sys/init": true, "PUT sys/unseal": true, "PUT sys/verify-share": true, "PUT sys/seal": true,
			"PUT sys/migrate-seal": true, "PUT sys/audit-rotate": true, "PUT sys/storage/raft/join": true,
			"PUT sys/generate-root/update": true, "GET sys/rekey/init": true, "GET sys/rotate/root/result": true,
		} {
			c := countConnections(t, root.Server, http2)
			method, path, _ := strings.Cut(first, " ")
			c.call(method, path, "")
			if c.signsUntilReconnect() == pins {
				t.Errorf("after %s (HTTP/2: %t), the connection stayed open: %t", first, http2, !pins)
			}
		}
	}
}

func TestClosingAnHTTP2ConnectionLetsOtherRequestsFinish(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Put("sys/seal", nil).WantStatus(http.StatusNoContent)
	arrived, proceed, status := make(chan struct{}), make(chan struct{}), make(chan int)
	c := countConnections(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/sys/seal-status" {
			close(arrived)
			select {
			case <-proceed:
			case <-r.Context().Done():
			}
		}
		root.Server.ServeHTTP(w, r)
	}), true)
	c.Client().Transport.(*http.Transport).MaxConnsPerHost = 0
	go func() { status <- c.call("GET", "sys/seal-status", "") }()
	<-arrived
	if !c.signsUntilReconnect() {
		t.Error("the client stayed on its connection")
	}

	close(proceed)
	if got := <-status; got != http.StatusOK {
		t.Errorf("the request in progress got %d", got)
	}
}

// keepAliveConn is one HTTP/1.1 connection to a server of its own.
type keepAliveConn struct {
	t    *testing.T
	root *resttest.Client
	conn net.Conn
	in   *bufio.Reader
}

func newKeepAliveConn(t *testing.T) *keepAliveConn {
	t.Helper()
	root, dial := listen(t)
	conn := dial()
	return &keepAliveConn{t, root, conn, bufio.NewReader(conn)}
}

// post sends a request and checks its status.
func (k *keepAliveConn) post(token, path, body string, status int) (*http.Response, []byte) {
	k.t.Helper()
	send(k.t, k.conn,
		strings.Replace(requestHead("POST", "/v1/"+path, contentLength(body)), resttest.RootToken, token, 1)+body)
	resp, err := http.ReadResponse(k.in, nil)
	if err != nil {
		k.t.Fatal(err)
	}
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		k.t.Fatalf("%s: read the body: %v", path, err)
	}
	if resp.StatusCode != status {
		k.t.Fatalf("%s: got %s %.200s, want the status %d", path, resp.Status, text, status)
	}
	return resp, text
}

func TestEveryRequestOnAConnectionIsCheckedAnew(t *testing.T) {
	t.Parallel()
	k := newKeepAliveConn(t)
	_, text := k.post(resttest.RootToken, "auth/token/create", "{}", http.StatusOK)
	var made wire.Envelope[*rest.Nothing]
	if err := json.Unmarshal(text, &made); err != nil {
		t.Fatal(err)
	}

	token := made.Auth.ClientToken.Reveal()
	k.post(token, "transit/keys/k", "{}", http.StatusOK)
	k.post(token, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusOK)
	k.post("", "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusForbidden)
	k.post(token, "transit/encrypt/k", `{"plaintext":`, http.StatusBadRequest)
	k.post(token, "auth/token/revoke-self", "", http.StatusNoContent)
	k.post(token, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusForbidden)

	const size = 2 * largeResponse
	_, text = k.post(resttest.RootToken, "transit/random/131072", "{}", http.StatusOK)
	if !json.Valid(text) {
		t.Error("a large response isn't valid JSON")
	}
	if want := base64.StdEncoding.EncodedLen(size); len(text) < want {
		t.Errorf("a large response has %d bytes, want at least %d", len(text), want)
	}

	k.root.Server.Drain()
	if resp, _ := k.post(resttest.RootToken, "transit/encrypt/k", `{"plaintext":"YQ=="}`, http.StatusOK); !resp.Close {
		t.Error("a draining node keeps the connection")
	}
}

// A draining node keeps serving, fails its health check and closes each connection after
// responding.
func TestDrainingNodeFailsHealthCheck(t *testing.T) {
	t.Parallel()
	root := resttest.Start(t)

	root.Anonymous().Get("sys/health").WantStatus(200).WantNoHeader("Connection")
	root.Server.Drain()

	for _, path := range []string{
		"/v1/sys/health", "/v1/sys/health?standbyok=true&perfstandbyok=true&activecode=200&sealedcode=200",
	} {
		resp := root.Anonymous().Get(path)
		resp.WantStatus(503)
		resp.WantBodyContains(`"reason":"stopping"`)
		resp.WantBodyContains(`"sealed":false`)
	}

	for path, want := range map[string]int{
		"/v1/auth/token/lookup-self": 200,
		"/v1/sys/seal-status":        200,
		"/v1/nothing":                404,
	} {
		root.Get(path).WantStatus(want).WantHeader("Connection", "close")
	}
}

func TestInitOfAClientThatHalfCloses(t *testing.T) {
	t.Parallel()
	client := resttest.StartUninitialized(t, resttest.ProductionMode)
	ctx, cancel := context.WithCancel(t.Context())
	cancel() // as net/http does when the client closes its sending side (HTTP/1) or resets the stream (HTTP/2)

	for _, c := range []struct{ version, status int }{{2, http.StatusServiceUnavailable}, {1, http.StatusOK}} {
		r := httptest.NewRequestWithContext(ctx, "PUT", "/v1/sys/init", strings.NewReader("{}"))
		r.ProtoMajor = c.version
		resp := client.Send(r).WantStatus(c.status)
		resp.WantEqual("Initialized()", client.Server.KMS.Core.Replica.Initialized(), c.status == http.StatusOK)
	}
}
