//go:build linux || darwin

package config

import (
	"context"
	"errors"
	"fmt"
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// checkAddresses returns an error for each port that this node could not open, unless excused
// accepts the reason.
func (c *Config) checkAddresses(excused func(bindErr error) bool) error {
	try := func(field, address string) (*net.TCPAddr, error) {
		alreadyOpen := field == "address" && c.inheritsPort
		if address == "" || alreadyOpen {
			return nil, nil
		}
		addr, err := net.ResolveTCPAddr("tcp", address)
		if err == nil {
			err = tryBind(addr)
		}
		if err == nil || excused(err) {
			return addr, nil
		}
		if field == "cluster_addr" && (errors.Is(err, syscall.EADDRNOTAVAIL) || errors.As(err, new(*net.DNSError))) {
			return nil, fieldErrorf(field, `%s is not an address of this machine, or does not resolve; use a local address, or, if other nodes reach this node through NAT, set cluster_address = "0.0.0.0:8201" in the listener`, address)
		}
		return nil, fieldErrorf(field, "%s", describeListenError(address, err))
	}
	api, apiErr := try("address", c.Listener.Address)
	if wrong, ok := errors.AsType[*fieldError](apiErr); ok {
		wrong.block = [2]string{"listener", c.Listener.Kind} // seals and sinks have an address too
	}
	field := "cluster_addr"
	if c.Listener.ClusterAddress != "" {
		field = "cluster_address"
	}
	cluster, clusterErr := try(field, c.clusterListen())
	everywhere := func(a *net.TCPAddr) bool { return a.IP == nil || a.IP.IsUnspecified() }
	if api != nil && cluster != nil && api.Port != 0 && api.Port == cluster.Port && (everywhere(api) || everywhere(cluster) || api.IP.Equal(cluster.IP)) {
		clusterErr = fieldErrorf(field, "port %d is already used by the API listener; the cluster needs a port of its own, such as 8201", api.Port)
	}
	return errors.Join(apiErr, clusterErr)
}

// tryBind binds a socket as net.Listen does, but never listens. So it takes no client's connection, and
// with SO_REUSEADDR Linux lets a node that starts at this moment have the port.
func tryBind(addr *net.TCPAddr) error {
	tried := errors.New("bound")
	config := net.ListenConfig{Control: func(network, _ string, raw syscall.RawConn) error {
		var to unix.Sockaddr
		if network == "tcp4" {
			v4 := &unix.SockaddrInet4{Port: addr.Port}
			copy(v4.Addr[:], addr.IP.To4())
			to = v4
		} else {
			v6 := &unix.SockaddrInet6{Port: addr.Port}
			if !addr.IP.IsUnspecified() {
				copy(v6.Addr[:], addr.IP)
			}
			to = v6
		}
		var err error
		if failed := raw.Control(func(fd uintptr) { err = unix.Bind(int(fd), to) }); failed != nil {
			return failed
		}
		if err == nil || addr.Zone != "" { // a link-local address is left to the start
			return tried
		}
		return err
	}}
	if _, err := config.Listen(context.Background(), "tcp", addr.String()); !errors.Is(err, tried) {
		return err
	}
	return nil
}

// ListenError explains why the listener's address could not be opened, and names its line.
func (c *Config) ListenError(err error) error {
	return c.withLine(fieldErrorf("address", "%s", describeListenError(c.Listener.Address, err)))
}

func describeListenError(address string, err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return address + " is in use: another process listens there; stop it or choose another address"
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return address + " is not an address of this machine: use a local address, or 0.0.0.0 for all interfaces"
	case errors.Is(err, syscall.EACCES):
		return address + ": this user may not open that port; choose one above 1023, or grant CAP_NET_BIND_SERVICE"
	case errors.As(err, new(*net.DNSError)):
		return fmt.Sprintf("%s cannot be resolved (%v); use an IP address or host name of this machine", address, err)
	}
	return err.Error()
}
