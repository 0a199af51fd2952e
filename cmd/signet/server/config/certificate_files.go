//go:build linux || darwin

package config

import "github.com/signet-kms/signet/cmd/signet/server/certificate"

// warnOfDamagedCertificates checks the certificate files of the listener, the seals, and retry_join. Damage doesn't
// prevent a start, because the intact certificates may be enough.
func (c *Config) warnOfDamagedCertificates() {
	check := func(field, file string) {
		if err := certificate.CheckIntact(file); err != nil {
			c.warn(fieldErrorf(field, "%w", err))
		}
	}

	check("tls_cert_file", c.Listener.TLSCertFile)
	check("tls_client_ca_file", c.Listener.Clients.CAFile)
	for _, join := range c.RetryJoins() {
		check("leader_ca_cert_file", join.LeaderCACertFile)
	}
	for _, block := range c.Seals {
		check("tls_ca_cert", block.CACert)
		check("tls_client_cert", block.ClientCert)
	}
}
