package link

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// pipes is a listener for in-memory connections, which lets the tests control the clock.
type pipes chan net.Conn

func (p pipes) Addr() net.Addr { return nil }
func (p pipes) Close() error   { close(p); return nil }

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

// toEchoServer returns a link to a server that echoes, and a function that connects through the link.
func toEchoServer(t *testing.T) (*Link, func() net.Conn) {
	listener := make(pipes)
	l := New(listener, func(context.Context) (net.Conn, error) {
		near, far := net.Pipe()
		go func() { _, _ = io.Copy(far, far) }()
		return near, nil
	})
	t.Cleanup(l.Close)
	return l, func() net.Conn {
		near, far := net.Pipe()
		listener <- far
		synctest.Wait()
		return near
	}
}

// outcome sends size bytes, and says what happened to them.
func outcome(conn net.Conn, size int) string {
	sent, received := bytes.Repeat([]byte("x"), size), make([]byte, size)
	_ = conn.SetDeadline(time.Now().Add(time.Hour))
	go func() { _, _ = conn.Write(sent) }()
	switch _, err := io.ReadFull(conn, received); {
	case errors.Is(err, os.ErrDeadlineExceeded):
		return "silent"
	case err != nil:
		return "closed"
	case !bytes.Equal(sent, received):
		return "garbled"
	}
	return "echoed"
}

func TestDelayDoesNotLimitThroughput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, connect := toEchoServer(t)
		l.SetRoundTrip(200 * time.Millisecond)
		conn := connect()
		for _, want := range []time.Duration{400 * time.Millisecond, 200 * time.Millisecond} { // the first includes the handshake
			start := time.Now()
			if got := outcome(conn, 4<<20); got != "echoed" || time.Since(start) != want {
				t.Errorf("%s after %v, want an echo after %v", got, time.Since(start), want)
			}
		}
	})
}

func TestFaults(t *testing.T) {
	for name, c := range map[string]struct {
		inject            func(*Link)
		established, next string
	}{
		"Silence": {(*Link).Silence, "silent", "echoed"},
		"Drop":    {(*Link).Drop, "silent", "silent"},
		"Refuse":  {(*Link).Refuse, "closed", "closed"},
	} {
		synctest.Test(t, func(t *testing.T) {
			l, connect := toEchoServer(t)
			expect := func(what string, conn net.Conn, want string) {
				if got := outcome(conn, 1); got != want {
					t.Errorf("%s: %s is %s, want %s", name, what, got, want)
				}
			}
			established := connect()
			expect("a connection before the fault", established, "echoed")
			c.inject(l)
			expect("the established connection", established, c.established)
			expect("a new connection", connect(), c.next)
			l.Restore()
			expect("the established connection after Restore", established, "closed")
			expect("a new connection after Restore", connect(), "echoed")
		})
	}
}

func TestBreakAfter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, connect := toEchoServer(t)
		l.BreakAfter(chunkSize)
		if small, large := outcome(connect(), chunkSize), outcome(connect(), 3*chunkSize); small != "echoed" || large != "closed" {
			t.Errorf("a stream within the limit is %s, and one above it is %s", small, large)
		}
		if l.Broken() != 1 {
			t.Errorf("%d connections count as broken, want 1", l.Broken())
		}
	})
}
