package agent

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"encoding/pem"
	"fmt"
	"maps"
	"math/big"
	"slices"
)

// These are the object classes, key types, and attributes of PKCS #11.
const (
	ckoCertificate, ckoPublicKey, ckoPrivateKey = 1, 2, 3
	ckkRSA, ckkEC, ckkEdwards                   = 0, 3, 0x40
	ckcX509                                     = 0

	ckaClass               = 0x000
	ckaToken               = 0x001
	ckaPrivate             = 0x002
	ckaLabel               = 0x003
	ckaValue               = 0x011
	ckaCertificateType     = 0x080
	ckaIssuer              = 0x081
	ckaSerialNumber        = 0x082
	ckaTrusted             = 0x086
	ckaCertificateCategory = 0x087
	ckaJavaSecurityDomain  = 0x088
	ckaURL                 = 0x089
	ckaSubjectKeyHash      = 0x08a
	ckaIssuerKeyHash       = 0x08b
	ckaKeyType             = 0x100
	ckaSubject             = 0x101
	ckaID                  = 0x102
	ckaSensitive           = 0x103
	ckaEncrypt             = 0x104
	ckaDecrypt             = 0x105
	ckaWrap                = 0x106
	ckaUnwrap              = 0x107
	ckaSign                = 0x108
	ckaSignRecover         = 0x109
	ckaVerify              = 0x10a
	ckaVerifyRecover       = 0x10b
	ckaDerive              = 0x10c
	ckaStartDate           = 0x110
	ckaEndDate             = 0x111
	ckaModulus             = 0x120
	ckaModulusBits         = 0x121
	ckaPublicExponent      = 0x122
	ckaPrivateExponent     = 0x123
	ckaCoefficient         = 0x128
	ckaPublicKeyInfo       = 0x129
	ckaExtractable         = 0x162
	ckaLocal               = 0x163
	ckaNeverExtractable    = 0x164
	ckaAlwaysSensitive     = 0x165
	ckaKeyGenMechanism     = 0x166
	ckaModifiable          = 0x170
	ckaCopyable            = 0x171
	ckaDestroyable         = 0x172
	ckaECParams            = 0x180
	ckaECPoint             = 0x181
	ckaAlwaysAuthenticate  = 0x202
	ckaWrapWithTrusted     = 0x210

	ckUnavailableInformation = ^uint64(0)
)

type attributes map[uint64][]byte // attribute type → value

// An object is a private key, a public key, or a certificate, as PKCS #11 describes it.
type object struct {
	handle, class uint64
	values        attributes
}

// newObject derives the handle from the object's DER encoding, so that it stays valid when the agent restarts.
func newObject(class uint64, der []byte, sets ...attributes) object {
	values := attributes{
		ckaClass:       ulongs(class),
		ckaToken:       {1},
		ckaPrivate:     {0},
		ckaModifiable:  {0},
		ckaCopyable:    {0},
		ckaDestroyable: {0},
		ckaStartDate:   {},
		ckaEndDate:     {},
	}
	for _, set := range sets {
		maps.Copy(values, set)
	}
	return object{binary.BigEndian.Uint64(idOf(der))>>3<<2 | class, class, values} // positive in Java, and never 0
}

func idOf(der []byte) []byte {
	sum := sha256.Sum256(der)
	return sum[:20]
}

