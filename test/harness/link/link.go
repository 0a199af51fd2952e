// Package link is a TCP relay that imitates a slow or faulty network path, for tests and benchmarks.
//
// A link carries the connections to one address. It can delay them, refuse them, or let them go
// silent. It knows nothing about Signet, so it works for in-process nodes and for other servers too.
// For a link between each pair of real nodes, use apitest's Network.Links.
//
// The relay's kernel acknowledges what it receives, so TCP keepalives succeed even on a silent
// connection. To drop packets instead, use Network.Cut or Network.BlockPort.
package link

import (
	"context"
	"net"
	"sync"
	"time"
)

// Link relays connections to one destination. It is safe for concurrent use.
type Link struct {
	listener net.Listener
	dial     func(context.Context) (net.Conn, error)
	running  sync.WaitGroup

	mu     sync.Mutex
	open   map[*connection]bool
	mode   mode
	delay  func() time.Duration
	limit  int // see BreakAfter
	broken int // the number of connections that reached the limit
}

// mode says what happens to a new connection.
type mode int

const (
	relaying mode = iota
	refusing
	dropping
)

// To starts a link that listens on a free loopback port and relays to the given address.
func To(address string) (*Link, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	return New(listener, func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", address)
	}), nil
}

// New starts a link that calls dial for each connection that the listener accepts.
func New(listener net.Listener, dial func(context.Context) (net.Conn, error)) *Link {
	l := &Link{listener: listener, dial: dial, open: map[*connection]bool{}}
	l.SetRoundTrip(0)
	l.running.Go(l.accept)
	return l
}

// Address returns the host and port on which the link listens.
func (l *Link) Address() string { return l.listener.Addr().String() }

// SetRoundTrip delays each direction by half of d, without limiting throughput. A new connection
// takes one more round trip, for the TCP handshake.
func (l *Link) SetRoundTrip(d time.Duration) { l.SetDelay(func() time.Duration { return d / 2 }) }

// SetDelay is like SetRoundTrip, but calls oneWay for each chunk of data. The calls never overlap,
// and the data stays in order.
func (l *Link) SetDelay(oneWay func() time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.delay = oneWay
}

// Silence makes the open connections go silent, as when a NAT gateway loses its state. They deliver
// nothing more, and neither end learns that the other has closed. New connections work.
func (l *Link) Silence() { l.change(relaying, (*connection).silence) }

// Drop is like Silence, but new connections are silent too, until Restore.
func (l *Link) Drop() { l.change(dropping, (*connection).silence) }

// Refuse closes the open connections, and closes new ones immediately, until Restore.
func (l *Link) Refuse() { l.change(refusing, (*connection).close) }

// Restore closes the silent connections and relays new ones again. It keeps the delay.
func (l *Link) Restore() {
	l.change(relaying, func(c *connection) {
		if c.silent.Load() {
			c.close()
		}
	})
}

// BreakAfter closes each new connection once it has sent more than the given number of bytes toward
// the destination. Zero removes the limit.
func (l *Link) BreakAfter(bytes int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.limit = bytes
}

// Broken returns the number of connections that were closed because of BreakAfter.
func (l *Link) Broken() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.broken
}

// Close closes the listener and all connections, and waits for the link's goroutines.
func (l *Link) Close() {
	_ = l.listener.Close()
	l.Refuse()
	l.running.Wait()
}

func (l *Link) change(m mode, each func(*connection)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mode = m
	for c := range l.open {
		each(c)
	}
}

func (l *Link) oneWay() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.delay()
}

func (l *Link) accept() {
	for {
		in, err := l.listener.Accept()
		if err != nil {
			return
		}
		c := newConnection(l, in)
		l.mu.Lock()
		l.open[c], c.limit = true, l.limit
		if l.mode == refusing {
			c.close()
		} else if l.mode == dropping {
			c.silence()
		}
		l.mu.Unlock()
		l.running.Go(func() {
			c.relay()
			l.mu.Lock()
			defer l.mu.Unlock()
			delete(l.open, c)
		})
	}
}
