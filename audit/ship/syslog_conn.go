package ship

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// syslogConn is a connection that notices how the receiver ends it.
type syslogConn struct {
	tcp    *net.TCPConn
	stream net.Conn // tcp, or TLS over it
	ended  chan struct{}
	err    error // io.EOF after an orderly close; set before ended is closed
}

// watch waits for the end of the connection. A syslog receiver never sends data.
func (c *syslogConn) watch() {
	defer close(c.ended)
	if _, c.err = io.ReadFull(c.stream, make([]byte, 1)); c.err == nil {
		c.err = errNotSyslog
	}
}

func (c *syslogConn) broken() error {
	select {
	case <-c.ended:
		return fmt.Errorf("the receiver closed the connection: %w", c.err)
	default:
		return nil
	}
}

// bound limits writes to timeout and to the life of ctx, until stop is called.
func (c *syslogConn) bound(ctx context.Context, timeout time.Duration) (stop func() bool) {
	_ = c.tcp.SetWriteDeadline(time.Now().Add(timeout)) // fails only if closed, and then so does the write
	return context.AfterFunc(ctx, func() { _ = c.tcp.Close() })
}

// finish closes the connection, and returns nil if the receiver has read all of it. A socket that
// is closed with unread data answers with a reset instead (RFC 1122, section 4.2.2.13).
func (c *syslogConn) finish(ctx context.Context, timeout time.Duration) error {
	defer c.tcp.Close()
	defer c.bound(ctx, timeout)()
	if err := c.broken(); err != nil {
		return err
	}
	if secure, ok := c.stream.(*tls.Conn); ok {
		if err := secure.CloseWrite(); err != nil {
			return err
		}
	}
	_ = c.tcp.CloseWrite() // the receiver may have closed already; watch reports how
	select {
	case <-c.ended:
		if c.err == io.EOF {
			return nil
		}
		return c.broken()
	case <-time.After(timeout):
		return errors.New("timed out waiting for the syslog receiver to confirm delivery by closing the connection; " +
			"raise timeout, or set keep_connection = true if the receiver never closes connections")
	}
}
