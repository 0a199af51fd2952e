package keyring

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"fmt"

	"github.com/tink-crypto/tink-go/v2/insecuresecretdataaccess"
	"github.com/tink-crypto/tink-go/v2/key"
	"github.com/tink-crypto/tink-go/v2/keyset"
	"github.com/tink-crypto/tink-go/v2/secretdata"
	tinkecdsa "github.com/tink-crypto/tink-go/v2/signature/ecdsa"
	tinked25519 "github.com/tink-crypto/tink-go/v2/signature/ed25519"
	"github.com/tink-crypto/tink-go/v2/signature/rsassapss"
	"golang.org/x/crypto/cryptobyte"
	"golang.org/x/crypto/cryptobyte/asn1"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// importError wraps ErrImport with a reason, which must not contain key material.
func importError(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrImport, fmt.Sprintf(format, args...))
}

// importedKeyset builds a Tink keyset from imported key material, and does not retain the input.
// Like newKeyset, it adds a fresh companion HMAC key. The last argument is the minimum length in
// bytes of an imported HMAC key. Errors wrap ErrImport.
func importedKeyset(t keystate.KeyType, plain []byte, shortest int) (*keyset.Handle, error) {
	var k key.Key
	var err error
	if t.Asymmetric() {
		k, err = importPrivate(t, plain)
	} else {
		k, err = importSymmetric(t, plain, shortest)
	}
	if err != nil {
		return nil, err
	}
	m := keyset.NewManager()
	id, err := m.AddKey(k)
	if err != nil || m.SetPrimary(id) != nil {
		return nil, importError("it is not a key of type %s", t)
	}
	if t == keystate.HMAC {
		return m.Handle()
	}
	return withSideKey(m)
}

// importPrivate parses a PKCS #8 private key. It relies on crypto/x509 to check the range of EC
// scalars and to recompute the public key.
func importPrivate(t keystate.KeyType, der []byte) (key.Key, error) {
	if k, isMLDSA, err := importMLDSA(t, der); isMLDSA {
		return k, err
	}
	if isPublicKey(der) {
		return nil, importError("it is a public key, not a PKCS #8 private key; wrap the private key, or send the public one in PEM as public_key")
	}
	if !wholePKCS8(der) {
		return nil, importError("it is not a PKCS #8 private key in DER (see 'openssl pkcs8 -topk8 -nocrypt -outform DER'), or it has trailing data")
	}
	parsed, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		return nil, importError("the PKCS #8 private key is invalid or has an unknown type")
	}
	p, err := parameters(t)
	if err != nil {
		return nil, err
	}
	var k key.Key
	switch x := parsed.(type) {
	case *ecdsa.PrivateKey:
		if x.Curve != curve(t) {
			return nil, importError("it is an EC key on %s, but the requested type is %s", x.Params().Name, t)
		}
		d, err := x.Bytes()
		defer clear(d)
		if err != nil {
			return nil, importError("the EC private key is out of range for its curve")
		}
		k, err = tinkecdsa.NewPrivateKey(secretOf(d), 0, p.(*tinkecdsa.Parameters))
		return k, maskTinkError(err)
	case ed25519.PrivateKey:
		defer clear(x)
		if t != keystate.Ed25519 {
			return nil, importError("it is an ed25519 key, but the requested type is %s", t)
		}
		seed := x.Seed()
		defer clear(seed)
		k, err = tinked25519.NewPrivateKey(secretOf(seed), 0, *p.(*tinked25519.Parameters))
		return k, maskTinkError(err)
	case *rsa.PrivateKey:
		return importRSA(t, x, p)
	}
	return nil, importError("its algorithm doesn't match the requested type, %s", t)
}

