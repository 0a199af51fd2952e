//go:build linux || darwin

package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"syscall"
	"time"
)

// loadTLS loads the certificate and the clients' CAs if TLS is enabled. It runs before the data directory is created, so
// that a start with a bad certificate leaves nothing behind.
func (c *serverConfig) loadTLS() error {
	if l := c.listener; l.TLSDisable || l.TLSCertFile == "" || l.TLSKeyFile == "" { // checkListener refuses a missing file
		return nil
	}
	if err := c.listener.Clients.loadCAs(); err != nil {
		return c.withLine(err)
	}
	pair, err := readKeyPair(c.listener.TLSCertFile, c.listener.TLSKeyFile)
	if err != nil {
		return c.withLine(err)
	}
	c.cert.current.Store(pair)
	return nil
}

// listen opens the API port, with TLS unless it is disabled. Call loadTLS first.
func (c *serverConfig) listen() (net.Listener, error) {
	var config *tls.Config
	if !c.listener.TLSDisable {
		// Allow TLS 1.2 for old clients. Go prefers 1.3.
		config = &tls.Config{GetCertificate: c.cert.get, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
		config.ClientAuth, config.ClientCAs = c.listener.Clients.clientAuth(), c.listener.Clients.cas
	}
	tcp, err := net.Listen("tcp", c.listener.Address)
	if err != nil {
		return nil, c.withLine(fieldErrorf("address", "%s", describeListenError(c.listener.Address, err)))
	}
	listener := newLimitedListener(tcp, c.listener.MaxConnections, c.listener.MaxPerSource, &c.refused)
	listener.proxies = c.listener.Clients.peers
	if config != nil {
		return tls.NewListener(listener, config), nil
	}
	return listener, nil
}

func describeListenError(address string, err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return address + " is in use: another process listens there; stop it or choose another address"
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return address + " is not an address of this machine: choose one of its own, or 0.0.0.0 for all of them"
	case errors.Is(err, syscall.EACCES):
		return address + ": this user may not open that port; choose one above 1023, or grant CAP_NET_BIND_SERVICE"
	case errors.As(err, new(*net.DNSError)):
		return fmt.Sprintf("%s cannot be resolved (%v); write an IP address of this machine, or a name for one", address, err)
	}
	return err.Error()
}

// certificateExpiry returns the callback for the expiry metric, or nil without TLS.
func (c *serverConfig) certificateExpiry() func() time.Time {
	if c.listener.TLSDisable {
		return nil
	}
	return func() time.Time { return c.cert.current.Load().expiry() }
}
