//go:build linux || darwin

package server

import (
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/cmd/signet/server/config"
)

const (
	proxyIP, otherIP = "127.0.0.2", "127.0.0.3"

	signatureV2 = "\r\n\r\n\x00\r\nQUIT\n"
	addressesV2 = "\x11\x00\x0c" + "\xc0\x00\x02\x01" + "\xc0\x00\x02\x02" + "\x00\x05\x01\xbb" // TCP from 192.0.2.1:5
)

func only(ip string) api.Networks { return api.Networks{netip.MustParsePrefix(ip + "/32")} }

func headerV1(client string) string { return "PROXY TCP4 " + client + " 192.0.2.2 5 443\r\n" }

// behind returns a listener, and a function that sends text to it from an address and returns the server's end.
func behind(t *testing.T, most, perSource int, proxies config.ProxyPeers) (*limitedListener, func(from, text string) *limitedConn) {
	t.Helper()
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	noErrors(t, err)
	l := newLimitedListener(tcp, most, perSource, new(atomic.Uint64))
	l.proxies = proxies
	t.Cleanup(func() { _ = l.Close() })
	return l, func(from, text string) *limitedConn {
		t.Helper()
		client := dialFrom(t, from, l.Addr())
		_, err := io.WriteString(client, text)
		noErrors(t, err, client.(*net.TCPConn).CloseWrite())
		conn, err := l.Accept()
		noErrors(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		c := conn.(*limitedConn)
		c.idle.Store(0)
		return c
	}
}

func TestProxyHeaders(t *testing.T) {
	t.Parallel()
	request := "POST / HTTP/1.1\r\n" + strings.Repeat("x", 1000) // begins like a header, and exceeds the buffer
	for _, c := range []struct {
		from, header string
		deny         bool
		want         string // the address, or the key of the refusal
		proxied      bool
	}{
		{proxyIP, headerV1("192.0.2.1"), true, "192.0.2.1", true},
		{proxyIP, "PROXY TCP6 2001:db8::1 2001:db8::2 5 443\r\n", false, "2001:db8::1", true},
		{proxyIP, "PROXY TCP6 ::ffff:192.0.2.1 ::1 5 443\r\n", false, "192.0.2.1", true},
		{proxyIP, signatureV2 + "\x21" + addressesV2, false, "192.0.2.1", true},
		{proxyIP, signatureV2 + "\x20" + addressesV2, false, proxyIP, true}, // LOCAL
		{proxyIP, signatureV2 + "\x20\x00\x00\x00", false, proxyIP, true},
		{proxyIP, "PROXY UNKNOWN\r\n", false, proxyIP, true},
		{proxyIP, "", false, proxyIP, true},
		{proxyIP, headerV1("nobody"), false, "malformed", false},
		{proxyIP, "PROXY ", false, "malformed", false},
		{otherIP, headerV1("192.0.2.1"), false, otherIP, true},
		{otherIP, "", false, otherIP, false},
		{otherIP, "", true, "not in proxy_protocol_authorized_addrs", false},
		{otherIP, headerV1(proxyIP), true, "not in proxy_protocol_authorized_addrs", false},
	} {
		_, send := behind(t, 16, 8, config.ProxyPeers{Protocol: only(proxyIP), DenyOthers: c.deny})
		conn := send(c.from, c.header+request)
		got := ipOf(conn.RemoteAddr()).String()
		rest, err := io.ReadAll(conn)
		var logged strings.Builder
		trackConnections(&http.Server{ErrorLog: log.New(&logged, "", 0)}).ConnState(conn, http.StateClosed)
		served := got == c.want && string(rest) == request && logged.Len() == 0
		refused := net.ParseIP(c.want) == nil && len(rest) == 0 && strings.Contains(logged.String(), c.want)
		if err != nil || conn.Proxied != c.proxied || !served && !refused {
			t.Errorf("%#v: from %s, proxied %t, %d bytes, %v, logged %q", c, got, conn.Proxied, len(rest), err, &logged)
		}
	}
}

// An HTTP server is needed here, because the test is of the goroutine in which it reads the header.
func TestSlowProxyHeaderHoldsUpNobody(t *testing.T) {
	t.Parallel()
	l, _ := behind(t, 64, 32, config.ProxyPeers{Protocol: only(proxyIP)})
	web := trackConnections(&http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, r.RemoteAddr) })})
	go func() { _ = web.Serve(l) }()
	defer web.Close()
	slow, fast := dialFrom(t, proxyIP, l.Addr()), dialFrom(t, proxyIP, l.Addr())
	_, err := io.WriteString(slow, signatureV2)
	noErrors(t, err)
	for _, c := range []struct {
		conn   net.Conn
		header string
	}{{fast, headerV1("192.0.2.1")}, {slow, "\x21" + addressesV2}} {
		_, err := io.WriteString(c.conn, c.header+"GET / HTTP/1.0\r\n\r\n")
		noErrors(t, err)
		if response, err := io.ReadAll(c.conn); err != nil || !strings.HasSuffix(string(response), "192.0.2.1:5") {
			t.Errorf("%q: %q, %v", c.header, response, err)
		}
	}
}

func TestClientsOfAProxyHaveTheirOwnShares(t *testing.T) {
	t.Parallel()
	l, send := behind(t, 16, 2, config.ProxyPeers{Protocol: only(proxyIP), Forwarding: only("192.0.2.9")})
	for _, c := range []struct {
		from, client string
		admitted     int
	}{
		{proxyIP, "192.0.2.1", 2},
		{proxyIP, "192.0.2.3", 2},
		{proxyIP, "192.0.2.9", 4}, // a further proxy
		{otherIP, "192.0.2.9", 2},
	} {
		for i := range 4 {
			conn := send(c.from, headerV1(c.client))
			if conn.RemoteAddr(); conn.HealthOnly != (i >= c.admitted) {
				t.Errorf("%+v: connection %d: health only: %t", c, i+1, conn.HealthOnly)
			}
		}
	}
	if held := l.open.source[only(proxyIP)[0]]; held != 0 || len(l.open.all) != 10 || l.refused.Load() != 6 {
		t.Errorf("the proxy holds %d of %d connections, and %d were refused", held, len(l.open.all), l.refused.Load())
	}
}

func TestProxyIsLimitedOnlyByTheTotal(t *testing.T) {
	t.Parallel()
	for _, proxies := range []config.ProxyPeers{{Forwarding: only(proxyIP)}, {Protocol: only(proxyIP)}} {
		l, send := behind(t, 4, 1, proxies)
		const over = reservePerSource + 1
		for i := range 4 + over {
			if conn := send(proxyIP, ""); conn.HealthOnly != (i >= 4) {
				t.Errorf("%v: connection %d: health only: %t", proxies, i+1, conn.HealthOnly)
			}
		}
		send(proxyIP, headerV1("192.0.2.1")).RemoteAddr()
		if len(l.reserve.all) != over+1 || l.refused.Load() != over+1 {
			t.Errorf("%v: %d in the reserve, %d refused", proxies, len(l.reserve.all), l.refused.Load())
		}
	}
}
