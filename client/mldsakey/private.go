package mldsakey

import (
	"bytes"
	"encoding/asn1"
	"errors"

	"github.com/signet-kms/signet/client/redact"
)

// SeedSize is the size in bytes of the seed from which a private key is expanded.
const SeedSize = 32

// Errors of [ParsePrivateKey].
var (
	// ErrNoSeed means that the key is in the expandedKey form. The seed cannot be computed from it.
	ErrNoSeed = errors.New("the ML-DSA key is in expanded form without its seed, and only a seed can be stored: export it again in the seed or both form of RFC 9881, or generate a new key")
	// ErrMalformed means that the key names an ML-DSA parameter set but has none of the three forms.
	ErrMalformed = errors.New("the ML-DSA key is damaged, or in a form older than RFC 9881: convert it with 'openssl pkey' of OpenSSL 3.5 or newer")
)

// PrivateKey holds the parts of a PKCS #8 private key. Nothing here checks that they belong
// together. It is redacted when printed.
type PrivateKey struct {
	redact.Secret
	Parameters Parameters
	Seed       []byte
	Expanded   []byte // encoding of FIPS 204, algorithm 24; nil if absent
	Public     []byte // encoding of FIPS 204, algorithm 22; nil if absent
}

// MarshalPrivateKey encodes a seed as PKCS #8 in the seed form. The public key is optional. If
// it is given, it is included (RFC 5958, section 2), and an import fails unless it matches the seed.
func MarshalPrivateKey(p Parameters, seed, public []byte) ([]byte, error) {
	if p.PublicKeySize() == 0 {
		return nil, ErrOtherAlgorithm
	}
	if len(seed) != SeedSize {
		return nil, errors.New("an ML-DSA seed must have 32 bytes")
	}
	version, optional := []byte{0}, []byte(nil)
	if public != nil {
		if _, err := NewPublicKey(p, public); err != nil {
			return nil, err
		}
		version, optional = []byte{1}, element(tagPublicKey, []byte{0}, public)
	}
	private := element(tagOctetString, []byte{tagSeed, SeedSize}, seed)
	defer clear(private)
	return element(tagSequence, element(tagInteger, version), p.algorithm(), private, optional), nil
}

// ParsePrivateKey parses PKCS #8 DER in the seed or both form (RFC 9881, section 6). The result
// aliases der. Errors: ErrOtherAlgorithm, ErrNoSeed, ErrMalformed.
func ParsePrivateKey(der []byte) (*PrivateKey, error) {
	in := reader(der)
	info := in.next(tagSequence)
	version := info.next(tagInteger)
	k := &PrivateKey{Parameters: parametersAt(info)}
	if version == nil || k.Parameters == "" {
		return nil, ErrOtherAlgorithm
	}
	info.next(tagSequence)
	choice := info.next(tagOctetString)
	info.next(tagAttributes)
	if bits := info.next(tagPublicKey); bits != nil {
		public, whole := bytes.CutPrefix(bits, []byte{0})
		if k.Public = public; !whole {
			return nil, ErrMalformed
		}
	}
	if len(in) != 0 || len(info) != 0 || len(version) != 1 || version[0] > 1 {
		return nil, ErrMalformed
	}
	if err := k.readChoice(choice); err != nil {
		return nil, err
	}
	return k, nil
}

// readChoice reads ML-DSA-PrivateKey, which is a seed, an expanded key, or a sequence of both.
func (k *PrivateKey) readChoice(choice reader) error {
	if both := choice.next(tagSequence); both != nil {
		k.Seed = both.next(tagOctetString)
		if k.Expanded = both.next(tagOctetString); k.Expanded == nil || len(both) != 0 {
			return ErrMalformed
		}
	} else if k.Seed = choice.next(tagSeed); k.Seed == nil && choice.next(tagOctetString) != nil && len(choice) == 0 {
		return ErrNoSeed
	}
	if len(k.Seed) != SeedSize || len(choice) != 0 {
		return ErrMalformed
	}
	return nil
}

// reader is the unread rest of a series of DER elements.
type reader []byte

// next consumes one element and returns its content. If the next element is malformed or has
// another tag, it consumes nothing and returns nil.
func (r *reader) next(tag byte) reader {
	var e asn1.RawValue
	rest, err := asn1.Unmarshal(*r, &e)
	if err != nil || e.FullBytes[0] != tag {
		return nil
	}
	*r = rest
	return e.Bytes
}
