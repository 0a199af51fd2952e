package mldsakey

import (
	"bytes"
	"crypto"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
)

// Parameters is a parameter set, named as in FIPS 204 and in JOSE (RFC 9964).
type Parameters string

// The parameter sets.
const (
	MLDSA44 Parameters = "ML-DSA-44"
	MLDSA65 Parameters = "ML-DSA-65"
	MLDSA87 Parameters = "ML-DSA-87"
)

// ErrOtherAlgorithm means that the input does not name an ML-DSA parameter set.
var ErrOtherAlgorithm = errors.New("it is not an ML-DSA key")

// constants returns the sizes in bytes of FIPS 204, table 2, and the last arc of the OID
// 2.16.840.1.101.3.4.3.n. All are 0 for an unknown set.
func (p Parameters) constants() (public, signature int, arc byte) {
	switch p {
	case MLDSA44:
		return 1312, 2420, 17
	case MLDSA65:
		return 1952, 3309, 18
	case MLDSA87:
		return 2592, 4627, 19
	}
	return 0, 0, 0
}

// PublicKeySize returns the size of a public key in bytes, or 0 if p is unknown.
func (p Parameters) PublicKeySize() int { size, _, _ := p.constants(); return size }

// SignatureSize returns the size of a signature in bytes, or 0 if p is unknown.
func (p Parameters) SignatureSize() int { _, size, _ := p.constants(); return size }

// algorithm returns p's AlgorithmIdentifier in DER. It has no parameters field.
func (p Parameters) algorithm() []byte {
	_, _, arc := p.constants()
	return []byte{0x30, 0x0b, 0x06, 0x09, 0x60, 0x86, 0x48, 0x01, 0x65, 0x03, 0x04, 0x03, arc}
}

// parametersAt returns the parameter set whose AlgorithmIdentifier begins der, or "".
func parametersAt(der []byte) Parameters {
	for _, p := range [...]Parameters{MLDSA44, MLDSA65, MLDSA87} {
		if bytes.HasPrefix(der, p.algorithm()) {
			return p
		}
	}
	return ""
}

// PublicKey is an immutable ML-DSA public key.
type PublicKey struct {
	parameters Parameters
	raw        string
}

// NewPublicKey returns the key with the given FIPS 204 encoding. Every byte string of the right
// length is a valid key.
func NewPublicKey(p Parameters, raw []byte) (*PublicKey, error) {
	switch size := p.PublicKeySize(); {
	case size == 0:
		return nil, ErrOtherAlgorithm
	case len(raw) != size:
		return nil, fmt.Errorf("an %s public key must have %d bytes, not %d", p, size, len(raw))
	}
	return &PublicKey{p, string(raw)}, nil
}

// ParseSPKI parses a SubjectPublicKeyInfo in DER. The error is ErrOtherAlgorithm if der is not
// meant to be an ML-DSA key.
func ParseSPKI(der []byte) (*PublicKey, error) {
	p := parametersAt(der[min(len(der), longHeader):])
	if p == "" {
		return nil, ErrOtherAlgorithm
	}
	k, err := NewPublicKey(p, der[max(0, len(der)-p.PublicKeySize()):])
	if err != nil || !bytes.Equal(k.SPKI(), der) {
		return nil, fmt.Errorf("the %s public key is damaged", p)
	}
	return k, nil
}

// Parameters returns the key's parameter set.
func (k *PublicKey) Parameters() Parameters { return k.parameters }

// Bytes returns the key in the encoding of FIPS 204, algorithm 22.
func (k *PublicKey) Bytes() []byte { return []byte(k.raw) }

// Equal reports whether other is the same key.
func (k *PublicKey) Equal(other crypto.PublicKey) bool {
	o, ok := other.(*PublicKey)
	return ok && o != nil && *k == *o
}

// SPKI returns the key as a SubjectPublicKeyInfo in DER.
func (k *PublicKey) SPKI() []byte {
	return element(tagSequence, k.parameters.algorithm(), element(tagBitString, []byte{0}, k.Bytes()))
}

// DER identifier octets.
const (
	tagInteger     = 0x02
	tagBitString   = 0x03
	tagOctetString = 0x04
	tagSequence    = 0x30
	tagSeed        = 0x80 // [0] in ML-DSA-PrivateKey
	tagAttributes  = 0xa0 // [0] in OneAsymmetricKey
	tagPublicKey   = 0x81 // [1] in OneAsymmetricKey
)

// longHeader is the size of the tag and length of an element with 256 to 65535 bytes of content.
const longHeader = 4

// element encodes a DER element whose content, the concatenation of parts, is shorter than 64 KiB.
// It copies the parts only into the result, so that the caller can wipe every copy of a secret.
func element(tag byte, parts ...[]byte) []byte {
	size := 0
	for _, part := range parts {
		size += len(part)
	}
	header := []byte{tag, byte(size)}
	switch {
	case size > 0xff:
		header = binary.BigEndian.AppendUint16([]byte{tag, 0x82}, uint16(size))
	case size > 0x7f:
		header = []byte{tag, 0x81, byte(size)}
	}
	return slices.Concat(append([][]byte{header}, parts...)...)
}
