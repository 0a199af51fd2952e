package api

import (
	"bufio"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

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
		return WithConnection(ctx, &Connection{})
	}
	c.StartTLS()
	c.Client().Transport.(*http.Transport).MaxConnsPerHost = 1 // wait for the open connection instead of racing it with a new one
	t.Cleanup(c.Close)
	return c
}

// call sends a request and returns the response's status.
func (c *connectionCounter) call(method, path, body string) int {
	r, _ := http.NewRequestWithContext(c.t.Context(), method, c.URL+"/v1/"+path, strings.NewReader(body))
	r.Header.Set(wire.HeaderToken, rootToken)
	resp, err := c.roundTrip(r)
	if err == nil {
		defer resp.Body.Close()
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
	s := newServer(t)
	wantReply(t, do(s, "PUT", "/v1/sys/seal", rootToken, ""), http.StatusNoContent, "")
	for _, http2 := range []bool{false, true} {
		for first, pins := range map[string]bool{
			"GET sys/health": false, "GET sys/seal-status": false, "GET sys/init": false,
			"PUT sys/init": true, "PUT sys/unseal": true, "PUT sys/verify-share": true, "PUT sys/seal": true,
			"PUT sys/migrate-seal": true, "PUT sys/audit-rotate": true, "PUT sys/storage/raft/join": true,
			"PUT sys/generate-root/update": true, "GET sys/rekey/init": true, "GET sys/rotate/root/result": true,
		} {
			c := countConnections(t, s, http2)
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
	s := newServer(t)
	wantReply(t, do(s, "PUT", "/v1/sys/seal", rootToken, ""), http.StatusNoContent, "")
	arrived, proceed, status := make(chan struct{}), make(chan struct{}), make(chan int)
	c := countConnections(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/sys/seal-status" {
			close(arrived)
			select {
			case <-proceed:
			case <-r.Context().Done():
			}
		}
		s.ServeHTTP(w, r)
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
