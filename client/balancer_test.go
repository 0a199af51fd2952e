package client

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/client/wire"
)

// balancer imitates a TCP load balancer: each connection stays with the node that was current when it was opened.
type balancer struct {
	current atomic.Pointer[balancedNode]
}

// balancedNode is a node whose handler can be replaced.
type balancedNode struct {
	handler  atomic.Value // http.HandlerFunc
	requests atomic.Int32
}

// add sends new connections to a new node.
func (b *balancer) add(handler http.HandlerFunc) *balancedNode {
	n := &balancedNode{}
	n.handler.Store(handler)
	b.current.Store(n)
	return n
}

func connectBalanced(t *testing.T, cfg Config, useTLS bool) (*Client, *balancer) {
	t.Helper()
	b := &balancer{}
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		n := r.Context().Value(b).(*balancedNode)
		n.requests.Add(1)
		n.handler.Load().(http.HandlerFunc)(w, r)
	}))
	web.Config.ErrorLog = discard()
	web.Config.ConnContext = func(ctx context.Context, _ net.Conn) context.Context {
		return context.WithValue(ctx, b, b.current.Load())
	}
	if useTLS {
		web.EnableHTTP2, web.TLS = true, &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
		web.StartTLS()
		cfg.CACertPEM = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
	} else {
		web.Start()
	}
	t.Cleanup(web.Close)
	cfg.Addresses = []string{web.URL}
	c, _ := connect(t, cfg)
	return c, b
}

// awaitIdleConnection sends requests until the client has kept a connection. One request is not always enough:
// on a busy machine, net/http drops an HTTP/1 connection whose writing goroutine is 50 ms late.
func awaitIdleConnection(t *testing.T, c *Client) {
	t.Helper()
	var kept atomic.Bool
	ctx := httptrace.WithClientTrace(t.Context(), &httptrace.ClientTrace{PutIdleConn: func(err error) { kept.Store(err == nil) }})
	for i := 0; !kept.Load(); i++ {
		if _, err := c.Transit("").RotateKey(ctx, "web"); err != nil || i == 100 {
			t.Fatalf("the client has kept no connection: %v", err)
		}
	}
}

func stoppedServing(code wire.Code) http.HandlerFunc { return refuse(503, code, "Connection", "close") }

func TestCallLeavesANodeBehindABalancer(t *testing.T) {
	t.Parallel()
	for _, useTLS := range []bool{false, true} {
		for _, code := range []wire.Code{wire.Sealed, wire.NoLease} {
			for name, do := range map[string]func(*Client) error{"read": doRead, "write": doWrite} {
				c, b := connectBalanced(t, Config{}, useTLS)
				first := b.add(both)
				if err := do(c); err != nil {
					t.Fatal(err)
				}
				first.handler.Store(stoppedServing(code))
				b.add(both)
				if err := do(c); err != nil {
					t.Errorf("a %s after %s (TLS: %t): %v", name, code, useTLS, err)
				}
			}
		}
	}
}

func TestIdleConnectionsToAFailedNodeCostNoAttempts(t *testing.T) {
	t.Parallel()
	const connections = 8 // more than a call has attempts
	c, b := connectBalanced(t, Config{NoCoalescing: true}, false)
	var arrived, calls sync.WaitGroup
	arrived.Add(connections)
	first := b.add(func(w http.ResponseWriter, r *http.Request) {
		arrived.Done()
		arrived.Wait()
		both(w, r)
	})
	for range connections {
		calls.Go(func() { _ = doRead(c) })
	}
	calls.Wait()
	first.handler.Store(stoppedServing(wire.NoLease))
	b.add(both)
	if err := doRead(c); err != nil {
		t.Error(err)
	}
}

func TestSealedIsFinalOnANewConnection(t *testing.T) {
	t.Parallel()
	c, b := connectBalanced(t, Config{}, false)
	only := b.add(both)
	awaitIdleConnection(t, c)
	only.handler.Store(stoppedServing(wire.Sealed))
	for _, want := range []int32{2, 1} { // only the first call finds an open connection
		only.requests.Store(0)
		if err := doRead(c); !errors.Is(err, ErrSealed) || only.requests.Load() != want {
			t.Errorf("got %v after %d requests, want %d requests", err, only.requests.Load(), want)
		}
	}
}

func TestSealedIsNotRetriedForACeremonyOrWithoutRetries(t *testing.T) {
	t.Parallel()
	ceremony := func(c *Client) error {
		_, err := c.Sys().Rekey().Status(t.Context())
		return err
	}
	for attempts, do := range map[int]func(*Client) error{0: ceremony, 1: doRead} {
		c, b := connectBalanced(t, Config{Retry: Retry{Attempts: attempts}}, false)
		first := b.add(both)
		awaitIdleConnection(t, c)
		first.handler.Store(stoppedServing(wire.Sealed))
		second := b.add(both)
		if err := do(c); !errors.Is(err, ErrSealed) || second.requests.Load() != 0 {
			t.Errorf("with Attempts %d: got %v, and the other node got %d requests", attempts, err, second.requests.Load())
		}
	}
}

// Over HTTP/2, a proxy or an older node can keep the connection open although the node is sealed.
func TestSealedOnAConnectionThatStaysOpenIsRetriedOnlyAFewTimes(t *testing.T) {
	t.Parallel()
	c, b := connectBalanced(t, Config{Retry: Retry{Attempts: 100}}, true)
	only := b.add(both)
	if err := doRead(c); err != nil {
		t.Fatal(err)
	}
	only.handler.Store(refuse(503, wire.Sealed))
	only.requests.Store(0)
	if err := doRead(c); !errors.Is(err, ErrSealed) || only.requests.Load() > 1+maxReconnects {
		t.Errorf("got %v after %d requests", err, only.requests.Load())
	}
}
