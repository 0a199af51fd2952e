package jose

import (
	"crypto"
	"fmt"
)

// Alg is the case-sensitive JOSE name of a signature algorithm.
type Alg string

// The signature algorithms (RFC 7518, section 3.1; RFC 8037, section 3.1; RFC 9864, section 2.2;
// RFC 9964). EdDSA and Ed25519 name the same algorithm, but each key accepts only one of the two
// names.
const (
	ES256   Alg = "ES256"
	ES384   Alg = "ES384"
	ES512   Alg = "ES512"
	RS256   Alg = "RS256"
	RS384   Alg = "RS384"
	RS512   Alg = "RS512"
	PS256   Alg = "PS256"
	PS384   Alg = "PS384"
	PS512   Alg = "PS512"
	EdDSA   Alg = "EdDSA"
	Ed25519 Alg = "Ed25519"
	HS256   Alg = "HS256"
	HS384   Alg = "HS384"
	HS512   Alg = "HS512"
	MLDSA44 Alg = "ML-DSA-44"
	MLDSA65 Alg = "ML-DSA-65"
	MLDSA87 Alg = "ML-DSA-87"
)

// The key types and curves of JWKs (RFC 7518, section 6.1; RFC 8037, section 2; RFC 9964).
const (
	KtyEC  = "EC"
	KtyRSA = "RSA"
	KtyOKP = "OKP"
	KtyOct = "oct"
	KtyAKP = "AKP"

	CrvP256    = "P-256"
	CrvP384    = "P-384"
	CrvP521    = "P-521"
	CrvEd25519 = "Ed25519"
)

// Algs lists the signature algorithms. There is no "none".
func Algs() []Alg {
	return []Alg{ES256, ES384, ES512, RS256, RS384, RS512, PS256, PS384, PS512, EdDSA, Ed25519, HS256, HS384, HS512, MLDSA44, MLDSA65, MLDSA87}
}

// Known reports whether a is one of Algs.
func (a Alg) Known() bool { return a.Kty() != "" }

// Kty returns the algorithm's key type, or "" if the algorithm is unknown.
func (a Alg) Kty() string {
	switch a {
	case ES256, ES384, ES512:
		return KtyEC
	case RS256, RS384, RS512, PS256, PS384, PS512:
		return KtyRSA
	case EdDSA, Ed25519:
		return KtyOKP
	case HS256, HS384, HS512:
		return KtyOct
	case MLDSA44, MLDSA65, MLDSA87:
		return KtyAKP
	}
	return ""
}

// Crv returns the algorithm's curve, or "" if it has none.
func (a Alg) Crv() string {
	switch a {
	case ES256:
		return CrvP256
	case ES384:
		return CrvP384
	case ES512:
		return CrvP521
	case EdDSA, Ed25519:
		return CrvEd25519
	}
	return ""
}

// Symmetric reports whether the algorithm signs and verifies with the same key.
func (a Alg) Symmetric() bool { return a.Kty() == KtyOct }

// PSS reports whether a is RSASSA-PSS, whose salt is as long as the hash (RFC 7518,
// section 3.5).
func (a Alg) PSS() bool { return a == PS256 || a == PS384 || a == PS512 }

// Hash returns the hash applied to the signing input. It returns 0 for Ed25519 and ML-DSA, which
// sign the input directly, and for unknown algorithms.
func (a Alg) Hash() crypto.Hash {
	switch a {
	case ES256, RS256, PS256, HS256:
		return crypto.SHA256
	case ES384, RS384, PS384, HS384:
		return crypto.SHA384
	case ES512, RS512, PS512, HS512:
		return crypto.SHA512
	}
	return 0
}

// MinKeySize returns the minimum key length in bytes for an HMAC algorithm, which is the hash size
// (RFC 7518, section 3.2). It returns 0 for other algorithms.
func (a Alg) MinKeySize() int {
	if !a.Symmetric() {
		return 0
	}
	return a.Hash().Size()
}

// Check returns ErrAlg if the algorithm is unknown or differs from the one in the token's header.
// Before verifying with a key, call Check on that key's algorithm (RFC 8725, section 3.1).
func (a Alg) Check(h *Header) error {
	if !a.Known() || h.Alg != a {
		return ErrAlg
	}
	return nil
}

// checkKeyType returns ErrKeyUse if the key type or curve does not match the algorithm.
func (a Alg) checkKeyType(kty, crv string) error {
	if !a.Known() || a.Kty() != kty || a.Crv() != "" && a.Crv() != crv {
		return fmt.Errorf("%w: alg %s can't be used with a %s key", ErrKeyUse, string(a), kty)
	}
	return nil
}

// knownAlg returns the algorithm with the given name. The result does not alias name.
func knownAlg(name []byte) (Alg, bool) {
	for _, a := range [...]Alg{ES256, ES384, ES512, RS256, RS384, RS512, PS256, PS384, PS512, EdDSA, Ed25519, HS256, HS384, HS512, MLDSA44, MLDSA65, MLDSA87} {
		if string(name) == string(a) {
			return a, true
		}
	}
	return "", false
}
