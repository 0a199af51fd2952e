package jose

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"math/big"
	"slices"

	"github.com/signet-kms/signet/client/mldsakey"
)

// PublicJWK encodes a DER SPKI public key (RFC 5280, section 4.1) as a JWK with the given alg and
// kid, and with "use" set to "sig". The JSON has sorted members and no whitespace, so every node
// produces the same bytes. The error is ErrUnsupportedKey if spki is malformed or of an unsupported
// type, and ErrKeyUse if the key does not match alg.
func PublicJWK(spki []byte, alg Alg, kid string) ([]byte, error) {
	if alg.Symmetric() {
		return nil, fmt.Errorf("%w: alg %s has no public key to publish", ErrKeyUse, string(alg))
	}
	k, err := encodeKey(spki)
	if err != nil {
		return nil, err
	}
	if err := alg.checkKeyType(k.KTY, k.Crv); err != nil {
		return nil, err
	}
	if k.alg != "" && k.alg != string(alg) {
		return nil, fmt.Errorf("%w: alg %s can't be used with an %s key", ErrKeyUse, string(alg), k.alg)
	}
	return k.write(string(alg), kid, "sig"), nil
}

// SigningJWK is like PublicJWK, but omits "alg" if it is empty, and adds a certificate chain in DER as "x5c".
func SigningJWK(spki []byte, alg Alg, kid string, chain [][]byte) ([]byte, error) {
	jwk, err := jwkWithOptionalAlg(spki, alg, kid)
	if err != nil || len(chain) == 0 {
		return jwk, err
	}
	return slices.Concat(jwk[:len(jwk)-1], []byte(`,"x5c":`), encodeChain(chain), []byte("}")), nil
}

func jwkWithOptionalAlg(spki []byte, alg Alg, kid string) ([]byte, error) {
	if alg != "" {
		return PublicJWK(spki, alg, kid)
	}

	k, err := encodeKey(spki)
	if err != nil {
		return nil, err
	}
	return k.write(k.alg, kid, "sig"), nil
}

// RecipientJWK is like PublicJWK, but encodes an encryption key and sets "use" to "enc".
func RecipientJWK(spki []byte, alg KeyAlg, kid string) ([]byte, error) {
	k, err := encodeKey(spki)
	if err != nil {
		return nil, err
	}
	if kty := alg.kty(); kty == KtyOct || kty != k.KTY {
		return nil, fmt.Errorf("%w: alg %s can't be used with a %s key", ErrKeyUse, string(alg), k.KTY)
	}
	return k.write(string(alg), kid, "enc"), nil
}

// Thumbprint returns the base64url SHA-256 thumbprint of an SPKI public key (RFC 7638, section 3;
// RFC 8037, section 2; RFC 9964), or ErrUnsupportedKey.
func Thumbprint(spki []byte) (string, error) {
	k, err := encodeKey(spki)
	if err != nil {
		return "", err
	}
	// Omitting "alg", "kid" and "use" leaves exactly the members required by RFC 7638, section 3.2.
	// Only an AKP key requires its alg.
	sum := sha256.Sum256(k.write(k.alg, "", ""))
	return b64.EncodeToString(sum[:]), nil
}

// Thumbprint returns the key's thumbprint, which does not depend on optional JWK members.
func (k *JWK) Thumbprint() (string, error) {
	spki, err := k.SPKI()
	if err != nil {
		return "", unsupportedKey("it can't be encoded as a DER public key (SPKI)")
	}
	return Thumbprint(spki)
}

// encodedKey holds a public key's JWK members.
type encodedKey struct {
	KTY, Crv   string
	x, y, n, e string // EC or Ed25519 coordinates, and RSA modulus and exponent, in base64url
	alg, pub   string // parameter set of an ML-DSA key, and the key in base64url
}

func encodeKey(spki []byte) (*encodedKey, error) {
	if k, err := mldsakey.ParseSPKI(spki); err == nil {
		return &encodedKey{KTY: KtyAKP, alg: string(k.Parameters()), pub: b64.EncodeToString(k.Bytes())}, nil
	}
	parsed, err := x509.ParsePKIXPublicKey(spki)
	if err != nil {
		return nil, unsupportedKey("it isn't a valid DER public key (SPKI)")
	}
	switch k := parsed.(type) {
	case *ecdsa.PublicKey:
		point, err := k.Bytes() // uncompressed point: the byte 0x04, then x, then y
		if err != nil || namedCurve(k.Params().Name) == nil {
			break
		}
		size := len(point) / 2
		return &encodedKey{KTY: KtyEC, Crv: k.Params().Name, x: b64.EncodeToString(point[1 : 1+size]), y: b64.EncodeToString(point[1+size:])}, nil
	case *rsa.PublicKey:
		return &encodedKey{KTY: KtyRSA, n: b64.EncodeToString(k.N.Bytes()), e: b64.EncodeToString(big.NewInt(int64(k.E)).Bytes())}, nil
	case ed25519.PublicKey:
		return &encodedKey{KTY: KtyOKP, Crv: CrvEd25519, x: b64.EncodeToString(k)}, nil
	}
	return nil, unsupportedKey("its SPKI has an unsupported key type")
}

func (k *encodedKey) write(alg, kid, use string) []byte {
	out := []byte{'{'}
	for _, m := range [...][2]string{{"alg", alg}, {"crv", k.Crv}, {"e", k.e}, {"kid", kid}, {"kty", k.KTY}, {"n", k.n}, {"pub", k.pub}, {"use", use}, {"x", k.x}, {"y", k.y}} {
		out = appendMember(out, m[0], m[1])
	}
	return append(out, '}')
}
