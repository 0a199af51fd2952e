//go:build linux || darwin

package config

import (
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/server/certificate"
	"github.com/signet-kms/signet/raftstore"
)

// Running is the configuration that is in effect, which may differ from the files on disk. A node passes it to its
// next process after a seal, so that sealing neither applies an unfinished edit nor fails because of one.
type Running struct {
	File        string
	Text        wire.Secret // the content of File when the node started, in hex
	LogLevel    string
	Retention   *RunningRetention  // nil if no reload has set it
	Certificate *certificate.Saved // nil without TLS
	Listener    RunningListener
}

// RunningRetention is an audit.Retention.
type RunningRetention struct {
	Bytes       int64
	Nanoseconds int64
}

// RunningListener has the settings that decide who can connect to the API port. They are in [Running.Text] too, but
// loading that reads other files, which can fail or hang.
type RunningListener struct {
	MaxConnections int
	MaxPerSource   int
	Proxies        ProxyPeers
	ClientCAs      []byte // PEM; empty unless clients need a certificate
}

// Running returns the configuration with the changes that reloads have made, including those to logger.
func (c *Config) Running(logger hclog.Logger) (r Running, err error) {
	r = Running{File: c.file, Text: wire.SecretOf(hex.EncodeToString(c.text)), LogLevel: logger.GetLevel().String()}
	r.Listener = RunningListener{
		MaxConnections: c.Listener.MaxConnections,
		MaxPerSource:   c.Listener.MaxPerSource,
		Proxies:        c.Listener.Proxies(),
		ClientCAs:      c.Listener.Clients.caPEM,
	}
	if keep := c.Audit.reloaded.Load(); keep != nil {
		r.Retention = &RunningRetention{Bytes: keep.KeepSize, Nanoseconds: int64(keep.KeepFor)}
	}
	if c.Certificate != nil {
		r.Certificate, err = c.Certificate.Save()
	}
	return r, err
}

// Load is like the function Load, for a process that inherits the API port.
func (r Running) Load() (c *Config, err error) {
	text, err := hex.DecodeString(r.Text.Reveal())
	if err != nil {
		return nil, err
	}

	c = &Config{file: r.File, inheritsPort: true}
	if err := c.decode(text); err != nil {
		return nil, err
	}

	c.LogLevel = r.LogLevel
	if keep := r.Retention; keep != nil {
		c.Audit.reloaded.Store(&audit.Retention{KeepSize: keep.Bytes, KeepFor: time.Duration(keep.Nanoseconds)})
	}
	if r.Certificate != nil {
		c.Certificate, err = r.Certificate.Load()
	}
	return c, err
}

// ListenerOnly returns a configuration that has only the connection limits, the proxies, and TLS. It reads no file.
func (r Running) ListenerOnly() (c *Config, err error) {
	c = &Config{}
	c.Listener.MaxConnections = r.Listener.MaxConnections
	c.Listener.MaxPerSource = r.Listener.MaxPerSource
	c.Listener.Clients.peers = r.Listener.Proxies

	if r.Certificate == nil {
		c.Listener.TLSDisable = true
		return c, nil
	}

	if len(r.Listener.ClientCAs) > 0 {
		c.Listener.Clients.RequireCert = true
		c.Listener.Clients.cas = x509.NewCertPool()
		c.Listener.Clients.cas.AppendCertsFromPEM(r.Listener.ClientCAs)
	}
	c.Certificate, err = r.Certificate.Load()
	return c, err
}

// Check returns an error if the node, which is still running, couldn't start again. It changes nothing.
func (r Running) Check() error {
	c, err := r.Load()
	if err != nil {
		return err
	}

	if !raftstore.InUse(c.storeDir()) {
		return fmt.Errorf("the data directory %s was moved, deleted, or made inaccessible", c.DataDir)
	}
	if err := c.loadTLS(); err != nil {
		return err
	}
	if err := c.checkAddresses(c.heldByNode); err != nil {
		return err
	}
	return c.checkDirectories()
}
