// Package testca makes certificates and CRLs for tests.
package testca

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"testing"
	"time"
)

// Cert is a certificate with its key.
type Cert struct {
	*x509.Certificate
	Key    *ecdsa.PrivateKey
	Parent *Cert // nil for a root
}

// A Change adjusts a certificate's template, or replaces its key, before it is signed.
type Change func(*Cert)

// Root returns a self-signed CA.
func Root(t testing.TB, name string, changes ...Change) *Cert {
	t.Helper()
	return (*Cert)(nil).CA(t, name, changes...)
}

// SelfSigned returns a self-signed certificate that isn't a CA.
func SelfSigned(t testing.TB, commonName string, changes ...Change) *Cert {
	t.Helper()
	return (*Cert)(nil).Client(t, commonName, changes...)
}

// CA returns an intermediate CA below parent.
func (parent *Cert) CA(t testing.TB, name string, changes ...Change) *Cert {
	t.Helper()
	return parent.Client(t, name, append([]Change{func(c *Cert) {
		c.IsCA, c.KeyUsage, c.ExtKeyUsage = true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign, nil
	}}, changes...)...)
}

// Client returns a client's certificate that is valid for a day. If parent is nil, it is self-signed.
func (parent *Cert) Client(t testing.TB, commonName string, changes ...Change) *Cert {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	check(t, err)
	c := &Cert{Key: key, Parent: parent, Certificate: &x509.Certificate{
		Subject: pkix.Name{CommonName: commonName}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour),
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}, BasicConstraintsValid: true,
	}}
	for _, change := range changes {
		change(c)
	}
	if parent == nil {
		parent = c
	}
	der, err := x509.CreateCertificate(rand.Reader, c.Certificate, parent.Certificate, c.Key.Public(), parent.Key)
	check(t, err)
	c.Certificate, err = x509.ParseCertificate(der)
	check(t, err)
	return c
}

// PEM returns the certificate alone.
func (c *Cert) PEM() string {
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw}))
}

// Chain returns what a client presents: the certificate, and its CAs without the root.
func (c *Cert) Chain() []*x509.Certificate {
	chain := []*x509.Certificate{c.Certificate}
	for ca := c.Parent; ca != nil && ca.Parent != nil; ca = ca.Parent {
		chain = append(chain, ca.Certificate)
	}
	return chain
}

// TLS returns the chain and the key for a tls.Config.
func (c *Cert) TLS() tls.Certificate {
	out := tls.Certificate{PrivateKey: c.Key}
	for _, cert := range c.Chain() {
		out.Certificate = append(out.Certificate, cert.Raw)
	}
	return out
}

// CRL returns a CRL of the CA c, as PEM.
func (c *Cert) CRL(t testing.TB, revoked ...*Cert) string {
	t.Helper()
	list := &x509.RevocationList{Number: c.SerialNumber, ThisUpdate: c.NotBefore, NextUpdate: c.NotAfter}
	for _, cert := range revoked {
		list.RevokedCertificateEntries = append(list.RevokedCertificateEntries, x509.RevocationListEntry{SerialNumber: cert.SerialNumber, RevocationTime: c.NotBefore})
	}
	der, err := x509.CreateRevocationList(rand.Reader, list, c.Certificate, c.Key)
	check(t, err)
	return string(pem.EncodeToMemory(&pem.Block{Type: "X509 CRL", Bytes: der}))
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
