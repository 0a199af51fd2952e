package raftstore

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// A connection goes silent when a NAT gateway or firewall forgets it: data disappears, no error arrives, and a new connection
// would work. This file finds and closes such connections. See DESIGN.md, "Silent connections".

const (
	// silence is how long a connection must be inactive before it can be closed as silent.
	silence = time.Second
	// answerGrace is how long an RPC's response may arrive after a later handshake has finished. A peer that was paused
	// handles both at the same moment.
	answerGrace = 100 * time.Millisecond
	// snapshotSilence is how long a node waits for the next byte of a snapshot.
	snapshotSilence = 4 * time.Second
)

// timedConn is a TCP connection that remembers when it last moved data. It lies below TLS, because on a slow link a
// whole TLS record takes seconds.
type timedConn struct {
	net.Conn
	opened        time.Time
	read, written atomic.Int64 // nanoseconds after opened
}

func timed(conn net.Conn) *timedConn { return &timedConn{Conn: conn, opened: time.Now()} }

func (c *timedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.read.Store(int64(time.Since(c.opened)))
	}
	return n, err
}

func (c *timedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.written.Store(int64(time.Since(c.opened)))
	return n, err
}

func (c *timedConn) lastRead() time.Time  { return c.opened.Add(time.Duration(c.read.Load())) }
func (c *timedConn) lastWrite() time.Time { return c.opened.Add(time.Duration(c.written.Load())) }

// connKind tells what a connection carries and which side opened it.
type connKind struct {
	protocol string
	dialed   bool // true if this node opened the connection
}

// closeSilent closes a member's connections of one kind that have received nothing since the given time. It spares those
// that carry a peer request, whose outcome would become unknown. A connection that is still sending, as during a snapshot
// transfer, is checked again later.
func (p *port) closeSilent(id string, kind connKind, since time.Time) {
	var silent []*peerConn
	again := false
	p.mu.Lock()
	for c := range p.conns {
		switch {
		case c.id != id || c.kind != kind || c.requests > 0 || c.tcp.lastRead().After(since):
		case kind.protocol == alpnRaft && time.Since(c.tcp.lastWrite()) < silence:
			again = true
		default:
			delete(p.conns, c)
			silent = append(silent, c)
		}
	}
	p.mu.Unlock()
	for _, c := range silent {
		_ = c.tcp.Close() // closing the TLS connection would first try to send an alert
	}
	if again {
		time.AfterFunc(silence/4, func() { p.closeSilent(id, kind, since) })
	}
}

// beginRequest keeps closeSilent away from c until endRequest. It returns false if c was closed, or is about to be.
// It also returns false if the member has moved, since requests to its old address would hide that the new one is wrong.
func (c *peerConn) beginRequest() bool {
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	c.requests++
	m := c.port.memberList.Member(c.id)
	return c.port.conns[c] != nil && m != nil && m.Address == c.address
}

func (c *peerConn) endRequest() {
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	c.requests--
}

// send runs a raft RPC. It skips the connections in raft's pool that closeSilent has closed.
func (t *transport) send(id raft.ServerID, rpc func() error) error {
	began := time.Now()
	err := rpc()
	for i := 0; i < t.config.MaxPool && errors.Is(err, net.ErrClosed) && t.streams.ctx.Err() == nil; i++ {
		err = rpc()
	}
	if err != nil && time.Since(began) >= t.config.Timeout {
		t.streams.closeSilent(string(id), connKind{alpnRaft, true}, began)
	}
	return err
}

// sendWatched is like send, for a small RPC that the peer normally answers at once. If the response is overdue, it finds out
// whether the connections are silent.
func (t *transport) sendWatched(id raft.ServerID, rpc func() error) error {
	began, patience := time.Now(), silence
	if usual, ok := t.roundTrips.Load(id); ok {
		patience += 2 * usual.(time.Duration) // do not burden a slow link with a handshake for each heartbeat
	}
	ctx, cancel := context.WithCancel(t.streams.ctx)
	defer cancel()
	watch := time.AfterFunc(patience, func() { t.streams.closeIfOvertaken(ctx, string(id), began.Add(silence/2)) })
	defer watch.Stop()
	err := t.send(id, rpc)
	if err == nil {
		t.roundTrips.Store(id, time.Since(began))
	}
	return err
}

// closeIfOvertaken races a new connection against an RPC that began earlier, and whose end cancels ctx. On a link that is merely
// slow, the RPC wins. If the new connection wins, the older ones are silent, and closing them ends the RPC.
// Pass a time somewhat after the start of the RPC, because the silence may have begun in the middle of it.
func (p *port) closeIfOvertaken(ctx context.Context, id string, since time.Time) {
	for again := true; again; again = pause(ctx, silence) {
		dialed := time.Now()
		conn, err := p.dial(ctx, id, alpnRaft)
		if err != nil {
			continue
		}
		_ = conn.Close()
		if pause(ctx, time.Since(dialed)+answerGrace) { // the RPC may have needed a handshake of its own before its round trip
			p.cancelDials(id, since)
			p.closeSilent(id, connKind{alpnRaft, true}, since)
			p.closeSilent(id, connKind{alpnPeer, true}, since)
		}
	}
}

// pendingDial is a connection that raft is opening. It can go silent during the handshake.
type pendingDial struct {
	id     string
	began  time.Time
	cancel context.CancelFunc
}

func (p *port) cancelDials(id string, before time.Time) {
	for key := range p.raftDials.Range {
		if d := key.(*pendingDial); d.id == id && d.began.Before(before) {
			d.cancel()
		}
	}
}

// pause waits for d, and returns false if ctx ends first.
func pause(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

// RequestVote implements raft.Transport.
func (t *transport) RequestVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	return t.sendWatched(id, func() error { return t.NetworkTransport.RequestVote(id, to, args, resp) })
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(
	id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	if fault := t.store.LogFault(); fault != nil {
		return fault // this node must not become the leader
	}
	return t.sendWatched(id, func() error { return t.NetworkTransport.RequestPreVote(id, to, args, resp) })
}

// TimeoutNow implements raft.Transport.
func (t *transport) TimeoutNow(id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	return t.sendWatched(id, func() error { return t.NetworkTransport.TimeoutNow(id, to, args, resp) })
}

// snapshotReader reads a snapshot from a member, and fails if the connection goes silent. Raft reads it in its main loop
// without a deadline, and could neither append nor vote meanwhile.
type snapshotReader struct {
	io.Reader
	port *port
	from string
}

func (r snapshotReader) Read(b []byte) (int, error) {
	ctx, cancel := context.WithCancel(r.port.ctx)
	defer cancel()
	watch := time.AfterFunc(snapshotSilence, func() {
		for again := true; again; again = pause(ctx, silence) {
			r.port.closeSilent(r.from, connKind{alpnRaft, false}, time.Now().Add(-snapshotSilence))
		}
	})
	defer watch.Stop()
	return r.Reader.Read(b)
}
