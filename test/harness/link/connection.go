package link

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// connection is one accepted connection, and the relay's own connection to the destination.
type connection struct {
	link   *Link
	in     net.Conn
	limit  int // see Link.BreakAfter
	silent atomic.Bool

	ctx    context.Context // canceling it closes both sockets
	cancel context.CancelFunc
}

// chunk is the result of one read. A chunk without data marks the end of the stream.
type chunk struct {
	due  time.Time
	data []byte
}

// One direction of a connection can have 64 MiB in flight, which is 500 MB/s at a round trip of 250 ms.
const chunkSize, chunksInFlight = 64 << 10, 1024

func newConnection(l *Link, in net.Conn) *connection {
	c := &connection{link: l, in: in}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c
}

func (c *connection) close()   { c.cancel() }
func (c *connection) silence() { c.silent.Store(true) }

// relay returns when both sockets are closed.
func (c *connection) relay() {
	var pumps sync.WaitGroup
	defer pumps.Wait()
	defer c.close()
	defer func() { _ = c.in.Close() }()
	if !c.await(time.Now().Add(c.link.oneWay() + c.link.oneWay())) { // the TCP handshake
		return
	}
	out, err := c.link.dial(c.ctx)
	if err != nil {
		return
	}
	defer func() { _ = out.Close() }()
	forward, back := make(chan chunk, chunksInFlight), make(chan chunk, chunksInFlight)
	pumps.Go(func() { c.read(c.in, forward) })
	pumps.Go(func() { c.write(out, forward, c.limit) })
	pumps.Go(func() { c.read(out, back) })
	pumps.Go(func() { c.write(c.in, back, 0) })
	<-c.ctx.Done()
}

func (c *connection) read(from net.Conn, chunks chan<- chunk) {
	for buffer := make([]byte, chunkSize); ; {
		n, _ := from.Read(buffer) // a TCP socket returns either data or an error
		select {
		case chunks <- chunk{time.Now().Add(c.link.oneWay()), bytes.Clone(buffer[:n])}:
		case <-c.ctx.Done():
			return
		}
		if n == 0 {
			return
		}
	}
}

// write delivers each chunk when it is due, and closes the connection at the end of the stream.
func (c *connection) write(to net.Conn, chunks <-chan chunk, limit int) {
	defer c.close()
	for sent := 0; limit == 0 || sent <= limit; {
		var next chunk
		select {
		case next = <-chunks:
		case <-c.ctx.Done():
			return
		}
		if !c.await(next.due) || len(next.data) == 0 {
			return
		}
		n, err := to.Write(next.data)
		if err != nil {
			return
		}
		sent += n
	}
	c.link.mu.Lock()
	defer c.link.mu.Unlock()
	c.link.broken++
}

// await waits until the given time, or forever if the connection is silent. It returns false once
// the connection is closed.
func (c *connection) await(due time.Time) bool {
	if wait := time.Until(due); wait > 0 {
		select {
		case <-time.After(wait):
		case <-c.ctx.Done():
		}
	}
	if c.silent.Load() {
		<-c.ctx.Done()
	}
	return c.ctx.Err() == nil
}
