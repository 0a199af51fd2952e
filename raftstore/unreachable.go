package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"time"
)

// Unreachable is the error of a peer request that got no response. It wraps ErrNotDelivered or ErrNoAnswer.
type Unreachable struct {
	NodeID  string
	Address string // the address of the node's cluster port
	// Cause is one of a few fixed phrases, such as "connection refused". Unlike the underlying error, which can name DNS servers,
	// local addresses and other nodes, it may be shown to unauthenticated clients and used as a metric label.
	Cause string

	outcome, err error
}

// Error omits the underlying error, because it may end up in a response to an unauthenticated client.
func (u *Unreachable) Error() string { return fmt.Sprintf("%v: %s", u.outcome, u.Summary()) }

// Unwrap returns ErrNotDelivered or ErrNoAnswer, and the underlying error.
func (u *Unreachable) Unwrap() []error { return []error{u.outcome, u.err} }

// Summary names the node, its address and the Cause.
func (u *Unreachable) Summary() string {
	return fmt.Sprintf("node %s at %s: %s", u.NodeID, u.Address, u.Cause)
}

// Detail is Summary followed by the underlying error. It is for logs and authenticated operators.
func (u *Unreachable) Detail() string { return fmt.Sprintf("%s (%v)", u.Summary(), u.err) }

// unreachable describes a failed request to a member. Pass sent=true if the member may have received the request.
func (p *port) unreachable(id string, sent bool, err error) *Unreachable {
	u := &Unreachable{NodeID: id, Cause: causeOf(err, sent), outcome: ErrNotDelivered, err: err}
	if sent {
		u.outcome = ErrNoAnswer
	}
	memberList, _ := p.credentials()
	if m := memberList.Member(id); m != nil {
		u.Address = m.Address
	}
	return u
}

var errHandshake = errors.New("TLS handshake failed")

func causeOf(err error, sent bool) string {
	dns, timeout := (*net.DNSError)(nil), errors.Is(err, context.DeadlineExceeded) || errors.Is(err, syscall.ETIMEDOUT)
	switch {
	case errors.As(err, &dns):
		return "host name not resolved"
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "no route to host"
	case timeout && sent:
		return "no response in time"
	case timeout:
		return "connection timed out"
	case certificateRefused(err):
		return "certificate rejected"
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return "connection closed"
	case errors.Is(err, errHandshake):
		return errHandshake.Error()
	}
	return "connection failed"
}

const (
	// minOutage is how long requests to a member must keep failing before it is reported as unreachable.
	minOutage = 2 * time.Second
	// outageTTL is how long a failure is remembered if no further request is sent to that member.
	outageTTL = 10 * time.Second
	// outageLogInterval is the minimum time between two warnings about one member.
	outageLogInterval = time.Minute
)

// outages tracks the members to which this node's requests fail.
type outages struct {
	mu     sync.Mutex
	byNode map[string]outage
}

type outage struct {
	latest      *Unreachable // nil if the latest request got a response
	since, last time.Time    // the first and the latest of the failures in a row
	warned      time.Time
}

func (o outage) lasting(now time.Time) bool {
	return o.latest != nil && o.last.Sub(o.since) >= minOutage && now.Sub(o.last) <= outageTTL
}

// failed records a failure, and reports whether to log it.
func (t *outages) failed(u *Unreachable, now time.Time) (warn bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	o := t.byNode[u.NodeID]
	if o.latest == nil || now.Sub(o.last) > outageTTL {
		o.since = now
	}
	o.latest, o.last = u, now
	if warn = o.lasting(now) && now.Sub(o.warned) >= outageLogInterval; warn {
		o.warned = now
	}
	if t.byNode == nil {
		t.byNode = map[string]outage{}
	}
	t.byNode[u.NodeID] = o
	return warn
}

// answered records a response, and reports whether it ends an outage that was logged.
func (t *outages) answered(id string) (ended bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	o := t.byNode[id]
	if o.latest == nil {
		return false
	}
	t.byNode[id] = outage{warned: o.warned}
	return !o.warned.Before(o.since)
}

func (t *outages) of(id string) outage {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byNode[id]
}

// noteResult records whether a request to a member got a response.
func (ps *peers) noteResult(id string, err error) {
	u := (*Unreachable)(nil)
	switch {
	case !errors.As(err, &u):
		if ps.outages.answered(id) {
			ps.port.log.Info("a node is reachable again", "node", id)
		}
	case errors.Is(err, context.Canceled) || u.Address == "": // the caller left, or there is no such member
	case ps.outages.failed(u, time.Now()):
		ps.port.log.Warn("cannot reach a node's cluster port", "node", id, "address", u.Address, "cause", u.Cause, "error", u.err)
	}
}

// LastFailure returns the error of this node's latest request to a member, or nil if that request got a response.
func (s *Store) LastFailure(nodeID string) *Unreachable {
	if s.peers == nil {
		return nil
	}
	return s.peers.outages.of(nodeID).latest
}
