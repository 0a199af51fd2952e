package fastpath

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync/atomic"
	"time"
)

const (
	// bufferSize is the size limit of a request on the fast path, in bytes, including its headers.
	bufferSize = 8 << 10
	// patience is how long a request may take to arrive. net/http gets slower ones, because the
	// handler may want to refuse them before their bodies are complete.
	patience = 20 * time.Millisecond
	// renewAfter is how often a busy connection's deadlines are moved.
	renewAfter = time.Second
)

// States of a connection.
const (
	idle     int32 = iota
	busy           // a request is being read or served
	stopping       // the server is shutting down, so no further request may begin
)

// conn is a connection on the fast path. Only abort and closeWhenIdle may be called by other goroutines.
type conn struct {
	s      *Server
	raw    net.Conn
	base   context.Context // has the values of net/http's context for this connection
	remote string
	tls    *tls.ConnectionState
	state  atomic.Int32

	buf     []byte    // bytes received and not yet served; its capacity is bufferSize
	renewed time.Time // when the deadlines were last set to the idle timeout; zero if they have changed since

	request  request
	response response
	watcher  watcher
}

// newConn returns a conn for the connection on which r arrived. unread holds the bytes that net/http has read ahead.
func newConn(s *Server, r *http.Request, raw net.Conn, unread []byte) *conn {
	c := &conn{s: s, raw: raw, base: context.WithoutCancel(r.Context()), remote: r.RemoteAddr, tls: r.TLS}
	c.buf = append(make([]byte, 0, bufferSize), unread...)
	if earlier := asReturned(raw); earlier != nil {
		c.raw, c.buf = earlier.Conn, append(c.buf, earlier.unread...)
		clear(earlier.unread)
	}
	c.request.header, c.response.header, c.response.c, c.watcher.c = http.Header{}, http.Header{}, c, c
	return c
}

// serve serves requests until the connection is closed or handed back. method is that of the last request.
func (c *conn) serve(method string) {
	handedBack := false
	defer func() { // also after a panic, which net/http then logs
		if !handedBack {
			c.close()
		}
		c.discard(len(c.buf))
	}()
	for {
		c.report(http.StateIdle)
		// The connection is busy from the first bytes on. Otherwise a shutdown could close it after a hand-back.
		if !c.awaitRequest(method) || !c.state.CompareAndSwap(idle, busy) {
			return
		}
		r, size := c.readRequest()
		if r == nil || !c.s.handler.Suits(r) {
			handedBack = c.handBack()
			return
		}
		c.report(http.StateActive)
		method = r.Method
		if !c.respond(r) || !c.state.CompareAndSwap(busy, idle) {
			return
		}
		c.discard(size)
		c.request.forget()
	}
}

// awaitRequest waits for the first bytes of a request, and reports whether they came in time. Like
// net/http, it skips the line ends that some clients send after a POST (RFC 9112, section 2.2).
func (c *conn) awaitRequest(lastMethod string) bool {
	const start = 4 // bytes
	c.renewDeadlines()
	for len(c.buf) < start {
		if c.fill() != nil {
			return false
		}
	}
	n := 0
	for lastMethod == http.MethodPost && n < start && (c.buf[n] == '\r' || c.buf[n] == '\n') {
		n++
	}
	c.discard(n)
	return true
}

// readRequest returns the next request and its size in bytes, or nil if net/http has to read it.
func (c *conn) readRequest() (r *http.Request, size int) {
	for waiting := false; ; waiting = true {
		if size == 0 || len(c.buf) >= size {
			if r, size = c.request.parse(c.buf); r != nil || size < 0 || size > bufferSize {
				return r, size
			}
		}
		if len(c.buf) == cap(c.buf) {
			return nil, 0
		}
		if !waiting {
			c.renewed = time.Time{}
			_ = c.raw.SetReadDeadline(time.Now().Add(patience)) // if this fails, so does the read
		}
		if c.fill() != nil {
			return nil, 0 // net/http meets the error again, unless it is the timeout
		}
	}
}

// respond calls the handler and sends its response. It reports whether the connection can be reused.
func (c *conn) respond(r *http.Request) bool {
	c.response.begin(c.renewDeadlines())
	defer c.response.wipe()
	ctx := c.watcher.start()
	defer c.watcher.stop(ctx)
	r.RemoteAddr, r.TLS = c.remote, c.tls
	c.s.handler.Serve(&c.response, r.WithContext(ctx))
	return c.response.finish()
}

// renewDeadlines moves both deadlines to the idle timeout, unless that has just been done. It returns the time.
func (c *conn) renewDeadlines() time.Time {
	now, timeout := time.Now(), c.s.web.IdleTimeout
	if now.Sub(c.renewed) > min(renewAfter, timeout/16) {
		c.renewed = now
		_ = c.raw.SetDeadline(now.Add(timeout)) // if this fails, so does the next read or write
	}
	return now
}

// fill reads once into the rest of the buffer, which must not be full.
func (c *conn) fill() error {
	n, err := c.raw.Read(c.buf[len(c.buf):cap(c.buf)])
	c.buf = c.buf[:len(c.buf)+n]
	if n > 0 {
		return nil // TLS returns the last bytes together with io.EOF, and repeats the error
	}
	return err
}

// discard drops the first n bytes of the buffer. It zeroes them, since they may hold plaintext.
func (c *conn) discard(n int) {
	if n > 0 {
		rest := copy(c.buf, c.buf[n:])
		clear(c.buf[rest:])
		c.buf = c.buf[:rest]
	}
}

func (c *conn) report(state http.ConnState) {
	if hook := c.s.web.ConnState; hook != nil {
		hook(c.raw, state)
	}
}

func (c *conn) close() { _ = c.raw.Close() }

// closeWhenIdle closes the connection now, or after the response to the current request.
func (c *conn) closeWhenIdle() {
	if c.state.Swap(stopping) == idle {
		go c.close() // over TLS this writes, and so may block
	}
}

// abort closes the connection at once. It bypasses TLS, because sending close_notify may block.
func (c *conn) abort() {
	c.state.Store(stopping)
	if secure, ok := c.raw.(*tls.Conn); ok {
		_ = secure.NetConn().Close()
	} else {
		c.close()
	}
}
