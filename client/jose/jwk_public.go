package jose

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"math/big"

	"github.com/signet-kms/signet/client/mldsakey"
)

// Accepted sizes of third-party RSA keys, in bits. The upper limit bounds the cost of an operation,
// which grows steeply with key size.
const (
	minRSA = 2048
	maxRSA = 8192
)

// public validates the JWK's fields and builds a public key from them. It fails with ErrJWK,
// ErrUnsupportedKey or ErrPrivateMember.
func (m *members) public() (*JWK, error) {
	if m.private || m.KTY == KtyOct {
		return nil, ErrPrivateMember
	}
	if err := m.checkConsistent(); err != nil {
		return nil, err
	}
	key, err := m.key()
	if err != nil {
		return nil, err
	}
	return &JWK{Params: m.Params, key: key}, nil
}

func (m *members) key() (any, error) {
	switch m.KTY {
	case KtyEC:
		return m.ec()
	case KtyRSA:
		return m.rsa()
	case KtyAKP:
		return m.akp()
	}
	return m.okp()
}

// ec parses an elliptic curve public key. The point must have full-length coordinates (RFC 7518,
// section 6.2.1.2), lie on the curve, and not be the point at infinity.
func (m *members) ec() (any, error) {
	curve := namedCurve(m.Crv)
	if curve == nil {
		return nil, unsupportedKey("its crv is not supported")
	}
	size := (curve.Params().BitSize + 7) / 8
	if len(m.x) != size || len(m.y) != size {
		return nil, badJWK("x or y has the wrong length for the curve")
	}
	point := append(append([]byte{4}, m.x...), m.y...)
	key, err := ecdsa.ParseUncompressedPublicKey(curve, point)
	if err != nil {
		return nil, badJWK("its point is not on its curve")
	}
	return key, nil
}

func namedCurve(crv string) elliptic.Curve {
	switch crv {
	case CrvP256:
		return elliptic.P256()
	case CrvP384:
		return elliptic.P384()
	case CrvP521:
		return elliptic.P521()
	}
	return nil
}

func (m *members) rsa() (any, error) {
	if len(m.n) == 0 || m.n[0] == 0 {
		return nil, badJWK("n is missing or begins with a zero byte")
	}
	n, e := new(big.Int).SetBytes(m.n), new(big.Int).SetBytes(m.e)
	switch bits := n.BitLen(); {
	case bits < minRSA || bits > maxRSA || n.Bit(0) == 0:
		return nil, badJWK("n is not an odd number of 2048 to 8192 bits")
	case len(m.e) == 0 || len(m.e) > 4 || m.e[0] == 0 || e.Bit(0) == 0 || e.BitLen() < 17 || e.BitLen() > 31:
		return nil, badJWK("e is not an odd number from 65537 to 2147483647")
	case HasROCAFingerprint(n):
		return nil, badJWK("n comes from a generator whose keys can be factored (CVE-2017-15361): replace the key")
	}
	return &rsa.PublicKey{N: n, E: int(e.Int64())}, nil
}

// HasROCAFingerprint reports whether the modulus n has the ROCA fingerprint (CVE-2017-15361).
//
// The flawed generator chose primes of the form k*M + (65537^a mod M), where M is a product of
// small primes. An affected n is therefore a power of 65537 modulo each of those small primes. The
// false positive rate is about 1 in 2^27.
func HasROCAFingerprint(n *big.Int) bool {
	rest := new(big.Int)
	for _, p := range [...]int64{3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41, 43, 47, 53, 59, 61, 67, 71, 73, 79, 83,
		89, 97, 101, 103, 107, 109, 113, 127, 131, 137, 139, 149, 151, 157, 163, 167} {
		want, power := rest.Mod(n, big.NewInt(p)).Int64(), int64(1)
		for power != want {
			if power = power * 65537 % p; power == 1 {
				return false // the powers of 65537 modulo p have cycled back to 1, and n was not among them
			}
		}
	}
	return true
}

func (m *members) okp() (any, error) {
	switch {
	case m.Crv != CrvEd25519:
		return nil, unsupportedKey("its crv is not supported")
	case len(m.x) != ed25519.PublicKeySize:
		return nil, badJWK("x is not 32 bytes long")
	case SmallOrder(m.x):
		return nil, badJWK("x is a small-order point, which allows forged signatures")
	}
	return ed25519.PublicKey(m.x), nil
}

// akp parses an ML-DSA public key (RFC 9964), whose parameter set is its alg.
func (m *members) akp() (any, error) {
	key, err := mldsakey.NewPublicKey(mldsakey.Parameters(m.Alg), m.pub)
	if err != nil {
		return nil, badJWK("pub is not a public key of its alg in base64url without padding")
	}
	return key, nil
}

// SPKI returns the key as a DER SubjectPublicKeyInfo (RFC 5280, section 4.1).
func (k *JWK) SPKI() ([]byte, error) {
	if key, ok := k.key.(*mldsakey.PublicKey); ok {
		return key.SPKI(), nil
	}
	return x509.MarshalPKIXPublicKey(k.key)
}
