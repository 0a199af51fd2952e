//go:build linux || darwin

package server

import (
	"crypto/tls"
	"errors"

	"github.com/signet-kms/signet/api"
)

// clientsConfig holds the listener's settings that say where a client's address and certificate come
// from. They have Vault's names.
type clientsConfig struct {
	RequestCert  bool  `hcl:"tls_request_client_cert,optional"`
	DisableCerts *bool `hcl:"tls_disable_client_certs,optional"`
	CAFile       string

	proxies api.Proxies
}

// clientAuth returns what the handshake asks of clients. Unlike Vault, the default is to ask for no
// certificate, because a browser that is asked may prompt its user.
func (c *clientsConfig) clientAuth() tls.ClientAuthType {
	if c.RequestCert || c.DisableCerts != nil && !*c.DisableCerts {
		return tls.RequestClientCert
	}
	return tls.NoClientCert
}

// completeClients validates the settings of clientsConfig.
func (l *listenerConfig) completeClients() error {
	if c := &l.Clients; c.RequestCert && c.DisableCerts != nil && *c.DisableCerts {
		return fieldErrorf("tls_disable_client_certs", "contradicts tls_request_client_cert; remove one of them")
	}
	return nil
}

// clientWarnings returns a warning for each setting of clientsConfig that has no effect.
func (l *listenerConfig) clientWarnings() error {
	if l.TLSDisable && l.Clients.clientAuth() != tls.NoClientCert {
		return errors.New("the listener serves plaintext, so it cannot ask for client certificates")
	}
	return nil
}
