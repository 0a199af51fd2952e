package raftstore

import (
	"net"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
)

// Idle unauthenticated connections cannot lock out a member, even one on the same host.
func TestIdleHandshakesDoNotLockOutMembers(t *testing.T) {
	t.Parallel()
	c := newMesh(t, 2)
	addr := c.stores[0].port.listener.Addr().String()
	for range 3 * maxHandshakes {
		conn, err := net.Dial("tcp", addr)
		must(t, err)
		defer func() { _ = conn.Close() }()
	}
	began := time.Now()
	conn, err := c.stores[1].port.dial(testContext(t), c.stores[0].Identity().NodeID, alpnPeer)
	if err != nil {
		t.Fatalf("a member is kept out, after %v: %v", time.Since(began), err)
	}
	_ = conn.Close()
	poll.Eventually(t, "no more than are allowed wait", func() bool {
		g := &c.stores[0].port.handshakes
		g.mu.Lock()
		defer g.mu.Unlock()
		return len(g.conns) <= maxHandshakes
	})
}

// fakeConn is a connection with a given remote address.
type fakeConn struct {
	net.Conn
	from   string
	closed bool
}

func (n *fakeConn) RemoteAddr() net.Addr { return nodeAddr(n.from) }
func (n *fakeConn) Close() error         { n.closed = true; return nil }

// When too many handshakes are pending, the limiter picks the host with the most and closes that
// host's oldest handshake.
func TestHandshakeLimiterEvictsFromBusiestHost(t *testing.T) {
	t.Parallel()
	var g handshakeLimiter
	few := []*fakeConn{{from: "10.0.0.1:1"}, {from: "10.0.0.1:2"}}
	for _, c := range few {
		g.begin(c)
	}
	var many []*fakeConn
	for range maxHandshakes {
		many = append(many, &fakeConn{from: "10.0.0.2:7"})
		g.begin(many[len(many)-1])
	}
	late := &fakeConn{from: "10.0.0.3:1"}
	g.begin(late)
	if few[0].closed || few[1].closed || late.closed || !many[0].closed || !many[2].closed || many[3].closed || len(g.conns) != maxHandshakes {
		t.Errorf("the wrong connections were closed; %d are left", len(g.conns))
	}
	g.end(late)
	g.end(late)
	g.end(many[0])
	if len(g.conns) != maxHandshakes-1 {
		t.Errorf("%d are left", len(g.conns))
	}
}
