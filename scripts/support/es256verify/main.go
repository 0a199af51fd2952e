// Command es256verify verifies an ES256 signature (ECDSA on P-256 with SHA-256,
// FIPS 186-5) with the Go standard library alone.
//
//	es256verify PUBLIC.pem SIGNATURE.der FILE
//
// scripts/quickstart uses it when openssl is missing. To keep the check independent, it imports
// nothing from this module.
//
// It prints "Verified OK" and exits with 0 only for a valid ASN.1 DER signature of the whole file.
// It exits with 1 for any other signature, and with 2 for an unreadable file or a key that is not
// on P-256.
//
// Start reading at verify.
package main

import (
	"crypto/x509"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
)

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: es256verify PUBLIC.pem SIGNATURE.der FILE")
		os.Exit(2)
	}
	var content [3][]byte
	for i, name := range os.Args[1:] {
		var err error
		if content[i], err = os.ReadFile(name); err != nil {
			fmt.Fprintln(os.Stderr, "es256verify:", err)
			os.Exit(2)
		}
	}
	switch err := verify(content[0], content[1], content[2]); {
	case err == nil:
		fmt.Println("Verified OK")
	case errors.Is(err, errKey):
		fmt.Fprintln(os.Stderr, "es256verify:", err)
		os.Exit(2)
	default:
		fmt.Println("Verification failure")
		os.Exit(1)
	}
}

var (
	errKey       = errors.New("the public key is not a P-256 key in PEM")
	errSignature = errors.New("the signature does not match the key and input")
)

// verify checks a DER signature of message against a PEM-encoded SPKI.
func verify(public, signature, message []byte) error {
	block, _ := pem.Decode(public)
	if block == nil || block.Type != "PUBLIC KEY" || !isP256(block.Bytes) {
		return errKey
	}
	key, err := x509.ParsePKIXPublicKey(block.Bytes)
	if err != nil {
		return fmt.Errorf("%w: %w", errKey, err)
	}
	// Verifying through a certificate avoids importing packages that handle private keys.
	signer := &x509.Certificate{PublicKey: key}
	if signer.CheckSignature(x509.ECDSAWithSHA256, message, signature) != nil {
		return errSignature
	}
	return nil
}

// isP256 reports whether an SPKI has the algorithm id-ecPublicKey and the curve secp256r1 (RFC
// 5480, section 2.1.1).
func isP256(der []byte) bool {
	var spki struct {
		Algorithm struct{ Name, Curve asn1.ObjectIdentifier }
		Key       asn1.BitString
	}
	rest, err := asn1.Unmarshal(der, &spki)
	return err == nil && len(rest) == 0 &&
		spki.Algorithm.Name.Equal(asn1.ObjectIdentifier{1, 2, 840, 10045, 2, 1}) &&
		spki.Algorithm.Curve.Equal(asn1.ObjectIdentifier{1, 2, 840, 10045, 3, 1, 7})
}
