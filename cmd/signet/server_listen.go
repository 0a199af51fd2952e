//go:build linux || darwin

package main

import (
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"time"
)

// readyTLS reads the certificate, if there is to be TLS, before anything is made: a
// start with a mistake in it leaves no data directory behind.
func (c *serverConfig) readyTLS() error {
	if c.listener.TLSDisable {
		return nil
	}
	pair, err := readKeyPair(c.listener.TLSCertFile, c.listener.TLSKeyFile)
	if err != nil {
		return c.place(err)
	}
	c.cert.current.Store(pair)
	return nil
}

// listen opens the API's port, with TLS unless the configuration was allowed to
// do without. It comes after readyTLS.
func (c *serverConfig) listen() (net.Listener, error) {
	var config *tls.Config
	if !c.listener.TLSDisable {
		// TLS 1.2 is the floor for old clients; Go picks 1.3 where both can.
		config = &tls.Config{GetCertificate: c.cert.get, MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	}
	tcp, err := net.Listen("tcp", c.listener.Address)
	if err != nil {
		return nil, c.place(wrong("address", "%s", whyNotListening(c.listener.Address, err)))
	}
	listener := newLimitedListener(tcp, c.listener.MaxConnections, c.listener.MaxPerSource, &c.refused)
	if config != nil {
		return tls.NewListener(listener, config), nil
	}
	return listener, nil
}

func whyNotListening(address string, err error) string {
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return address + " is in use: another process listens there; stop it or choose another address"
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return address + " is no address of this machine: choose one of its own, or 0.0.0.0 for all of them"
	case errors.Is(err, syscall.EACCES):
		return address + ": this user may not open that port; choose one above 1023, or grant CAP_NET_BIND_SERVICE"
	}
	return err.Error()
}

// certificateExpiry is the source of the metric; nil without TLS.
func (c *serverConfig) certificateExpiry() func() time.Time {
	if c.listener.TLSDisable {
		return nil
	}
	return func() time.Time { return c.cert.current.Load().expiry() }
}
