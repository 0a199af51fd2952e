package raftstore

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// MaxMessage is the size limit of a peer request or response, in bytes. It allows for one raft log entry plus its envelope.
const MaxMessage = MaxEntry + 64<<10

// PeerHandler serves a request from another member, and receives that member's authenticated node id. It may be called
// concurrently, and ctx carries the sender's timeout. A returned *PeerError reaches the sender unchanged. Any other error is
// replaced by a generic one with the code "internal".
type PeerHandler func(ctx context.Context, from, op string, body []byte) ([]byte, error)

// PeerError is an error response from a peer.
type PeerError struct{ Code, Text string }

// Error returns e.Text.
func (e *PeerError) Error() string { return e.Text }

// Errors returned by CallPeer, in addition to *PeerError.
var (
	// ErrNotDelivered means that the request did not reach the peer.
	ErrNotDelivered = errors.New("the node cannot be reached")
	// ErrNoAnswer means that no response arrived. The peer may have executed the request.
	ErrNoAnswer = errors.New("the node didn't respond")
)

const (
	headerCode    = "Signet-Code"
	headerTimeout = "Signet-Patience" // HTTP header with the caller's timeout, in milliseconds
	opPrefix      = "/"
)

// peers is the HTTP client and server for requests between members.
type peers struct {
	port    *port
	leases  *Leases
	handler atomic.Pointer[PeerHandler]
	server  *http.Server
	client  *http.Client
	outages outages
	closed  chan struct{}
}

func newPeers(p *port, l *Leases) *peers {
	ps := &peers{port: p, leases: l, closed: make(chan struct{})}
	ps.server = &http.Server{
		Handler:           http.HandlerFunc(ps.handle),
		ReadHeaderTimeout: handshakeTimeout,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    8 << 10,
		ErrorLog:          p.log.StandardLogger(nil),
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			return context.WithValue(ctx, fromKey{}, c.(*peerConn).id)
		},
	}
	ps.client = &http.Client{Transport: &http.Transport{
		DialTLSContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			return p.dial(ctx, stripPort(addr), alpnPeer)
		},
		MaxIdleConnsPerHost: 64, // each forwarded write needs a connection, and a new one costs a TLS handshake
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
		TLSNextProto:        map[string]func(string, *tls.Conn) http.RoundTripper{},
	}}
	go func() {
		defer close(ps.closed)
		_ = ps.server.Serve(peerListener{p})
	}()
	return ps
}

type fromKey struct{}

type peerListener struct{ *port }

func (l peerListener) Accept() (net.Conn, error) { return acceptFrom(l.port, l.peers) }
func (l peerListener) Close() error              { return nil }
func (l peerListener) Addr() net.Addr            { return nodeAddr(l.identity.NodeID) }

func (ps *peers) close() {
	_ = ps.server.Close()
	ps.client.CloseIdleConnections()
	<-ps.closed
}

// handle serves one request from a peer.
func (ps *peers) handle(w http.ResponseWriter, r *http.Request) {
	handler := ps.handler.Load()
	from, _ := r.Context().Value(fromKey{}).(string)
	if from == "" || r.Method != http.MethodPost {
		writePeerError(w, errNotReady)
		return
	}
	ctx := r.Context()
	if timeout, err := time.ParseDuration(r.Header.Get(headerTimeout) + "ms"); err == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, timeout)
		defer cancel()
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, MaxMessage))
	if err != nil {
		writePeerError(w, &PeerError{"bad_message", "the request from another node is too long or truncated"})
		return
	}
	op := strings.TrimPrefix(r.URL.Path, opPrefix)
	out, done, err := ps.leases.handle(ctx, from, op, body)
	switch {
	case done:
	case handler == nil:
		err = errNotReady
	default:
		out, err = (*handler)(ctx, from, op, body)
	}
	w.Header().Set(headerClock, strconv.FormatInt(ps.leases.store.opts.Now().UnixNano(), 10))
	if err != nil {
		writePeerError(w, err)
		return
	}
	_, _ = w.Write(out)
}

var errNotReady = &PeerError{"not_ready",
	"the node is still starting, and doesn't accept requests from other nodes yet"}

