package keyring

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	"crypto/x509"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// ImportPublic checks a DER SubjectPublicKeyInfo by the rules for an imported private key of type
// typ, and returns it as a version without Sealed. It needs no Pass, because it uses no secret.
// Errors wrap ErrImport.
func ImportPublic(typ keystate.KeyType, spki []byte) (*Generated, error) {
	if !typ.Asymmetric() {
		return nil, importError("type %s does not support public_key import; set 'type' to the type of the public key", typ)
	}
	if _, err := parsePublic(typ, spki); err != nil {
		return nil, explainPublic(typ, spki)
	}
	parsed, _ := x509.ParsePKIXPublicKey(spki)
	if k, ok := parsed.(*rsa.PublicKey); ok && k.N.Bit(0) == 0 {
		return nil, importError("the RSA modulus is even")
	} else if ok && jose.HasROCAFingerprint(k.N) {
		return nil, importError("the RSA key comes from a flawed generator and can be factored (CVE-2017-15361): replace it")
	}
	name, err := kid(&keystate.KeyVersion{Type: typ, Public: spki})
	if err != nil {
		return nil, explainPublic(typ, spki)
	}
	return &Generated{Public: spki, KID: name}, nil
}

// explainPublic returns why spki is not a public key of type t.
func explainPublic(t keystate.KeyType, spki []byte) error {
	parsed, _ := x509.ParsePKIXPublicKey(spki)
	switch k := parsed.(type) {
	case *ecdsa.PublicKey:
		if k.Curve != curve(t) {
			return importError("it is an EC key on %s, but the requested type is %s", k.Params().Name, t)
		}
	case *rsa.PublicKey:
		if k.N.BitLen() != rsaBits(t) {
			return importError("it is an RSA key of %d bits, but the requested type is %s", k.N.BitLen(), t)
		}
		if k.E != 65537 {
			return importError("the RSA public exponent must be 65537")
		}
	case ed25519.PublicKey:
		if t != keystate.Ed25519 {
			return importError("it is an ed25519 key, but the requested type is %s", t)
		}
	}
	return importError("it is not a valid public key of type %s in DER (see 'openssl pkey -pubout')", t)
}
