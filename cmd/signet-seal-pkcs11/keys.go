package main

import (
	"bytes"
	"cmp"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/asn1"
	"math/big"

	"github.com/miekg/pkcs11"
)

// A privateKey is an ECDSA or RSA key in the token.
type privateKey struct {
	handle pkcs11.ObjectHandle
	isRSA  bool
}

// find returns up to two objects of a class whose attribute has the given value.
func (s session) find(class, attribute uint, value any) ([]pkcs11.ObjectHandle, error) {
	err := s.module.FindObjectsInit(s.handle, []*pkcs11.Attribute{
		pkcs11.NewAttribute(pkcs11.CKA_CLASS, class),
		pkcs11.NewAttribute(attribute, value),
	})
	if err != nil {
		return nil, err
	}

	found, _, err := s.module.FindObjects(s.handle, 2)
	finalErr := s.module.FindObjectsFinal(s.handle)
	return found, cmp.Or(err, finalErr)
}

// attributes maps the types of an object's attributes to their values.
type attributes map[uint][]byte

func (a attributes) is(attribute uint, value any) bool {
	return bytes.Equal(a[attribute], pkcs11.NewAttribute(attribute, value).Value)
}

// read returns those of the attributes that the object has. It asks for each separately, because the binding returns
// nothing if one is missing.
func (s session) read(object pkcs11.ObjectHandle, wanted ...uint) (attributes, error) {
	found := attributes{}
	for _, attribute := range wanted {
		values, err := s.module.GetAttributeValue(s.handle, object, []*pkcs11.Attribute{{Type: attribute}})
		switch code := codeOf(err); {
		case code == pkcs11.CKR_ATTRIBUTE_TYPE_INVALID, code == pkcs11.CKR_ATTRIBUTE_SENSITIVE:
		case err != nil:
			return nil, err
		case len(values[0].Value) > 0:
			found[attribute] = values[0].Value
		}
	}
	return found, nil
}

// lookUp finds the one private key with a label, and caches it.
func (d *device) lookUp(s session, label string) (privateKey, error) {
	d.keys.Delete(label)

	found, err := s.find(pkcs11.CKO_PRIVATE_KEY, pkcs11.CKA_LABEL, label)
	switch {
	case err != nil:
		return privateKey{}, err
	case len(found) == 0:
		return privateKey{}, keyNotFound.errorf("no private key has this label")
	case len(found) > 1:
		return privateKey{}, keyAmbiguous.errorf("several private keys have this label; give each its own label")
	}

	a, err := s.read(found[0], pkcs11.CKA_KEY_TYPE, pkcs11.CKA_ALWAYS_AUTHENTICATE)
	key := privateKey{handle: found[0], isRSA: a.is(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_RSA)}
	switch {
	case err != nil:
		return privateKey{}, err
	case !key.isRSA && !a.is(pkcs11.CKA_KEY_TYPE, pkcs11.CKK_EC):
		return privateKey{}, keyUnusable.errorf("it is neither an ECDSA key nor an RSA key")
	case a.is(pkcs11.CKA_ALWAYS_AUTHENTICATE, true): // signing would fail as if the session had been lost
		return privateKey{}, keyUnusable.errorf("it requires the PIN for each signature (CKA_ALWAYS_AUTHENTICATE)")
	}

	d.hadKeys.Store(true)
	d.keys.Store(label, key)
	return key, nil
}

func (d *device) describe(s session, label string) (*description, error) {
	key, err := d.lookUp(s, label)
	if err != nil {
		return nil, err
	}
	public, err := s.publicKey(key, label)
	if err != nil {
		return nil, err
	}
	a, err := s.read(key.handle, pkcs11.CKA_LOCAL, pkcs11.CKA_ALWAYS_SENSITIVE, pkcs11.CKA_NEVER_EXTRACTABLE)
	if err != nil {
		return nil, err
	}
	token, err := d.module.GetTokenInfo(d.slot)
	if err != nil {
		return nil, err
	}

	return &description{
		Public:           public,
		Local:            a.is(pkcs11.CKA_LOCAL, true),
		AlwaysSensitive:  a.is(pkcs11.CKA_ALWAYS_SENSITIVE, true),
		NeverExtractable: a.is(pkcs11.CKA_NEVER_EXTRACTABLE, true),
		Manufacturer:     token.ManufacturerID,
		Model:            token.Model,
		Serial:           token.SerialNumber,
	}, nil
}

// publicKey returns a key's SubjectPublicKeyInfo. Nothing in a token ties a public object to a private one, so the
// server tests the pair with a signature.
func (s session) publicKey(key privateKey, label string) ([]byte, error) {
	parts := []uint{pkcs11.CKA_EC_PARAMS, pkcs11.CKA_EC_POINT}
	encode := encodeECDSA
	if key.isRSA {
		parts = []uint{pkcs11.CKA_MODULUS, pkcs11.CKA_PUBLIC_EXPONENT}
		encode = encodeRSA
	}

	a, err := s.read(key.handle, parts...)
	if err == nil && len(a) == len(parts) { // an RSA key usually has its public half
		return encode(a)
	}

	object, err := s.findPublic(key, label)
	if err != nil {
		return nil, err
	}
	a, err = s.read(object, parts...)
	if err != nil {
		return nil, err
	}
	return encode(a)
}

// findPublic returns the one public key with the private key's label, or else the one with its ID.
func (s session) findPublic(key privateKey, label string) (pkcs11.ObjectHandle, error) {
	a, err := s.read(key.handle, pkcs11.CKA_ID)
	if err != nil {
		return 0, err
	}

	found, err := s.find(pkcs11.CKO_PUBLIC_KEY, pkcs11.CKA_LABEL, label)
	if err == nil && len(found) == 0 && a[pkcs11.CKA_ID] != nil {
		found, err = s.find(pkcs11.CKO_PUBLIC_KEY, pkcs11.CKA_ID, a[pkcs11.CKA_ID])
	}

	switch {
	case err != nil:
		return 0, err
	case len(found) == 0:
		return 0, keyUnusable.errorf("its public key is missing; store that in the token under the same label")
	case len(found) > 1:
		return 0, keyAmbiguous.errorf("several public keys match it; give its label to only one of them")
	}
	return found[0], nil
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
