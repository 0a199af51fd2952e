package ship

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// syslogTransport sends over TCP (RFC 6587) or TLS (RFC 5425). Syslog has no acknowledgements, so
// an orderly close takes their place; see DESIGN.md.
type syslogTransport struct {
	Sink
	conn   *syslogConn // nil while everything is confirmed
	window window
	buf    []byte
}

func (t *syslogTransport) send(ctx context.Context, events []event) (_ int, err error) {
	if t.conn == nil {
		if t.conn, err = t.dial(ctx); err != nil {
			return 0, err
		}
		t.window = window{began: time.Now()}
	}
	t.buf = t.buf[:0]
	for _, e := range events {
		t.buf = t.appendMessages(t.buf, e)
	}
	defer t.conn.bound(ctx, t.Timeout)()
	if _, err = t.conn.stream.Write(t.buf); err != nil {
		return 0, cmp.Or(t.conn.broken(), err) // the reading side has the TLS alert
	}
	return 0, nil
}

func (t *syslogTransport) confirm(ctx context.Context, sent mark, final bool) (mark, error) {
	if t.conn == nil {
		return sent, nil
	}
	if err := t.conn.broken(); err != nil {
		return mark{}, err
	}
	switch due := time.Since(t.window.began) >= t.ConfirmAfter; {
	case t.KeepConnection:
		return t.confirmByTime(ctx, sent, due, final), nil
	case final:
		return mark{}, t.conn.finish(ctx, t.Timeout)
	case !due:
		return mark{}, nil
	}
	// The next connection opens before this one ends. If the receiver dies in between, that looks
	// like an orderly close here, but breaks the next connection.
	next, err := t.dial(ctx)
	if err != nil {
		return mark{}, err
	}
	old := t.conn
	t.conn = next
	if err := old.finish(ctx, t.Timeout); err != nil {
		return mark{}, err
	}
	confirmed := t.window.advance(sent)
	if confirmed == sent {
		_ = next.finish(ctx, t.Timeout) // it carried nothing
		t.conn = nil
	}
	return confirmed, nil
}

// confirmByTime is confirm for KeepConnection. It closes an idle connection, so that it is not a
// failure if the receiver drops that later.
func (t *syslogTransport) confirmByTime(ctx context.Context, sent mark, due, final bool) (confirmed mark) {
	if due {
		confirmed = t.window.advance(sent)
	}
	if final || confirmed == sent {
		defer t.conn.bound(ctx, t.Timeout)()
		_ = t.conn.stream.Close() // with close_notify (RFC 5425, section 4.4)
		t.conn = nil
	}
	return confirmed
}

func (t *syslogTransport) reset() {
	if t.conn != nil {
		_ = t.conn.tcp.Close()
		t.conn = nil
	}
}

func (t *syslogTransport) dial(ctx context.Context) (*syslogConn, error) {
	ctx, cancel := context.WithTimeout(ctx, t.Timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", t.Target)
	if err != nil {
		return nil, err
	}
	c := &syslogConn{tcp: conn.(*net.TCPConn), stream: conn, ended: make(chan struct{})}
	if t.TLS != nil {
		if c.stream, err = t.handshake(ctx, conn); err != nil {
			_ = conn.Close()
			return nil, err
		}
	}
	_ = c.tcp.SetWriteBuffer(256 << 10) // a slow receiver must drain it within the timeout of finish
	go c.watch()
	return c, nil
}

func (t *syslogTransport) handshake(ctx context.Context, conn net.Conn) (net.Conn, error) {
	config, err := t.TLS()
	if err != nil {
		return nil, err
	}
	if config = config.Clone(); config.ServerName == "" {
		config.ServerName, _, _ = net.SplitHostPort(t.Target) // it was just dialed
	}
	secure := tls.Client(conn, config)
	if err = secure.HandshakeContext(ctx); errors.Is(err, context.DeadlineExceeded) || errors.Is(err, io.EOF) {
		err = fmt.Errorf("no response to the TLS handshake: %w; if the receiver expects plain TCP, set tls_disable = true", err)
	}
	return secure, err
}
