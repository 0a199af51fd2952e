package outbound

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// Policy says where a node may connect. The zero value allows no loopback address.
type Policy struct {
	Loopback bool // loopback addresses are allowed, with TLS
	Dev      bool // loopback addresses are allowed, also without TLS

	Timeout time.Duration // replaces the constant Timeout if it isn't zero; for tests that hold requests open
}

// ErrAddress marks a destination that the policy refuses.
var ErrAddress = errors.New("the node isn't allowed to connect to this address")

// forbidden lists the destinations that are neither link-local nor multicast, and still no server's.
var forbidden = []netip.Prefix{
	netip.MustParsePrefix("0.0.0.0/8"),
	netip.MustParsePrefix("255.255.255.255/32"),
	netip.MustParsePrefix("::/96"),                  // unspecified, and IPv4-compatible (RFC 4291, 2.5.5.1)
	netip.MustParsePrefix("100.100.100.200/32"),     // Alibaba
	netip.MustParsePrefix("168.63.129.16/32"),       // Azure
	netip.MustParsePrefix("192.0.0.192/32"),         // Oracle
	netip.MustParsePrefix("fd00:c1::a9fe:a9fe/128"), // Oracle
	netip.MustParsePrefix("fd00:ec2::/32"),          // AWS
	netip.MustParsePrefix("fd20:ce::254/128"),       // Google
	netip.MustParsePrefix("fd00:42::42/128"),        // Scaleway
	netip.MustParsePrefix("fd00:a9fe:a9fe::1/128"),  // Akamai
}

// nat64 holds IPv4 addresses in its last four bytes (RFC 6052, 2.1).
var nat64 = netip.MustParsePrefix("64:ff9b::/96")

// CheckAddress judges the address of a connection, after any name was resolved. Error: [ErrAddress].
func (p Policy) CheckAddress(addr netip.Addr) error {
	addr = addr.WithZone("").Unmap()
	if nat64.Contains(addr) {
		addr = netip.AddrFrom4([4]byte(addr.AsSlice()[12:]))
	}
	switch {
	case addr.IsLoopback() && (p.Loopback || p.Dev):
		return nil
	case addr.IsLoopback():
		return fmt.Errorf("%w: %s is a loopback address; to allow it, put outbound { allow_loopback = true } into each node's configuration file", ErrAddress, addr)
	case !addr.IsGlobalUnicast() || slices.ContainsFunc(forbidden, func(f netip.Prefix) bool { return f.Contains(addr) }):
		return fmt.Errorf("%w: %s is a link-local, multicast or unspecified address, or that of a cloud's metadata service", ErrAddress, addr)
	}
	return nil
}

// CheckURL judges what can be known of a URL without resolving its host. The error does not quote the
// URL, which may hold a password.
func (p Policy) CheckURL(text string) error {
	u, err := url.Parse(text)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "https" && u.Scheme != "http":
		return errors.New("expected a URL that begins with https://")
	case u.User != nil:
		return errors.New("the URL must not have a user name or password")
	}
	addr, err := netip.ParseAddr(u.Hostname())
	if strings.EqualFold(u.Hostname(), "localhost") {
		addr, err = netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil
	}
	if u.Scheme == "http" && !(p.Dev && addr.Unmap().IsLoopback()) {
		return errors.New("the URL must begin with https://; only a development node uses http://, and only on loopback")
	}
	if err != nil {
		return nil // a name is judged when it has been resolved
	}
	return p.CheckAddress(addr)
}
