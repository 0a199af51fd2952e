package fastpath

import (
	"bytes"
	"context"
	"crypto/tls"
	"net"
	"time"
)

// restFor is the number of small requests that net/http serves after a hand-back. A change of path costs
// as much as one request saves, so a client that mixes its requests must not cause one each time.
const restFor = 16

// handBack gives the connection to net/http as if it were new, with the bytes in the buffer. It reports whether
// net/http has accepted it, which it does unless it is stopping.
func (c *conn) handBack() bool {
	_ = c.raw.SetDeadline(time.Time{}) // if this fails, so does net/http's first read
	r := &returned{Conn: c.raw, unread: bytes.Clone(c.buf)}
	l := &oneConn{conn: r, addr: c.raw.LocalAddr()}
	if c.tls != nil {
		l.conn = returnedTLS{r, c.tls}
	}
	_ = c.s.web.Serve(l) // returns at the second call of Accept
	return l.conn == nil
}

// returned is a connection that was handed back.
type returned struct {
	net.Conn
	unread []byte
}

func (r *returned) Read(p []byte) (int, error) {
	if len(r.unread) == 0 {
		return r.Conn.Read(p)
	}
	n := copy(p, r.unread)
	clear(r.unread[:n])
	r.unread = r.unread[n:]
	return n, nil
}

// NetConn returns the connection that net/http accepted at first, for its hooks.
func (r *returned) NetConn() net.Conn { return r.Conn }

// CloseWrite lets net/http half-close the connection before it hangs up on a client that is still sending.
func (r *returned) CloseWrite() error {
	if c, ok := r.Conn.(interface{ CloseWrite() error }); ok {
		return c.CloseWrite()
	}
	return nil
}

// returnedTLS is a returned connection from which net/http takes Request.TLS.
type returnedTLS struct {
	*returned
	state *tls.ConnectionState
}

func (r returnedTLS) ConnectionState() tls.ConnectionState { return *r.state }

// asReturned returns nil unless c was handed back.
func asReturned(c net.Conn) *returned {
	if t, ok := c.(returnedTLS); ok {
		return t.returned
	}
	r, _ := c.(*returned)
	return r
}

// oneConn is a listener that yields one connection.
type oneConn struct {
	conn net.Conn // nil once accepted
	addr net.Addr
}

func (l *oneConn) Accept() (c net.Conn, err error) {
	if c, l.conn = l.conn, nil; c == nil {
		err = net.ErrClosed
	}
	return c, err
}

func (l *oneConn) Addr() net.Addr { return l.addr }
func (l *oneConn) Close() error   { return nil }

// restKey is the context key for the number of requests that a returned connection still has to rest.
type restKey struct{}

// baseContext is the http.Server's BaseContext.
func baseContext(l net.Listener) context.Context {
	if _, returned := l.(*oneConn); returned {
		return context.WithValue(context.Background(), restKey{}, new(restFor))
	}
	return context.Background()
}

// resting counts an HTTP/1.1 request, and reports whether its connection was handed back a short time ago.
func resting(ctx context.Context) bool {
	left, _ := ctx.Value(restKey{}).(*int)
	if left == nil || *left == 0 {
		return false
	}
	*left--
	return true
}
