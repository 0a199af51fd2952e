package keyring

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/base64"
	"encoding/pem"
	"math/big"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/kms/state/keystate"
)

var errBadEntry = importError("its key material is malformed or inconsistent")

// decoded returns the bytes of a base64 string, which the caller must wipe, or nil.
func (s *backupSecret) decoded() (b []byte) {
	if s.raw == nil || json.Unmarshal(s.raw(), &b) != nil {
		clear(b)
		return nil
	}
	return b
}

// number returns the value of a positive integer, and 0 for anything else.
func (s *backupSecret) number() *big.Int {
	n := new(big.Int)
	if s.raw == nil || n.UnmarshalText(s.raw()) != nil || n.Sign() < 0 {
		return new(big.Int)
	}
	return n
}

func (e *vaultEntry) publicOnly() bool { return e.Key.raw == nil && e.D.raw == nil && e.RSA == nil }

// material returns e's key in the form of an import: PKCS #8 DER, or raw bytes for a symmetric type.
// The caller must wipe it.
func (e *vaultEntry) material(t keystate.KeyType) ([]byte, error) {
	raw := e.Key.decoded()
	if !t.Asymmetric() {
		return raw, nil
	}
	defer clear(raw)
	var private any
	switch {
	case t.ECDSA():
		d, scalar := e.D.number(), make([]byte, scalarSize(curve(t)))
		defer func() { clear(d.Bits()); clear(scalar) }()
		if d.BitLen() > 8*len(scalar) {
			return nil, errBadEntry
		}
		ec, err := ecdsa.ParseRawPrivateKey(curve(t), d.FillBytes(scalar))
		if err != nil {
			return nil, errBadEntry
		}
		private = ec
	case t.RSA() && e.RSA != nil && len(e.RSA.Primes) == 2:
		r := e.RSA
		x := &rsa.PrivateKey{PublicKey: *r.public(), D: r.D.number(), Primes: []*big.Int{r.Primes[0].number(), r.Primes[1].number()}}
		defer func() { clear(x.D.Bits()); clear(x.Primes[0].Bits()); clear(x.Primes[1].Bits()) }()
		if x.N.BitLen() != rsaBits(t) {
			return nil, errBadEntry
		}
		private = x
	case t == keystate.Ed25519 && len(raw) == ed25519.PrivateKeySize:
		// A derived key is derived from all 64 bytes, so the half that is not stored must be reproducible.
		ed := ed25519.NewKeyFromSeed(raw[:ed25519.SeedSize])
		defer clear(ed)
		if !bytes.Equal(ed[ed25519.SeedSize:], raw[ed25519.SeedSize:]) {
			return nil, errBadEntry
		}
		private = ed
	case t.MLDSA() && len(raw) == 32:
		// The seed form of RFC 9881, section 6. The DER is spelled out to avoid copies of the seed.
		head := []byte{0x30, 0x34, 2, 1, 0, 0x30, 0x0b, 6, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 3, byte(algorithmOf(t).oid[8]), 4, 0x22, 0x80, 0x20}
		return append(head, raw...), nil
	default:
		return nil, errBadEntry
	}
	der, err := x509.MarshalPKCS8PrivateKey(private)
	if err != nil {
		return nil, errBadEntry
	}
	return der, nil
}

func (r *vaultRSA) public() *rsa.PublicKey { return &rsa.PublicKey{N: r.N.number(), E: r.E} }

// spki returns the public key that the backup states for e, or nil if it states none that is readable.
func (e *vaultEntry) spki(t keystate.KeyType) (der []byte) {
	switch {
	case t.RSA() && e.RSAPublic != nil:
		der, _ = x509.MarshalPKIXPublicKey(e.RSAPublic.public())
	case t.ECDSA():
		if block, _ := pem.Decode([]byte(e.Public)); block != nil {
			der = block.Bytes
		}
	case algorithmOf(t).oid != nil:
		if raw, err := base64.StdEncoding.DecodeString(e.Public); err == nil && len(raw) > 0 {
			der, _ = asn1.Marshal(struct {
				Algorithm pkix.AlgorithmIdentifier
				Key       asn1.BitString
			}{pkix.AlgorithmIdentifier{Algorithm: algorithmOf(t).oid}, asn1.BitString{Bytes: raw, BitLength: 8 * len(raw)}})
		}
	}
	return der
}
