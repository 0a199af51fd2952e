//go:build linux || darwin

package server

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/pires/go-proxyproto"
)

// proxyHeaderTime is how long a new connection may take to send its PROXY header, or to show that it has none.
const proxyHeaderTime = 10 * time.Second

// proxyHeader is the state of a limitedConn on a listener with the PROXY protocol.
//
// The header is read at the first call of RemoteAddr or Read. net/http makes both in the connection's own
// goroutine, so a slow peer does not hold up Accept. It calls RemoteAddr before it sets any deadline.
type proxyHeader struct {
	once    sync.Once
	rest    *bufio.Reader // what follows the header; nil if the connection was given up
	client  net.Addr      // nil unless a listed proxy has named one
	refusal error         // why the connection was given up, if that is worth logging
}

// RemoteAddr returns the client's address if a listed proxy has named it, and otherwise the peer's.
func (c *limitedConn) RemoteAddr() net.Addr {
	if c.header != nil {
		if c.header.once.Do(c.readHeader); c.header.client != nil {
			return c.header.client
		}
	}
	return c.Conn.RemoteAddr()
}

func (c *limitedConn) Read(p []byte) (int, error) {
	if c.header == nil {
		return c.Conn.Read(p)
	}
	if c.header.once.Do(c.readHeader); c.header.rest == nil {
		return 0, io.EOF
	}
	return c.header.rest.Read(p)
}

// readHeader consumes the PROXY header, if there is one. As in Vault, it is optional, and that of an
// unlisted peer is dropped.
func (c *limitedConn) readHeader() {
	peer := c.Conn.RemoteAddr()
	listed := c.l.proxies.Protocol.Contains(ipOf(peer))
	if !listed && c.l.proxies.DenyOthers {
		c.header.refusal = fmt.Errorf("rejected a connection from %s, which is not in proxy_protocol_authorized_addrs", peer)
		return
	}
	rest := bufio.NewReaderSize(c.Conn, 256) // holds a whole version 1 header, as the parser demands
	// A deadline fails only on a closed connection, and then the read does too.
	_ = c.SetReadDeadline(time.Now().Add(proxyHeaderTime))
	header, err := proxyproto.Read(rest)
	_ = c.SetReadDeadline(time.Time{})
	switch {
	case errors.As(err, new(*net.OpError)): // the peer was silent or hung up, as a TCP check does
		return
	case err != nil && !errors.Is(err, proxyproto.ErrNoProxyProtocol):
		c.header.refusal = fmt.Errorf("rejected a connection from %s, whose PROXY header is malformed: %w", peer, err)
		return
	}
	c.header.rest, c.Proxied = rest, listed || header != nil
	if !listed || header == nil || header.Command.IsLocal() { // LOCAL is the proxy's own connection, such as a health check
		return
	}
	if client, _, ok := header.TCPAddrs(); ok {
		c.header.client = client
		c.l.unregister(c)
		c.l.admit(c, client, c.l.proxies.Forwarding.Contains(ipOf(client)))
	}
}

// ipOf returns the IP address of a peer, or the zero address if it has none.
func ipOf(peer net.Addr) netip.Addr {
	ap, _ := netip.ParseAddrPort(peer.String())
	return ap.Addr().Unmap().WithZone("")
}
