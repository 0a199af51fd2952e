package clusterca

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"math/big"
	"time"

	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state/stored"
)

// notAfter means "no expiry" (RFC 5280, section 4.1.2.5). Expiring certificates would one day
// partition the cluster. Instead, a node loses access when it is removed from the membership.
var notAfter = time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)

// notBefore is far in the past, so that nodes with slow clocks accept new certificates.
var notBefore = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// New creates a cluster CA and returns its DER certificate and PKCS #8 key.
func New(clusterID string) (cert []byte, key stored.Secret, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	tmpl := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{Organization: []string{"Signet"}, CommonName: "cluster " + clusterID},
		NotBefore: notBefore, NotAfter: notAfter, IsCA: true, BasicConstraintsValid: true, MaxPathLenZero: true, KeyUsage: x509.KeyUsageCertSign,
	}
	if cert, err = x509.CreateCertificate(rand.Reader, tmpl, tmpl, &private.PublicKey, private); err != nil {
		return nil, nil, err
	}

	der, err := x509.MarshalPKCS8PrivateKey(private)
	defer clear(der)
	return cert, stored.SecretOf(der), err
}

// SignMember issues a member certificate for spki, a DER SubjectPublicKeyInfo.
func SignMember(caCert []byte, caKey stored.Secret, nodeID string, spki []byte) ([]byte, error) {
	parent, err := x509.ParseCertificate(caCert)
	if err != nil {
		return nil, err
	}
	parsed, err := x509.ParsePKCS8PrivateKey(caKey.Reveal())
	if err != nil {
		return nil, errors.New("the key of the cluster's CA does not parse")
	}
	signer, ok := parsed.(crypto.Signer)
	if !ok {
		return nil, errors.New("the key of the cluster's CA cannot sign")
	}
	public, err := x509.ParsePKIXPublicKey(spki)
	if err != nil {
		return nil, fmt.Errorf("the node's key: %w", err)
	}
	serial := new(big.Int).SetBytes(random.Bytes(16))
	return x509.CreateCertificate(rand.Reader, &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: nodeID}, NotBefore: notBefore, NotAfter: notAfter,
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, parent, public, signer)
}

// ReadRequest verifies that a certificate request (RFC 2986) is self-signed with a P-256 key and
// names nodeID. It returns the key's SubjectPublicKeyInfo.
func ReadRequest(csr []byte, nodeID string) ([]byte, error) {
	r, err := x509.ParseCertificateRequest(csr)
	if err != nil {
		return nil, errors.New("the certificate request does not parse")
	}
	if err := r.CheckSignature(); err != nil {
		return nil, errors.New("the certificate request has an invalid signature")
	}
	key, ok := r.PublicKey.(*ecdsa.PublicKey)
	if !ok || key.Curve != elliptic.P256() || r.Subject.CommonName != nodeID {
		return nil, errors.New("the certificate request must have a P-256 key, and the node's ID as its common name")
	}
	return r.RawSubjectPublicKeyInfo, nil
}

// SPKIHash returns the SHA-256 of a certificate's public key. Join tokens pin the CA with it.
func SPKIHash(cert []byte) ([32]byte, error) {
	parsed, err := x509.ParseCertificate(cert)
	if err != nil {
		return [32]byte{}, err
	}
	return sha256.Sum256(parsed.RawSubjectPublicKeyInfo), nil
}
