package transit

import (
	"cmp"
	"crypto/x509/pkix"
	"encoding/asn1"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// csrOptions returns the options to try for a certificate request. The first are those that Vault chooses. The others
// are for a device that restricts the key, and they give PSS a salt as long as the hash.
func csrOptions(v *keystate.KeyVersion) []keyring.Options {
	usual := keyring.Options{PKCS1v15: v.Type.RSA()}
	if algs := keyring.Algs(v.Type); len(algs) != 0 {
		usual.Hash = keyring.JOSEOptions(algs[0]).Hash
	}
	if v.Device == nil {
		return []keyring.Options{usual}
	}

	others := slices.DeleteFunc(keyring.DeviceOptions(v.Type), func(o keyring.Options) bool { return o == usual })
	return append([]keyring.Options{usual}, others...)
}

// hashArcs has the last number of each object identifier that depends on the hash.
var hashArcs = map[keyring.Hash]struct{ hash, ecdsa, pkcs1v15 int }{
	keyring.SHA256: {1, 2, 11},
	keyring.SHA384: {2, 3, 12},
	keyring.SHA512: {3, 4, 13},
}

// csrAlgorithm identifies the signature that v makes with one of its csrOptions.
func csrAlgorithm(v *keystate.KeyVersion, o keyring.Options) (pkix.AlgorithmIdentifier, error) {
	hash := cmp.Or(o.Hash, keyring.SHA256)

	switch {
	case v.Type.ECDSA(): // RFC 5758, section 3.2
		id := asn1.ObjectIdentifier{1, 2, 840, 10045, 4, 3, hashArcs[hash].ecdsa}
		return pkix.AlgorithmIdentifier{Algorithm: id}, nil
	case v.Type.RSA() && o.PKCS1v15: // RFC 4055, section 5
		return pkix.AlgorithmIdentifier{Algorithm: pkcs1(hashArcs[hash].pkcs1v15), Parameters: asn1.NullRawValue}, nil
	case v.Type.RSA():
		return pssAlgorithm(hash)
	case v.Type != keystate.Ed25519 && !v.Type.MLDSA():
		return pkix.AlgorithmIdentifier{}, errs.Errorf(errs.KeyTypeUnsupported,
			"key type %s does not support certificate requests", v.Type)
	}

	// Ed25519 and ML-DSA have one identifier for keys and signatures (RFC 8410, RFC 9881).
	var spki struct {
		Algorithm pkix.AlgorithmIdentifier
		Key       asn1.BitString
	}
	_, err := asn1.Unmarshal(v.Public, &spki)
	return spki.Algorithm, err
}

// pssAlgorithm identifies RSASSA-PSS with a salt as long as the hash (RFC 4055, section 3.1).
func pssAlgorithm(hash keyring.Hash) (pkix.AlgorithmIdentifier, error) {
	const mgf1, pss = 8, 10

	var parameters struct {
		Hash pkix.AlgorithmIdentifier `asn1:"explicit,tag:0"`
		Mask struct {
			Algorithm asn1.ObjectIdentifier
			Hash      pkix.AlgorithmIdentifier
		} `asn1:"explicit,tag:1"`
		Salt int `asn1:"explicit,tag:2"`
	}
	parameters.Hash.Algorithm = asn1.ObjectIdentifier{2, 16, 840, 1, 101, 3, 4, 2, hashArcs[hash].hash}
	parameters.Hash.Parameters = asn1.NullRawValue
	parameters.Mask.Algorithm = pkcs1(mgf1)
	parameters.Mask.Hash = parameters.Hash
	parameters.Salt = len(hash.Sum(nil))

	der, err := asn1.Marshal(parameters)
	return pkix.AlgorithmIdentifier{Algorithm: pkcs1(pss), Parameters: asn1.RawValue{FullBytes: der}}, err
}

// pkcs1 returns an object identifier of PKCS #1 (RFC 8017, appendix A).
func pkcs1(arc int) asn1.ObjectIdentifier { return asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 1, arc} }
