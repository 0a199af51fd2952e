package main

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"math/big"

	"github.com/miekg/pkcs11"
)

// publicKey returns a key's SubjectPublicKeyInfo. Nothing in a token ties a public object to a private one, so the
// server tests the pair with a signature.
func (s session) publicKey(key privateKey, label string) ([]byte, error) {
	parts := []uint{pkcs11.CKA_EC_PARAMS, pkcs11.CKA_EC_POINT}
	encode := encodeECDSA
	switch key.kind {
	case pkcs11.CKK_RSA:
		parts = []uint{pkcs11.CKA_MODULUS, pkcs11.CKA_PUBLIC_EXPONENT}
		encode = encodeRSA
	case ckkEdwards:
		encode = encodeEd25519
	}

	a, err := s.read(key.handle, parts...)
	if err == nil && len(a) == len(parts) { // an RSA key usually has its public half
		return encode(a)
	}

	objects, err := s.findCompanions(pkcs11.CKO_PUBLIC_KEY, key, label)
	switch {
	case err != nil:
		return nil, err
	case len(objects) == 0:
		return s.certifiedKey(key, label)
	case len(objects) > 1:
		return nil, keyAmbiguous.errorf("several public keys match it; give its label to only one of them")
	}

	a, err = s.read(objects[0], parts...)
	if err != nil {
		return nil, err
	}
	return encode(a)
}

// findCompanions returns the objects of a class that have the private key's label, or else those with its ID.
func (s session) findCompanions(class uint, key privateKey, label string) ([]pkcs11.ObjectHandle, error) {
	found, err := s.find(class, pkcs11.CKA_LABEL, label)
	if err != nil || len(found) > 0 {
		return found, err
	}

	a, err := s.read(key.handle, pkcs11.CKA_ID)
	if err != nil || a[pkcs11.CKA_ID] == nil {
		return nil, err
	}
	return s.find(class, pkcs11.CKA_ID, a[pkcs11.CKA_ID])
}

// certifiedKey returns the public key in a key's certificate. A renewal may have left several certificates.
func (s session) certifiedKey(key privateKey, label string) ([]byte, error) {
	certificates, err := s.findCompanions(pkcs11.CKO_CERTIFICATE, key, label)
	if err != nil {
		return nil, err
	}
	if len(certificates) == 0 {
		return nil, keyUnusable.errorf("its public key is missing; " +
			"store that or a certificate in the token under the same label")
	}

	var public []byte
	for _, certificate := range certificates {
		a, err := s.read(certificate, pkcs11.CKA_VALUE)
		if err != nil {
			return nil, err
		}
		certified, err := subjectKey(a[pkcs11.CKA_VALUE])
		if err != nil {
			return nil, err
		}
		if public != nil && !bytes.Equal(public, certified) {
			return nil, keyAmbiguous.errorf("its certificates have different public keys; " +
				"give its label to only one of them")
		}
		public = certified
	}
	return public, nil
}

// subjectKey reads only a certificate's public key (RFC 5280, section 4.1). crypto/x509 would reject the certificate
// for flaws that don't matter here, such as a negative serial number.
func subjectKey(der []byte) ([]byte, error) {
	var certificate struct {
		Signed struct {
			Version int `asn1:"optional,explicit,tag:0"`

			Serial, Algorithm, Issuer, Validity, Subject, PublicKey asn1.RawValue
		}
	}
	if _, err := asn1.Unmarshal(der, &certificate); err != nil {
		return nil, keyUnusable.errorf("its certificate isn't an X.509 certificate in DER")
	}
	return certificate.Signed.PublicKey.FullBytes, nil
}

func encodeRSA(a attributes) ([]byte, error) {
	modulus := new(big.Int).SetBytes(a[pkcs11.CKA_MODULUS])
	exponent := new(big.Int).SetBytes(a[pkcs11.CKA_PUBLIC_EXPONENT])
	if exponent.BitLen() > 31 {
		return nil, keyUnusable.errorf("its RSA public exponent must be 65537")
	}
	return x509.MarshalPKIXPublicKey(&rsa.PublicKey{N: modulus, E: int(exponent.Int64())})
}

func encodeECDSA(a attributes) ([]byte, error) {
	curves := map[string]elliptic.Curve{ // RFC 5480, section 2.1.1.1
		"1.2.840.10045.3.1.7": elliptic.P256(),
		"1.3.132.0.34":        elliptic.P384(),
		"1.3.132.0.35":        elliptic.P521(),
	}
	var name asn1.ObjectIdentifier
	_, err := asn1.Unmarshal(a[pkcs11.CKA_EC_PARAMS], &name)
	curve := curves[name.String()]
	if err != nil || curve == nil {
		return nil, keyUnusable.errorf("its curve must be the named curve P-256, P-384, or P-521")
	}

	// The standard wraps the point in an OCTET STRING, but some tokens don't.
	var unwrapped []byte
	_, _ = asn1.Unmarshal(a[pkcs11.CKA_EC_POINT], &unwrapped)
	for _, point := range [][]byte{unwrapped, a[pkcs11.CKA_EC_POINT]} {
		if key, err := ecdsa.ParseUncompressedPublicKey(curve, point); err == nil {
			return x509.MarshalPKIXPublicKey(key)
		}
	}
	return nil, keyUnusable.errorf("its public key isn't an uncompressed point on its curve")
}

func encodeEd25519(a attributes) ([]byte, error) {
	if !namesEd25519(a[pkcs11.CKA_EC_PARAMS]) {
		return nil, keyUnusable.errorf("its curve must be Ed25519")
	}

	// Depending on the token, the point is bare, in an OCTET STRING, or in a BIT STRING.
	point := a[pkcs11.CKA_EC_POINT]
	for _, header := range []string{"", "\x04\x20", "\x03\x21\x00"} {
		key, found := bytes.CutPrefix(point, []byte(header))
		if found && len(key) == ed25519.PublicKeySize {
			return x509.MarshalPKIXPublicKey(ed25519.PublicKey(key))
		}
	}
	return nil, keyUnusable.errorf("its public key isn't an Ed25519 point")
}

// namesEd25519 accepts the curve's name, its identifier in RFC 8410, and OpenPGP's identifier, which OpenSC uses.
func namesEd25519(parameters []byte) bool {
	var name string
	if _, err := asn1.Unmarshal(parameters, &name); err == nil {
		return name == "edwards25519"
	}

	var id asn1.ObjectIdentifier
	_, err := asn1.Unmarshal(parameters, &id)
	return err == nil && (id.String() == "1.3.101.112" || id.String() == "1.3.6.1.4.1.11591.15.1")
}
