//go:build linux || darwin

package certificate

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"

	"github.com/signet-kms/signet/client/wire"
)

// Saved is the certificate that a node is serving, in a form that it can pass to its next process.
type Saved struct {
	CertFile string
	KeyFile  string
	Chain    [][]byte    // DER, leaf first
	Key      wire.Secret // PKCS #8, in hex
}

// Save returns the current certificate and its key.
func (s *Served) Save() (*Saved, error) {
	p := s.current.Load()
	key, err := x509.MarshalPKCS8PrivateKey(p.tls.PrivateKey)
	if err != nil {
		return nil, fmt.Errorf("can't encode the TLS key: %w", err)
	}
	return &Saved{
		CertFile: p.certFile,
		KeyFile:  p.keyFile,
		Chain:    p.tls.Certificate,
		Key:      wire.SecretOf(hex.EncodeToString(key)),
	}, nil
}

// Load serves the saved certificate until Watch finds an acceptable one in the files.
func (saved *Saved) Load() (*Served, error) {
	der, err := hex.DecodeString(saved.Key.Reveal())
	if err != nil {
		return nil, err
	}
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, fmt.Errorf("can't decode the TLS key: %w", err)
	}

	p := &keyPair{pairFiles: pairFiles{saved.CertFile, saved.KeyFile}}
	p.setCertificate(&tls.Certificate{Certificate: saved.Chain, PrivateKey: key})

	s := &Served{}
	s.current.Store(p)
	return s, nil
}