func importRSA(t keystate.KeyType, x *rsa.PrivateKey, p key.Parameters) (key.Key, error) {
	switch {
	case !t.RSA():
		return nil, importError("it is an RSA key, but the requested type is %s", t)
	case x.N.BitLen() != rsaBits(t):
		return nil, importError("it is an RSA key of %d bits, but the requested type is %s; the minimum is 2048 bits",
			x.N.BitLen(), t)
	case x.E != 65537:
		return nil, importError("the RSA public exponent must be 65537")
	case len(x.Primes) != 2:
		return nil, importError("it is an RSA key of %d primes; it must have two", len(x.Primes))
	case jose.HasROCAFingerprint(x.N):
		return nil, importError("the RSA key comes from a flawed generator and can be factored (CVE-2017-15361): replace it")
	case x.Validate() != nil:
		return nil, importError("the RSA key is damaged: its parameters are inconsistent")
	}
	public, err := rsassapss.NewPublicKey(x.N.Bytes(), 0, p.(*rsassapss.Parameters))
	if err != nil {
		return nil, maskTinkError(err)
	}
	prime, other, d := x.Primes[0].Bytes(), x.Primes[1].Bytes(), x.D.Bytes()
	defer func() { clear(prime); clear(other); clear(d) }()
	k, err := rsassapss.NewPrivateKey(public, rsassapss.PrivateKeyValues{P: secretOf(prime), Q: secretOf(other), D: secretOf(d)})
	return k, maskTinkError(err)
}

func importSymmetric(t keystate.KeyType, raw []byte, shortest int) (key.Key, error) {
	size := symmetricBytes(t)
	switch {
	case t == keystate.HMAC && len(raw) < shortest:
		return nil, importError("it has %d bytes, but an hmac key must have %d to %d; to keep using this secret, "+
			"pad it with zero bytes to %[2]d bytes (in the CLI, use --pad-secret), which doesn't change its HMACs, "+
			"and rotate it soon, because a short secret is easier to guess", len(raw), shortest, MaxKeySize)
	case t == keystate.HMAC && len(raw) > MaxKeySize:
		return nil, importError("it has %d bytes, but an hmac key must have %d to %d%s",
			len(raw), shortest, MaxKeySize, mistakenSuffix(raw))
	case t != keystate.HMAC && len(raw) != size:
		return nil, importError("it has %d bytes, but a key of type %s must have %d%s",
			len(raw), t, size, mistakenSuffix(raw))
	case bytes.Count(raw, raw[:1]) == len(raw):
		return nil, importError("all its bytes are the same, so it isn't a random key")
	}
	if t == keystate.HMAC {
		k, err := tinkHMAC(secretOf(raw))
		return k, maskTinkError(err)
	}
	k, err := symmetricKey(t, secretOf(raw))
	return k, maskTinkError(err)
}

// maskTinkError replaces a Tink error, which might quote key material, with a generic one.
func maskTinkError(err error) error {
	if err == nil {
		return nil
	}
	return importError("it is not a valid key")
}

// wholePKCS8 reports whether der is exactly one PrivateKeyInfo containing exactly one key value.
// This is needed because crypto/x509 ignores trailing data. The optional attributes and public key
// (RFC 5958, section 2) are allowed but ignored.
func wholePKCS8(der []byte) bool {
	var info, algorithm, private cryptobyte.String
	var version int
	var tag asn1.Tag
	in := cryptobyte.String(der)
	if !in.ReadASN1(&info, asn1.SEQUENCE) || !in.Empty() || !info.ReadASN1Integer(&version) ||
		!info.ReadASN1(&algorithm, asn1.SEQUENCE) || !info.ReadASN1(&private, asn1.OCTET_STRING) {
		return false
	}
	for last := -1; !info.Empty(); {
		var more cryptobyte.String
		if !info.ReadAnyASN1(&more, &tag) {
			return false
		}
		number := int(tag &^ (0xc0 | 0x20)) // clear the class and constructed bits; only context-specific tags [0] and [1] may follow, in that order
		if tag&0xc0 != 0x80 || number > 1 || number <= last {
			return false
		}
		last = number
	}
	var value cryptobyte.String
	return private.ReadAnyASN1(&value, &tag) && private.Empty()
}

func secretOf(b []byte) secretdata.Bytes {
	return secretdata.NewBytesFromData(b, insecuresecretdataaccess.Token{})
}
