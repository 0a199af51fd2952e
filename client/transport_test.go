package client

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/client/wire"
)

// dualServer speaks HTTP/1.1 and HTTP/2 over TLS, as a node does.
type dualServer struct {
	mu       sync.Mutex
	versions []int           // the major HTTP version of each request since the last want
	peers    map[string]bool // the connections that have carried an HTTP/1.1 request
}

// connectDual returns a client of a new dualServer, which answers HTTP/1.1 with http1 and HTTP/2 with a success.
func connectDual(t *testing.T, cfg Config, http1 http.HandlerFunc) (*Client, *clock, *dualServer) {
	t.Helper()
	s := &dualServer{peers: map[string]bool{}}
	web := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		answer := both
		s.mu.Lock()
		if s.versions = append(s.versions, r.ProtoMajor); r.ProtoMajor == 1 {
			s.peers[r.RemoteAddr], answer = true, http1
		}
		s.mu.Unlock()
		answer(w, r)
	}))
	web.EnableHTTP2, web.TLS = true, &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
	web.Config.ErrorLog = discard()
	web.StartTLS()
	t.Cleanup(web.Close)
	cfg.Addresses = []string{web.URL}
	cfg.CACertPEM = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
	c, now, _ := connectAt(t, cfg)
	return c, now, s
}

// want checks that a call has succeeded, and the HTTP versions of its requests.
func (s *dualServer) want(t *testing.T, err error, versions ...int) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil || !slices.Equal(s.versions, versions) {
		t.Errorf("got HTTP versions %v and error %v, want %v", s.versions, err, versions)
	}
	s.versions = nil
}

func signBytes(ctx context.Context, c *Client, n int) error {
	_, err := c.Transit("").Sign(ctx, "web", wire.SignRequest{Input: wire.BytesOf(make([]byte, n))})
	return err
}

func neverAnswer(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }

func TestOnlySmallOperationsUseHTTP1(t *testing.T) {
	t.Parallel()
	c, _, s := connectDual(t, Config{}, both)
	s.want(t, doRead(c), 1)
	s.want(t, doWrite(c), 2)
	s.want(t, signBytes(t.Context(), c, maxPooledBody), 2)
	s.want(t, c.run(t.Context(), call{method: http.MethodPut, path: "sys/verify-share", pinned: true, body: struct{}{}}), 2)
	resp, err := c.openStream(t.Context(), call{method: http.MethodGet, path: raftPath + "snapshot"}, nil)
	if s.want(t, err, 2); err == nil {
		_ = resp.Body.Close()
	}
	s.want(t, doRead(c), 1)

	// The pool would take a slow batch for a silent connection, and send it twice.
	_, err = c.Transit("").SignBatch(t.Context(), "web", wire.SignRequest{})
	s.want(t, err, 2)
	_, err = c.JWT().SignBatch(t.Context(), "acme", "access", wire.JWTSignRequest{})
	s.want(t, err, 2)

	c, _, s = connectDual(t, Config{Retry: Retry{Attempts: 1}}, both)
	s.want(t, doRead(c), 2)
}

func TestThePoolGrowsWhileCallsOverflowToHTTP2(t *testing.T) {
	t.Parallel()
	const size = 3
	arrived, release := make(chan struct{}), make(chan struct{})
	c, _, s := connectDual(t, Config{IdleConnections: size}, func(w http.ResponseWriter, r *http.Request) {
		arrived <- struct{}{}
		<-release
		both(w, r)
	})
	for _, n := range []int{1, 2, size, size} {
		done := make(chan error)
		for range n {
			go func() { done <- doRead(c) }()
			<-arrived
		}
		s.want(t, doRead(c), append(slices.Repeat([]int{1}, n), 2)...)
		for range n {
			release <- struct{}{}
			s.want(t, <-done)
		}
	}
	// Without reuse there would be nine. On a busy machine, net/http drops a connection now and then.
	if len(s.peers) > 2*size {
		t.Errorf("%d HTTP/1.1 connections for a pool of %d", len(s.peers), size)
	}
}

func TestAPoolInTroubleLeavesItsCallsToHTTP2(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		trouble http.HandlerFunc
		pause   time.Duration
	}{
		"closed":           {hangUp, pauseAfterFailure},
		"cut off":          {cutOff, pauseAfterFailure},
		"silent":           {neverAnswer, pauseAfterFailure},
		"connection limit": {refuse(503, wire.Overloaded, "Connection", "close"), pauseAtLimit},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, now, s := connectDual(t, Config{}, tc.trouble)
			if name == "silent" {
				c.pools[c.nodes.all[0].base].http.Transport.(*http.Transport).ResponseHeaderTimeout /= 15
			}
			c.sleep = func(context.Context, time.Duration) error { return errors.New("the call has backed off") }
			s.want(t, doRead(c), 1, 2)
			now.pass(tc.pause - time.Second)
			s.want(t, doRead(c), 2)
			now.pass(time.Second)
			s.want(t, doRead(c), 1, 2)
			if n := c.nodes.all[0].failedAt; n != 0 {
				t.Errorf("%d failures were counted against the node", n)
			}
		})
	}
}

func TestARefusalOfTheRequestLeavesThePoolInUse(t *testing.T) {
	t.Parallel()
	c, _, s := connectDual(t, Config{Retry: Retry{Attempts: 2}}, refuse(503, wire.Overloaded))
	if serverErr := (*Error)(nil); !errors.As(doRead(c), &serverErr) || serverErr.Code != wire.Overloaded {
		t.Errorf("got %v", serverErr)
	}
	s.want(t, nil, 1, 1)
}

func TestACanceledCallPausesThePool(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancelCause(t.Context())
	c, _, s := connectDual(t, Config{}, func(w http.ResponseWriter, r *http.Request) {
		cancel(errors.New("the user has left"))
		neverAnswer(w, r)
	})
	if err := signBytes(ctx, c, 1); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	s.want(t, doRead(c), 1, 2)
}
