package main

import (
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"

	"github.com/miekg/pkcs11"
)

// A hashAlgorithm has the identifiers that RSA signatures need for a hash.
type hashAlgorithm struct {
	arc       int  // the last number of its object identifier, below NIST's hashAlgs
	mechanism uint // for PSS
	mgf       uint
}

// The mask generation functions that PKCS #11 3.0 added.
const (
	mgf1SHA3224 = 6 + iota
	mgf1SHA3256
	mgf1SHA3384
	mgf1SHA3512
)

var hashAlgorithms = map[string]hashAlgorithm{
	"sha2-224": {4, pkcs11.CKM_SHA224, pkcs11.CKG_MGF1_SHA224},
	"sha2-256": {1, pkcs11.CKM_SHA256, pkcs11.CKG_MGF1_SHA256},
	"sha2-384": {2, pkcs11.CKM_SHA384, pkcs11.CKG_MGF1_SHA384},
	"sha2-512": {3, pkcs11.CKM_SHA512, pkcs11.CKG_MGF1_SHA512},
	"sha3-224": {7, pkcs11.CKM_SHA3_224, mgf1SHA3224},
	"sha3-256": {8, pkcs11.CKM_SHA3_256, mgf1SHA3256},
	"sha3-384": {9, pkcs11.CKM_SHA3_384, mgf1SHA3384},
	"sha3-512": {10, pkcs11.CKM_SHA3_512, mgf1SHA3512},
}

// keyKinds maps each scheme to the kind of key that it needs.
var keyKinds = map[string]uint{
	"ecdsa":    pkcs11.CKK_EC,
	"pss":      pkcs11.CKK_RSA,
	"pkcs1v15": pkcs11.CKK_RSA,
	"ed25519":  ckkEdwards,
}

func (d *device) sign(s session, q request) ([]byte, error) {
	if cached, ok := d.keys.Load(q.Key); ok {
		signature, err := s.signWith(cached.(privateKey), q)
		deleted := codeOf(err) == pkcs11.CKR_OBJECT_HANDLE_INVALID || codeOf(err) == pkcs11.CKR_KEY_HANDLE_INVALID
		if !deleted {
			return signature, err
		}
	}

	key, err := d.lookUp(s, q.Key)
	if err != nil {
		return nil, err
	}
	return s.signWith(key, q)
}

func (s session) signWith(key privateKey, q request) ([]byte, error) {
	mechanism, input, err := mechanismFor(q)
	if err != nil {
		return nil, err
	}
	if key.kind != keyKinds[q.Scheme] {
		return nil, keyUnusable.errorf("the label now belongs to a key of another type")
	}

	if err := s.module.SignInit(s.handle, []*pkcs11.Mechanism{mechanism}, key.handle); err != nil {
		return nil, err
	}
	signature, err := s.module.Sign(s.handle, input)
	if err != nil || key.kind != pkcs11.CKK_EC {
		return signature, err
	}

	// A token returns the two halves of an ECDSA signature side by side, and the server expects DER.
	half := len(signature) / 2
	return asn1.Marshal([]*big.Int{new(big.Int).SetBytes(signature[:half]), new(big.Int).SetBytes(signature[half:])})
}

// mechanismFor returns the mechanism that signs the request's digest, and its input.
func mechanismFor(q request) (*pkcs11.Mechanism, []byte, error) {
	if q.Scheme == "ed25519" { // the digest is the whole message
		return pkcs11.NewMechanism(ckmEdDSA, nil), q.Digest, nil
	}

	hash, known := hashAlgorithms[q.Hash]
	if !known {
		return nil, nil, unsupported.errorf("its program doesn't know the hash %q", q.Hash)
	}

	switch q.Scheme {
	case "ecdsa":
		return pkcs11.NewMechanism(pkcs11.CKM_ECDSA, nil), q.Digest, nil
	case "pss":
		parameters := pkcs11.NewPSSParams(hash.mechanism, hash.mgf, q.Salt)
		return pkcs11.NewMechanism(pkcs11.CKM_RSA_PKCS_PSS, parameters), q.Digest, nil
	case "pkcs1v15":
		input, err := hash.digestInfo(q.Digest)
		return pkcs11.NewMechanism(pkcs11.CKM_RSA_PKCS, nil), input, err
	}
	return nil, nil, unsupported.errorf("its program doesn't know the scheme %q", q.Scheme)
}

// digestInfo adds the hash's identifier to a digest (RFC 8017, section 9.2), because CKM_RSA_PKCS only pads.
func (h hashAlgorithm) digestInfo(digest []byte) ([]byte, error) {
	var info struct {
		Algorithm pkix.AlgorithmIdentifier
		Digest    []byte
	}
	info.Algorithm.Algorithm = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, h.arc}
	info.Algorithm.Parameters = asn1.NullRawValue
	info.Digest = digest
	return asn1.Marshal(info)
}
