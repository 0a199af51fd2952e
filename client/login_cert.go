package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"sync/atomic"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// CertAuth provides the endpoints of one mount of the method cert.
type CertAuth struct {
	ExternalAuth[wire.CertConfigRequest, wire.CertConfigData, wire.CertRoleRequest, wire.CertRoleData]
}

// CertAuth returns the API for a mount such as "spiffe" or "auth/spiffe". The empty string means auth/cert/.
func (c *Client) CertAuth(mount string) (a CertAuth) {
	a.authMount, a.roles = c.authAt(cmp.Or(mount, "cert")), "certs"
	return a
}

// Login exchanges the certificate that is now in [Config.ClientCert] for a new token. The client needs no
// token to call it. If role is empty, the server tries all roles. Without a certificate, the error is
// [ErrBadTLS].
func (a CertAuth) Login(ctx context.Context, role string) (*wire.Auth, error) {
	if a.c.certLogins == nil {
		return nil, fmt.Errorf("%w: the cert auth method needs a client certificate and its key", ErrBadTLS)
	}
	a.c.http.CloseIdleConnections() // a renewal needs the login's certificate, and these may have an older one
	return a.login(ctx, call{body: wire.CertLoginRequest{Name: optional(role)}, certLogin: true}, "login")
}

// TokenSource is like [AppRole.TokenSource]. Each login presents the certificate that is then in the files.
func (a CertAuth) TokenSource(role string) TokenSource {
	return newLoginSource(func(ctx context.Context) (*wire.Auth, error) { return a.Login(ctx, role) }).token
}

// WriteCRL stores a certificate revocation list, or replaces the one of that name.
func (a CertAuth) WriteCRL(ctx context.Context, name string, req wire.CRLRequest) error {
	return a.change(ctx, http.MethodPost, req, "crls", name)
}

// ReadCRL describes a revocation list, or returns an error that matches [ErrNotFound].
func (a CertAuth) ReadCRL(ctx context.Context, name string) (wire.CRLData, error) {
	return fetchAt[wire.CRLData](ctx, a.authMount, call{method: http.MethodGet}, "crls", name)
}

// ListCRLs returns the names of all revocation lists, sorted.
func (a CertAuth) ListCRLs(ctx context.Context) ([]string, error) { return a.list(ctx, "crls") }

// DeleteCRL removes a revocation list, so that its certificates can log in again.
func (a CertAuth) DeleteCRL(ctx context.Context, name string) error {
	return a.change(ctx, http.MethodDelete, nil, "crls", name)
}

// newCertLoginClient returns a client that opens a connection for each request. A connection keeps the
// certificate of its handshake, which may since have been replaced or have expired.
func newCertLoginClient(cfg Config, tlsConfig *tls.Config) *http.Client {
	t := newTransport(cfg, tlsConfig)
	t.DisableKeepAlives = true
	return newHTTPClient(cfg, t)
}

// clientCertificate is a key pair in files that another program may replace.
type clientCertificate struct {
	certFile, keyFile string
	latest            atomic.Pointer[tls.Certificate] // the last pair that could be read
}

func (c *clientCertificate) read() error {
	var loaded tls.Config
	if err := savedtext.AddKeyPair(&loaded, c.certFile, c.keyFile); err != nil {
		return err
	}
	c.latest.Store(&loaded.Certificates[0])
	return nil
}

// get implements [tls.Config.GetClientCertificate].
func (c *clientCertificate) get(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	_ = c.read() // the files do not match while they are being replaced, so the last pair serves
	if pair := c.latest.Load(); request.SupportsCertificate(pair) == nil {
		return pair, nil
	}
	return new(tls.Certificate), nil // none, as crypto/tls does with a fixed certificate
}
