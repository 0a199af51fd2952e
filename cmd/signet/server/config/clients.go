//go:build linux || darwin

package config

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/signet-kms/signet/api"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/kms"
)

// clientsConfig holds the listener's settings that say where a client's address and certificate come
// from. All but the first have Vault's names.
type clientsConfig struct {
	RequestCert  bool   `hcl:"tls_request_client_cert,optional"`
	DisableCerts *bool  `hcl:"tls_disable_client_certs,optional"`
	RequireCert  bool   `hcl:"tls_require_and_verify_client_cert,optional"`
	CAFile       string `hcl:"tls_client_ca_file,optional"`

	ForwardedAddrs      []string `hcl:"x_forwarded_for_authorized_addrs,optional"`
	HopSkips            int      `hcl:"x_forwarded_for_hop_skips,optional"`
	RejectNotAuthorized bool     `hcl:"x_forwarded_for_reject_not_authorized,optional"`
	RejectNotPresent    bool     `hcl:"x_forwarded_for_reject_not_present,optional"`
	CertHeader          string   `hcl:"x_forwarded_for_client_cert_header,optional"`
	CertDecoders        []string `hcl:"x_forwarded_for_client_cert_header_decoders,optional"`

	ProtocolBehavior string   `hcl:"proxy_protocol_behavior,optional"`
	ProtocolAddrs    []string `hcl:"proxy_protocol_authorized_addrs,optional"`

	proxies  api.Proxies
	peers    ProxyPeers
	cas      *x509.CertPool // nil until loadCAs has read CAFile
	caPEM    []byte         // the certificates in cas
	warnings []error
}

// ProxyPeers is what the listener knows of proxies. The zero value knows none.
type ProxyPeers struct {
	Forwarding api.Networks `json:",omitzero"` // name the client of each request in X-Forwarded-For
	Protocol   api.Networks `json:",omitzero"` // name the client of each connection in a PROXY header
	DenyOthers bool         // close connections from outside Protocol
}

// Proxies returns the proxies whose claims about their clients the listener believes.
func (l *Listener) Proxies() ProxyPeers { return l.Clients.peers }

// clientAuth returns what the handshake asks of clients. Unlike Vault, the default is to ask for no
// certificate, because a browser that is asked may prompt its user.
func (c *clientsConfig) clientAuth() tls.ClientAuthType {
	switch {
	case c.RequireCert:
		return tls.RequireAndVerifyClientCert
	case c.RequestCert || c.DisableCerts != nil && !*c.DisableCerts:
		return tls.RequestClientCert
	}
	return tls.NoClientCert
}

// loadCAs reads the CAs against which the handshake verifies clients, if it does.
func (c *clientsConfig) loadCAs() error {
	if !c.RequireCert || c.CAFile == "" { // completeClients refuses a missing file
		return nil
	}
	pem, err := savedtext.ReadPEM(c.CAFile)
	if err != nil {
		return fieldErrorf("tls_client_ca_file", "%w", err)
	}
	if c.cas = x509.NewCertPool(); !c.cas.AppendCertsFromPEM(pem) {
		return fieldErrorf("tls_client_ca_file", "%s contains no certificate in PEM format", c.CAFile)
	}
	c.caPEM = pem
	return nil
}

// completeClients validates and parses the settings of clientsConfig.
func (l *Listener) completeClients() error {
	c := &l.Clients
	return errors.Join(c.checkHandshake(l.TLSDisable), c.completeForwarded(), c.completeProtocol())
}

// clientWarnings returns the warnings that completeClients has found.
func (l *Listener) clientWarnings() error { return errors.Join(l.Clients.warnings...) }

func (c *clientsConfig) warn(field, format string, args ...any) {
	c.warnings = append(c.warnings, fieldErrorf(field, format, args...))
}

func (c *clientsConfig) checkHandshake(plaintext bool) error {
	asks := c.clientAuth() != tls.NoClientCert
	switch {
	case asks && c.DisableCerts != nil && *c.DisableCerts:
		return fieldErrorf("tls_disable_client_certs", "contradicts the setting that asks for client certificates; remove one of them")
	case c.RequireCert && plaintext:
		return fieldErrorf("tls_require_and_verify_client_cert", "this setting requires TLS; add tls_cert_file and tls_key_file to the listener")
	case c.RequireCert && c.CAFile == "":
		return fieldErrorf("tls_require_and_verify_client_cert", "needs tls_client_ca_file, with the CAs of the clients; the system's CAs are not used")
	case asks && plaintext:
		c.warn("listener", "TLS is disabled, so the listener cannot ask for client certificates")
	case !c.RequireCert && c.CAFile != "":
		c.warn("tls_client_ca_file", "has no effect without tls_require_and_verify_client_cert; the cert auth method uses the CAs in its roles")
	}
	return nil
}