// objectsOf returns the private key, the public key, and the certificates of a key version. The chain is in PEM.
func objectsOf(name string, public crypto.PublicKey, chain string) ([]object, error) {
	spki, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		return nil, err
	}
	material, err := keyMaterial(public, spki)
	if err != nil {
		return nil, err
	}
	identity := attributes{ckaID: idOf(spki), ckaLabel: []byte(name)}
	// The attributes about a key's history are false, because the key may have been imported.
	// CKA_ALLOWED_MECHANISMS is absent, because pkcs11-provider would use PSS only if it listed mechanisms that hash.
	common := attributes{
		ckaPublicKeyInfo:   spki,
		ckaSubject:         {},
		ckaDerive:          {0},
		ckaLocal:           {0},
		ckaKeyGenMechanism: ulongs(ckUnavailableInformation),
	}
	objects := []object{
		newObject(ckoPrivateKey, spki, identity, material, common, attributes{
			ckaSign: {1}, ckaSignRecover: {0}, ckaDecrypt: {0}, ckaUnwrap: {0}, ckaAlwaysAuthenticate: {0},
			ckaSensitive: {1}, ckaExtractable: {0}, ckaAlwaysSensitive: {0}, ckaNeverExtractable: {0},
			ckaWrapWithTrusted: {0},
		}),
		newObject(ckoPublicKey, spki, identity, material, common, attributes{
			ckaVerify: {0}, ckaVerifyRecover: {0}, ckaEncrypt: {0}, ckaWrap: {0}, ckaTrusted: {0},
		}),
	}
	for block, rest := pem.Decode([]byte(chain)); block != nil; block, rest = pem.Decode(rest) {
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, err
		}
		if issuer := len(objects) - 2; issuer > 0 {
			identity = attributes{ckaID: idOf(cert.Raw), ckaLabel: fmt.Appendf(nil, "%s issuer %d", name, issuer)}
		}
		serial, _ := asn1.Marshal(cert.SerialNumber)
		objects = append(objects, newObject(ckoCertificate, slices.Concat(spki, cert.Raw), identity, attributes{
			ckaCertificateType: ulongs(ckcX509), ckaTrusted: {0}, ckaValue: cert.Raw,
			ckaSubject: cert.RawSubject, ckaIssuer: cert.RawIssuer, ckaSerialNumber: serial,
			ckaPublicKeyInfo:       cert.RawSubjectPublicKeyInfo,
			ckaCertificateCategory: ulongs(0), // unspecified
			ckaJavaSecurityDomain:  ulongs(0), // unspecified
			ckaURL:                 {},
			ckaSubjectKeyHash:      {},
			ckaIssuerKeyHash:       {},
		}))
	}
	return objects, nil
}

// keyMaterial returns the attributes that make up a public key. Tools read them from the private key too.
func keyMaterial(public crypto.PublicKey, spki []byte) (attributes, error) {
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	if _, err := asn1.Unmarshal(spki, &info); err != nil {
		return nil, err
	}
	point, _ := asn1.Marshal(info.Key.Bytes)
	switch public := public.(type) {
	case *rsa.PublicKey:
		return attributes{
			ckaKeyType: ulongs(ckkRSA), ckaModulus: public.N.Bytes(), ckaModulusBits: ulongs(uint64(public.N.BitLen())),
			ckaPublicExponent: big.NewInt(int64(public.E)).Bytes(),
		}, nil
	case *ecdsa.PublicKey:
		return attributes{ckaKeyType: ulongs(ckkEC), ckaECParams: info.Algorithm.Parameters.FullBytes, ckaECPoint: point}, nil
	case ed25519.PublicKey:
		curve, err := asn1.Marshal(info.Algorithm.Algorithm)
		return attributes{ckaKeyType: ulongs(ckkEdwards), ckaECParams: curve, ckaECPoint: point}, err
	}
	return nil, fmt.Errorf("the agent doesn't support a key of type %T", public)
}

func (o *object) attribute(kind uint64) ([]byte, result) {
	if value, ok := o.values[kind]; ok {
		return value, ckrOK
	}
	if o.class == ckoPrivateKey && (kind == ckaValue || ckaPrivateExponent <= kind && kind <= ckaCoefficient) {
		return nil, ckrAttributeSensitive
	}
	return nil, ckrAttributeTypeInvalid
}

func (o *object) matches(wanted attributes) bool {
	for kind, want := range wanted {
		if value, ok := o.values[kind]; !ok || !bytes.Equal(value, want) {
			return false
		}
	}
	return true
}
