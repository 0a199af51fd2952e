//go:build slow

package workloads

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/testca"
)

// withTLS gives nodes a self-signed certificate.
func withTLS(t *testing.T) apitest.Option {
	server := (*testca.Cert)(nil).CA(t, "node", func(c *testca.Cert) { c.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)} })
	der, err := x509.MarshalPKCS8PrivateKey(server.Key)
	must(t, err)
	cert, key := filepath.Join(t.TempDir(), "tls.crt"), filepath.Join(t.TempDir(), "tls.key")
	must(t, os.WriteFile(cert, []byte(server.PEM()), 0o600))
	must(t, os.WriteFile(key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))
	return apitest.TLS(cert, key)
}

// restartAsking restarts all nodes with a listener that asks for client certificates.
func restartAsking(t *testing.T, c *apitest.Cluster) {
	for _, n := range c.Nodes {
		n.AskForClientCertificates()
		n.Restart()
		c.Unseal(n)
		c.Settle()
	}
}

// postAs sends an empty POST on a new connection with a client certificate. It repeats one that an election fails.
func postAs(t *testing.T, client *testca.Cert, n *apitest.Node, path, token string, headers ...string) (r apitest.Reply) {
	t.Helper()
	transport := n.Transport()
	transport.TLSClientConfig.Certificates, transport.DisableKeepAlives = []tls.Certificate{client.TLS()}, true
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, n.URL()+"/v1/"+path, nil)
	must(t, err)
	req.Header.Set("X-Vault-Token", token)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	for began := time.Now(); r.Status == 0 || r.Status == http.StatusServiceUnavailable && time.Since(began) < time.Minute; time.Sleep(50 * time.Millisecond) {
		resp, err := transport.RoundTrip(req)
		must(t, err)
		r.Status, r.Header = resp.StatusCode, resp.Header
		r.Body, err = io.ReadAll(resp.Body)
		must(t, errors.Join(err, resp.Body.Close()))
	}
	return r
}

// CVE-2022-41316.
func TestCRLHoldsAtFirstLoginAfterRestart(t *testing.T) {
	t.Parallel()
	c, root := apitest.NewCluster(t, 3, withTLS(t), apitest.Durability("os")), testca.Root(t, "Root")
	issuing, first := root.CA(t, "Issuing"), c.Nodes[0]
	good, revoked := issuing.Client(t, "web"), issuing.Client(t, "web")
	first.Must("sys/auth/mtls", object{"type": "cert"})
	first.Must("auth/mtls/certs/web", object{"certificate": root.PEM(), "allowed_common_names": "web"})
	const login, renew, missing = "auth/mtls/login", "auth/token/renew-self", "client certificate must be supplied"
	wantCause(t, first, want(t, postAs(t, good, first, login, ""), 400, missing), "listener", "tls_request_client_cert")

	restartAsking(t, c)
	wantCause(t, first, want(t, first.DoRetrying("POST", login, "", nil), 400, missing), "client_certificate", "sent no certificate")
	var token string
	for _, n := range c.Nodes {
		token = want(t, postAs(t, revoked, n, login, ""), 200, "").Text("auth", "client_token")
		want(t, postAs(t, revoked, first, renew, token), 200, "")
		want(t, postAs(t, good, first, renew, token), 400, "not matching")
	}
	check := func() {
		for _, n := range c.Nodes {
			wantCause(t, n, want(t, postAs(t, revoked, n, login, ""), 400, "failed to match all constraints"), "crls", `the CRL "issuing"`)
			want(t, postAs(t, revoked, n, renew, token), 400, `"crls"`)
			want(t, postAs(t, good, n, login, ""), 200, "")
		}
	}
	c.Followers()[0].Must("auth/mtls/crls/issuing", object{"crl": issuing.CRL(t, revoked)})
	check()
	restartAsking(t, c)
	check()
}