func writePeerError(w http.ResponseWriter, err error) {
	refusal := &PeerError{Code: "internal", Text: "the other node had an internal error while handling the request"}
	_ = errors.As(err, &refusal)
	w.Header().Set(headerCode, refusal.Code)
	w.WriteHeader(http.StatusConflict)
	_, _ = io.WriteString(w, refusal.Text)
}

// call sends a request to a member and waits for the response.
func (ps *peers) call(ctx context.Context, id, op string, body []byte) ([]byte, error) {
	for {
		out, err := ps.callOnce(ctx, id, op, body)
		if !errors.Is(err, errConnClosed) || ctx.Err() != nil || ps.port.ctx.Err() != nil {
			ps.noteResult(id, err)
			return out, err
		}
	}
}

// errConnClosed means that the pool supplied a connection that this node had just closed, or one to an old address. Nothing was sent.
var errConnClosed = errors.New("the connection was closed before the request was sent")

func (ps *peers) callOnce(ctx context.Context, id, op string, body []byte) ([]byte, error) {
	var conn *peerConn // the connection that carries the request; net/http calls GotConn on this goroutine
	var sent time.Time // zero as long as the peer cannot have received the request
	defer func() {
		if conn != nil {
			conn.endRequest()
		}
	}()
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		if conn != nil { // net/http tries another connection if it could not write to the first
			conn.endRequest()
		}
		if conn = got.Conn.(*peerConn); conn.beginRequest() {
			sent = time.Now()
		} else {
			_ = conn.tcp.Close() // make sure that nothing can be sent
		}
	}})
	r, err := http.NewRequestWithContext(traced, http.MethodPost, "https://"+id+opPrefix+op, bytes.NewReader(body))
	if err != nil {
		return nil, ps.port.unreachable(id, false, err)
	}
	r.GetBody = nil // keep net/http from resending a request that the peer may have executed
	if deadline, ok := ctx.Deadline(); ok {
		r.Header.Set(headerTimeout, fmt.Sprint(max(1, time.Until(deadline).Milliseconds())))
	}
	resp, err := ps.client.Do(r)
	if err != nil {
		if inner := (*url.Error)(nil); errors.As(err, &inner) {
			err = inner.Err // the URL is made up, and would only confuse
		}
		switch {
		case conn != nil && sent.IsZero():
			err = errConnClosed
		case conn != nil && errors.Is(err, context.DeadlineExceeded):
			// The connection may have gone silent, and the idle ones with it. Do not try them one by one.
			// A connection that answered just before a lease request of one second must count as silent too.
			ps.port.closeSilent(id, conn.kind, time.Now().Add(-silence*9/10))
		}
		return nil, ps.port.unreachable(id, !sent.IsZero(), err)
	}
	defer resp.Body.Close()
	if wall, ok := clockOfResponse(resp.Header); ok {
		ps.leases.clocks.note(id, clockReading{wall, bootTime()})
	}
	out, err := io.ReadAll(io.LimitReader(resp.Body, MaxMessage+1))
	switch {
	case err != nil || len(out) > MaxMessage:
		return nil, ps.port.unreachable(id, true, errors.Join(err, errors.New("the response was truncated")))
	case resp.StatusCode != http.StatusOK:
		return nil, &PeerError{Code: resp.Header.Get(headerCode), Text: string(out)}
	}
	return out, nil
}

// HandlePeers sets the handler for requests from other members. It does nothing without a cluster
// port.
func (s *Store) HandlePeers(h PeerHandler) {
	if s.peers != nil {
		s.peers.handler.Store(&h)
	}
}

// CallPeer sends a request to another member and returns the response. Neither message may exceed MaxMessage bytes. Errors:
// ErrNotDelivered or ErrNoAnswer, normally in an *Unreachable; *PeerError.
func (s *Store) CallPeer(ctx context.Context, nodeID, op string, body []byte) ([]byte, error) {
	if s.peers == nil {
		return nil, fmt.Errorf("%w: this node has no cluster port", ErrNotDelivered)
	}
	return s.peers.call(ctx, nodeID, op, body)
}