var headerName = regexp.MustCompile(`^[\w-]+$`)

func (c *clientsConfig) completeForwarded() error {
	const addrs, header, decoders = "x_forwarded_for_authorized_addrs", "x_forwarded_for_client_cert_header", "x_forwarded_for_client_cert_header_decoders"
	listed, err := c.parseProxies(addrs, c.ForwardedAddrs)
	c.peers.Forwarding = listed
	c.proxies = api.Proxies{
		Authorized: listed, HopSkips: c.HopSkips, RejectNotAuthorized: c.RejectNotAuthorized, RejectNotPresent: c.RejectNotPresent, CertHeader: c.CertHeader,
	}
	for _, name := range c.CertDecoders {
		decoder := api.CertDecoderNamed(name)
		if decoder == nil {
			return errors.Join(err, fieldErrorf(decoders, "%s is unknown; use URL, BASE64 or DER", kms.Quote(name)))
		}
		c.proxies.CertDecoders = append(c.proxies.CertDecoders, decoder)
	}
	switch {
	case err != nil:
		return err
	case listed == nil && (c.HopSkips != 0 || c.RejectNotAuthorized || c.RejectNotPresent || c.CertHeader != ""):
		return fieldErrorf("listener", "the x_forwarded_for settings need %s, with the addresses of the proxies", addrs)
	case c.HopSkips < 0:
		return fieldErrorf("x_forwarded_for_hop_skips", "must be 0 or more, not %d", c.HopSkips)
	case c.CertHeader == "" && len(c.CertDecoders) > 0:
		return fieldErrorf(decoders, "needs %s", header)
	case c.CertHeader != "" && !headerName.MatchString(c.CertHeader):
		return fieldErrorf(header, `must be the name of a header, such as "X-Client-Cert"`)
	case c.CertHeader != "" && len(c.CertDecoders) == 0:
		return fieldErrorf(header, `needs %s: "URL,DER" for escaped PEM, or "BASE64"`, decoders)
	}
	return nil
}

func (c *clientsConfig) completeProtocol() (err error) {
	const behavior, addrs = "proxy_protocol_behavior", "proxy_protocol_authorized_addrs"
	c.peers.Protocol, err = c.parseProxies(addrs, c.ProtocolAddrs)
	c.peers.DenyOthers = c.ProtocolBehavior == "deny_unauthorized"
	switch {
	case err != nil || c.ProtocolBehavior == "" && c.peers.Protocol == nil:
		return err
	case c.ProtocolBehavior == "":
		return fieldErrorf(addrs, `needs %s: "allow_authorized" or "deny_unauthorized"`, behavior)
	case !slices.Contains([]string{"allow_authorized", "deny_unauthorized", "use_always"}, c.ProtocolBehavior):
		return fieldErrorf(behavior, "%s is unknown; use allow_authorized or deny_unauthorized", kms.Quote(c.ProtocolBehavior))
	case c.peers.Protocol == nil:
		return fieldErrorf(behavior, "needs %s, with the addresses of the proxies", addrs)
	case c.ProtocolBehavior == "use_always":
		c.warn(behavior, "only the addresses in %s are trusted, so use_always acts as allow_authorized; change it to allow_authorized", addrs)
	}
	return nil
}

// parseProxies parses a list of addresses and networks, and warns of those that trust more than seems meant.
func (c *clientsConfig) parseProxies(field string, list []string) (parsed api.Networks, _ error) {
	for _, text := range list {
		network, err := parseNetwork(strings.TrimSpace(text))
		switch {
		case err != nil || network.IsSingleIP() && network.Addr().IsUnspecified():
			return nil, fieldErrorf(field, `%s is not a proxy's IP address or network, such as "10.0.0.5" or "10.0.0.0/28"`, kms.Quote(text))
		case network.Bits() == 0:
			c.warn(field, "with %s, everybody who reaches this port can claim any address; list only the proxies", network)
		case network != network.Masked():
			c.warn(field, "%s trusts the whole network %s; for one proxy, write %s", network, network.Masked(), network.Addr())
		}
		parsed = append(parsed, network)
	}
	return parsed, nil
}
