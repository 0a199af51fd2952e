//go:build slow

package operations_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/signet-kms/signet/test/harness/apitest"
	"github.com/signet-kms/signet/test/harness/fixture"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestATLSNode(t *testing.T) {
	t.Parallel()
	cert, key := fixture.Certificate(t)
	n := apitest.New(t, apitest.TLS(cert, key), apitest.Shares(3, 2))
	if !strings.HasPrefix(n.URL(), "https://") {
		t.Fatalf("ready at %s", n.URL())
	}
	n.Must("transit/keys/web", object{"type": "ecdsa-p256"})
	apitest.WantStatus(t, n.Post("transit/sign/web", n.Root(), object{"input": "aGk="}), 200)
	if health, err := n.Client(n.Root()).Sys().Health(context.Background()); err != nil || health.Sealed {
		t.Errorf("the SDK over TLS: %+v, %v", health, err)
	}
	pool := x509.NewCertPool()
	content, err := os.ReadFile(cert)
	apitest.NoError(t, err)
	pool.AppendCertsFromPEM(content)
	for _, c := range []struct {
		name     string
		min, max uint16
		ok       bool
	}{
		{"1.3", tls.VersionTLS13, tls.VersionTLS13, true}, {"1.2", tls.VersionTLS12, tls.VersionTLS12, true},
		{"1.1", tls.VersionTLS10, tls.VersionTLS11, false}, {"1.0", tls.VersionTLS10, tls.VersionTLS10, false},
	} {
		conn, err := tls.Dial("tcp", n.Address(), &tls.Config{RootCAs: pool, MinVersion: c.min, MaxVersion: c.max})
		if (err == nil) != c.ok {
			t.Errorf("TLS %s: %v", c.name, err)
		}
		if err == nil {
			_ = conn.Close()
		}
	}
	conn, err := tls.Dial("tcp", n.Address(), &tls.Config{RootCAs: pool})
	apitest.NoError(t, err)
	if conn.ConnectionState().Version != tls.VersionTLS13 {
		t.Errorf("both can 1.3, and speak %x", conn.ConnectionState().Version)
	}
	apitest.NoError(t, conn.Close())
	h2 := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool}, ForceAttemptHTTP2: true}}
	defer h2.CloseIdleConnections()
	resp, err := h2.Get(n.URL() + "/v1/sys/health")
	apitest.NoError(t, err)
	_ = resp.Body.Close()
	if resp.ProtoMajor != 2 || resp.StatusCode != 200 {
		t.Errorf("HTTP/%d, status %d", resp.ProtoMajor, resp.StatusCode)
	}
	plain, err := net.Dial("tcp", n.Address())
	apitest.NoError(t, err)
	defer plain.Close()
	apitest.NoError(t, plain.SetDeadline(time.Now().Add(30*time.Second)))
	_, _ = io.WriteString(plain, "GET /v1/sys/health HTTP/1.1\r\nHost: a\r\n\r\n")
	text, _ := io.ReadAll(plain)
	if !strings.HasPrefix(string(text), "HTTP/1.0 400") || !strings.Contains(string(text), "HTTPS") {
		t.Errorf("plaintext on the TLS port: %q", text)
	}
}

// SIGHUP loads a new certificate without a restart. An invalid certificate leaves the current one
// in place.
func TestHangupReloadsTheCertificate(t *testing.T) {
	t.Parallel()
	cert, key := fixture.Certificate(t)
	n := apitest.New(t, apitest.TLS(cert, key))
	before := served(t, n)
	freshCert, freshKey := fixture.Certificate(t)
	replace(t, cert, freshCert)
	replace(t, key, freshKey)
	apitest.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
	after := before
	poll.Eventually(t, "the new certificate is served", func() bool {
		after = served(t, n)
		return !after.Equal(before)
	})

	apitest.NoError(t, os.WriteFile(cert, []byte("no certificate"), 0o600), syscall.Kill(n.Pid(), syscall.SIGHUP))
	poll.Eventually(t, "the broken certificate is in the log", func() bool {
		return strings.Contains(n.Log(), "could not reload")
	})
	if !served(t, n).Equal(after) {
		t.Error("a broken certificate replaced the one in use")
	}
	replace(t, cert, freshCert) // restore a valid certificate, because the checks that end every test connect to the node
}

func served(t *testing.T, n *apitest.Node) *x509.Certificate {
	t.Helper()
	// The test only reads the certificate, so it skips verification.
	conn, err := tls.Dial("tcp", n.Address(), &tls.Config{InsecureSkipVerify: true})
	apitest.NoError(t, err)
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0]
}

func replace(t *testing.T, file, with string) {
	t.Helper()
	content, err := os.ReadFile(with)
	apitest.NoError(t, err, os.WriteFile(file, content, 0o600))
}

// SIGHUP reloads the log level from the configuration file.
func TestHangupReloadsTheLogLevel(t *testing.T) {
	t.Parallel()
	n := apitest.New(t)
	n.Configure(`log_level = "error"`)
	apitest.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
	// Each reload logs a message at level info. Once the log level is error, that message no longer
	// appears.
	poll.Eventually(t, "nothing is logged at level error", func() bool {
		before := n.Log()
		apitest.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
		time.Sleep(100 * time.Millisecond)
		return n.Log() == before
	})
	n.Configure(`log_level = "loud"`)
	apitest.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
	poll.Eventually(t, "an unknown level is in the log", func() bool { return strings.Contains(n.Log(), "is unknown; use trace") })
	n.Configure(`log_level = "info"`)
	before := len(n.Log())
	apitest.NoError(t, syscall.Kill(n.Pid(), syscall.SIGHUP))
	poll.Eventually(t, "the reload is in the log again", func() bool {
		return strings.Contains(n.Log()[before:], "reloaded the certificate and the log level")
	})
}
