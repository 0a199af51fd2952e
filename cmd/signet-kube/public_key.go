//go:build linux || darwin

package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

var errKeyType = errors.New("kube-apiserver accepts only RSA and ECDSA keys")

// A publicKey is the DER of a SubjectPublicKeyInfo (RFC 5280, section 4.1).
type publicKey string

// kid returns the key id that kube-apiserver computes for a key file.
func (k publicKey) kid() string {
	sum := sha256.Sum256([]byte(k))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

// alg returns the algorithm that kube-apiserver expects with the key, and transit's name for its hash.
func (k publicKey) alg() (jose.Alg, string, error) {
	public, _ := x509.ParsePKIXPublicKey([]byte(k))
	switch public := public.(type) {
	case *rsa.PublicKey:
		return jose.RS256, wire.HashSHA2_256, nil
	case *ecdsa.PublicKey:
		switch public.Params().BitSize {
		case 256:
			return jose.ES256, wire.HashSHA2_256, nil
		case 384:
			return jose.ES384, wire.HashSHA2_384, nil
		case 521:
			return jose.ES512, wire.HashSHA2_512, nil
		}
	}
	return "", "", errKeyType
}

// madeSignatureOf reports whether the key signed a compact JWS.
func (k publicKey) madeSignatureOf(compact string) bool {
	token, err := jose.Parse(compact)
	if err != nil {
		return false
	}
	text, _ := jose.PublicJWK([]byte(k), token.Header.Alg, "")
	key, err := jose.ParseJWK(text)
	return err == nil && key.Verifies(token)
}

// readPublicKeys reads what --service-account-key-file takes, except for private keys.
func readPublicKeys(path string) (keys []publicKey, err error) {
	text, err := savedtext.ReadPEM(path)
	if err != nil {
		return nil, err
	}
	blocks, err := savedtext.PEMBlocks(text)
	if err != nil {
		return nil, err
	}
	for _, block := range blocks {
		key, err := parsePublicKey(block)
		if err != nil {
			return nil, err
		}
		keys = append(keys, key)
	}
	if len(bytes.TrimSpace(text)) > 0 && len(keys) == 0 {
		return nil, errors.New("the file is damaged, or is not PEM")
	}
	return keys, nil
}

func parsePublicKey(block *pem.Block) (_ publicKey, err error) {
	var public any
	switch {
	case strings.Contains(block.Type, "PRIVATE"):
		return "", errors.New("the file contains a private key; extract the public key with 'openssl pkey -pubout'")
	case block.Type == "CERTIFICATE":
		var certificate *x509.Certificate
		if certificate, err = x509.ParseCertificate(block.Bytes); err == nil {
			public = certificate.PublicKey
		}
	case block.Type == "RSA PUBLIC KEY":
		public, err = x509.ParsePKCS1PublicKey(block.Bytes)
	default:
		public, err = x509.ParsePKIXPublicKey(block.Bytes)
	}
	if err != nil {
		return "", fmt.Errorf("the file contains a %.40q block, which isn't a public key", block.Type)
	}
	der, _ := x509.MarshalPKIXPublicKey(public)
	_, _, err = publicKey(der).alg()
	return publicKey(der), err
}
