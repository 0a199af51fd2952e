// Package certtest writes throwaway TLS certificates for the tests of the daemon and its configuration.
package certtest

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// Pair is a certificate chain and its private key, in the files tls.crt and tls.key of a directory of their own.
type Pair struct {
	CertFile, KeyFile string
	Chain             []*x509.Certificate // leaf first
	TLS               *tls.Certificate
}

// Write writes a key and a self-signed certificate. The two durations give the start and end of its
// validity, relative to now. The certificates of any further pairs are appended to the chain.
func Write(t *testing.T, from, to time.Duration, others ...*Pair) *Pair {
	t.Helper()
	check := func(errs ...error) {
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	public, private, err := ed25519.GenerateKey(nil)
	check(err)
	template := &x509.Certificate{NotBefore: time.Now().Add(from), NotAfter: time.Now().Add(to)}
	der, certErr := x509.CreateCertificate(rand.Reader, template, template, public, private)
	leaf, parseErr := x509.ParseCertificate(der)
	key, keyErr := x509.MarshalPKCS8PrivateKey(private)
	check(certErr, parseErr, keyErr)

	base := filepath.Join(t.TempDir(), "tls")
	p := &Pair{base + ".crt", base + ".key", []*x509.Certificate{leaf}, &tls.Certificate{PrivateKey: private}}
	for _, other := range others {
		p.Chain = append(p.Chain, other.Chain[0])
	}
	var chain []byte
	for _, cert := range p.Chain {
		p.TLS.Certificate = append(p.TLS.Certificate, cert.Raw)
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})...)
	}
	key = pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})
	check(os.WriteFile(p.CertFile, chain, 0o600), os.WriteFile(p.KeyFile, key, 0o600))
	return p
}

// Listener returns a listener block that serves the pair on a free loopback port.
func (p *Pair) Listener() string {
	const block = "listener \"tcp\" {\naddress = \"127.0.0.1:0\"\ntls_cert_file = %q\ntls_key_file = %q\n}\n"
	return fmt.Sprintf(block, p.CertFile, p.KeyFile)
}
