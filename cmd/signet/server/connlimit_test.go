//go:build linux || darwin

package server

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/poll"
)

// accepted returns a channel that receives every connection that l accepts.
func accepted(l net.Listener) <-chan net.Conn {
	out := make(chan net.Conn)
	go func() {
		defer close(out)
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			out <- conn
		}
	}()
	return out
}

// dialFrom connects from a loopback address of the caller's choice.
func dialFrom(t *testing.T, source string, to net.Addr) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}, Timeout: 10 * time.Second}
	conn, err := d.Dial("tcp", to.String())
	if err != nil {
		t.Skip("this system has one loopback address only: ", err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func isClosed(t *testing.T, conn net.Conn) {
	t.Helper()
	_ = conn.SetReadDeadline(time.Now().Add(poll.Timeout))
	var timeout net.Error
	if _, err := conn.Read(make([]byte, 1)); err == nil || (errors.As(err, &timeout) && timeout.Timeout()) {
		t.Errorf("the connection is open: %v", err)
	}
}

// limited returns a limitedListener and a dial function that connects to it from a given source
// address. The dial function returns both ends of the connection and marks the server's end as
// busy.
func limited(t *testing.T, most, perSource int) (l *limitedListener, refused *atomic.Uint64, dial func(source string) (client net.Conn, c *limitedConn)) {
	t.Helper()
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	refused = new(atomic.Uint64)
	l = newLimitedListener(tcp, most, perSource, refused)
	t.Cleanup(func() { _ = l.Close() })
	conns := accepted(l)
	return l, refused, func(source string) (net.Conn, *limitedConn) {
		t.Helper()
		client := dialFrom(t, source, l.Addr())
		c := (<-conns).(*limitedConn)
		c.idle.Store(0)
		return client, c
	}
}

// Two greedy source addresses cannot fill the listener: a third source still gets a regular
// connection. Connections over a limit go to the slots reserved for health checks.
func TestTwoSourcesCannotExhaustConnections(t *testing.T) {
	t.Parallel()
	l, refused, dial := limited(t, 12, 6)
	for i := range 9 {
		if _, c := dial("127.0.0.2"); c.HealthOnly != (i >= 6) {
			t.Errorf("connection %d of the first source: reserved %v", i+1, c.HealthOnly)
		}
	}
	for i := range 5 {
		if _, c := dial("127.0.0.3"); c.HealthOnly != (i >= 3) {
			t.Errorf("connection %d of the second source: reserved %v", i+1, c.HealthOnly)
		}
	}
	if _, c := dial("127.0.0.4"); c.HealthOnly {
		t.Error("there is no room for a third source")
	}
	if refused.Load() != 5 {
		t.Errorf("%d are counted as refused, want 5", refused.Load())
	}
	for i := range 5 { // five new sources connect: two fill the listener, and the rest go to the reserve
		if _, c := dial("127.0.0." + string(rune('5'+min(i, 4)))); c.HealthOnly != (i >= 2) {
			t.Errorf("source %d of one connection: reserved %v", i+1, c.HealthOnly)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.open.all) != 12 || len(l.reserve.all) != 8 {
		t.Errorf("%d connections and %d of the reserve, want 12 and 8", len(l.open.all), len(l.reserve.all))
	}
}

// A source that reaches its own limit loses its longest-idle connection to make room for a new one.
// When the whole listener is full, the source with the most idle connections loses one instead.
func TestIdleConnectionsAreEvictedAtLimit(t *testing.T) {
	t.Parallel()
	l, _, dial := limited(t, 8, 4)
	var clients []net.Conn
	for i := range 4 {
		client, c := dial("127.0.0.2")
		c.idle.Store(int64(100 - i)) // this is the time it became idle, so the last connection has been idle longest
		clients = append(clients, client)
	}
	if _, c := dial("127.0.0.2"); c.HealthOnly {
		t.Error("an idle connection of its own made no room")
	}
	isClosed(t, clients[3])
	for i := 3; i < 7; i++ { // fill the listener
		if _, c := dial("127.0.0." + string(rune('0'+i))); c.HealthOnly {
			t.Errorf("no room for source %d", i)
		}
	}
	if _, c := dial("127.0.0.7"); c.HealthOnly {
		t.Error("an idle connection of another source made no room")
	}
	isClosed(t, clients[2])
	l.mu.Lock()
	defer l.mu.Unlock()
	if got := l.open.source[netip.MustParsePrefix("127.0.0.2/32")]; got != 3 || len(l.open.all) != 8 {
		t.Errorf("%d of the first source, want 3; %d in all, want 8", got, len(l.open.all))
	}
}

// The connection slots reserved for health checks never turn a client away. A source that has used
// up its share of those slots loses its oldest connection in them.
func TestHealthCheckReserveAlwaysAccepts(t *testing.T) {
	t.Parallel()
	l, _, dial := limited(t, 2, 1)
	_, _ = dial("127.0.0.2")
	_, _ = dial("127.0.0.3")
	monitor, c := dial("127.0.0.4")
	if !c.HealthOnly {
		t.Fatal("there is room for a third")
	}
	for range 3 * reservePerSource {
		if _, c := dial("127.0.0.2"); !c.HealthOnly {
			t.Fatal("there is room for more than two")
		}
	}
	if _, err := c.Write([]byte("x")); err != nil {
		t.Error(err)
	}
	if _, err := monitor.Read(make([]byte, 1)); err != nil {
		t.Errorf("one source drove another one out of the reserve: %v", err)
	}
	_, _ = c.Close(), c.Close() // closing twice must free only one slot
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.reserve.all) != reservePerSource || len(l.open.all) != 2 {
		t.Errorf("%d in the reserve, want %d; %d others, want 2", len(l.reserve.all), reservePerSource, len(l.open.all))
	}
}

func TestWrappedConnectionsAreTracked(t *testing.T) {
	_, _, dial := limited(t, 4, 4)
	_, c := dial("127.0.0.1")
	report := trackConnections(new(http.Server)).ConnState
	for _, wrapped := range []net.Conn{c, tls.Server(c, nil)} {
		if report(wrapped, http.StateIdle); c.idle.Load() == 0 {
			t.Errorf("an idle %T cannot be evicted", wrapped)
		}
		if report(wrapped, http.StateActive); c.idle.Load() != 0 {
			t.Errorf("a busy %T can be evicted", wrapped)
		}
	}
}

func TestSourceOf(t *testing.T) {
	t.Parallel()
	for peer, want := range map[string]string{
		"192.0.2.1:5":              "192.0.2.1/32",
		"[::ffff:192.0.2.1]:5":     "192.0.2.1/32",
		"[2001:db8:1:2:3:4:5:6]:5": "2001:db8:1:2::/64",
		"[2001:db8:1:2::9]:5":      "2001:db8:1:2::/64",
		"[fe80::1%eth0]:5":         "fe80::/64",
		"pipe":                     "invalid Prefix",
	} {
		if got := sourceOf(addr(peer)).String(); got != want {
			t.Errorf("%s counts as %s, want %s", peer, got, want)
		}
	}
}

type addr string

func (a addr) Network() string { return "tcp" }
func (a addr) String() string  { return string(a) }
