package testca

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// ForLoopback makes a certificate valid for a server at 127.0.0.1, and for any other purpose.
func ForLoopback(c *Cert) {
	c.ExtKeyUsage = nil
	c.IPAddresses = append(c.IPAddresses, net.IPv4(127, 0, 0, 1))
}

// ValidBetween sets the start and the end of a certificate's validity, relative to now.
func ValidBetween(from, to time.Duration) Change {
	return func(c *Cert) {
		c.NotBefore = time.Now().Add(from)
		c.NotAfter = time.Now().Add(to)
	}
}

// KeyPEM returns the private key in PKCS #8.
func (c *Cert) KeyPEM(t testing.TB) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(c.Key)
	check(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
}

// Pair is a certificate chain and its private key, in the files tls.crt and tls.key of a directory of their own.
type Pair struct {
	CertFile, KeyFile string
	Chain             []*x509.Certificate // leaf first
	TLS               *tls.Certificate
}

// Write saves the certificate and its key. The certificates of any other pairs are appended to the chain.
func (c *Cert) Write(t testing.TB, others ...*Pair) *Pair {
	t.Helper()
	dir := t.TempDir()
	p := &Pair{
		CertFile: filepath.Join(dir, "tls.crt"),
		KeyFile:  filepath.Join(dir, "tls.key"),
		Chain:    c.Chain(),
		TLS:      &tls.Certificate{PrivateKey: c.Key},
	}
	for _, other := range others {
		p.Chain = append(p.Chain, other.Chain[0])
	}

	var chain []byte
	for _, cert := range p.Chain {
		p.TLS.Certificate = append(p.TLS.Certificate, cert.Raw)
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	}

	check(t, os.WriteFile(p.CertFile, chain, 0o600))
	check(t, os.WriteFile(p.KeyFile, []byte(c.KeyPEM(t)), 0o600))
	return p
}

// WriteSelfSigned saves a new self-signed certificate with the validity of [ValidBetween], as [Cert.Write] does.
func WriteSelfSigned(t testing.TB, from, to time.Duration, others ...*Pair) *Pair {
	t.Helper()
	return SelfSigned(t, "", ForLoopback, ValidBetween(from, to)).Write(t, others...)
}

// Listener returns a node's listener block that serves the pair on a free loopback port.
func (p *Pair) Listener() string {
	const block = "listener \"tcp\" {\naddress = \"127.0.0.1:0\"\ntls_cert_file = %q\ntls_key_file = %q\n}\n"
	return fmt.Sprintf(block, p.CertFile, p.KeyFile)
}
