package keyring

import (
	"crypto"
	"crypto/hmac"
	"slices"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// CheckAlg checks that alg is valid for key type t. Each ECDSA curve allows one algorithm (RFC
// 7518, section 3.4). RSA keys allow any RS or PS algorithm, and HMAC keys any HS algorithm.
// Ed25519 keys allow "EdDSA" and "Ed25519". Each ML-DSA parameter set is an algorithm (RFC 9964).
// Errors: ErrKeyType, ErrAlg.
func CheckAlg(t keystate.KeyType, alg jose.Alg) error {
	if !t.Known() {
		return unknownType(t)
	}
	if !slices.Contains(algorithmOf(t).jws, alg) {
		return ErrAlg
	}
	return nil
}

// Algs returns the JOSE algorithms with which keys of type t can sign. The first has the type's usual hash.
func Algs(t keystate.KeyType) []jose.Alg { return slices.Clone(algorithmOf(t).jws) }

// TypeFor returns the first key type that can sign with alg, which for RSA is the smallest. Error: ErrAlg.
func TypeFor(alg jose.Alg) (keystate.KeyType, error) {
	for _, t := range keystate.KeyTypes() {
		if CheckAlg(t, alg) == nil {
			return t, nil
		}
	}
	return "", ErrAlg
}

// SignatureSize returns the length in bytes of the signatures that SignJOSE makes. It is 0 if t can't sign JWTs.
func SignatureSize(t keystate.KeyType, alg jose.Alg) int {
	if t == keystate.HMAC {
		return alg.MinKeySize() // both are as long as the hash
	}
	return algorithmOf(t).signatureBytes
}

// SignJOSE signs a JWS signing input with the given key version. Pass the algorithm that the key's
// owner chose for that version, never one taken from a token.
//
// ECDSA yields fixed-width R || S (RFC 7518, section 3.4). The PSS salt is as long as the hash
// (section 3.5). HS algorithms need a key of type hmac that is at least as long as the hash
// (section 3.2).
// Errors: ErrClosed, pass.ErrWrongUse, ErrSealed, ErrKeyType, ErrAlg, ErrShortKey, ErrDamaged.
func (u *Use) SignJOSE(v *keystate.KeyVersion, alg jose.Alg, input []byte) ([]byte, error) {
	if v.Device != nil {
		if err := CheckAlg(v.Type, alg); err != nil {
			return nil, err
		}
		return u.signInDevice(v, JOSEOptions(alg), input)
	}

	release, err := u.acquireCPU(v)
	if err != nil {
		return nil, err
	}
	defer release()

	s, err := u.admit(pass.Sign, v)
	if err != nil {
		return nil, err
	}
	if err := CheckAlg(v.Type, alg); err != nil {
		return nil, err
	}
	x, err := u.secret(s, v)
	if err != nil {
		return nil, err
	}
	o := JOSEOptions(alg)
	if alg.Symmetric() {
		return x.joseMAC(alg, o, input)
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return nil, err
	}
	return u.sign(x, o, digest)
}

// VerifyJOSE reports whether sig is a valid signature of the input for the given key version and
// algorithm. It accepts only the encoding that SignJOSE produces. Verification never decrypts an
// asymmetric private key, and compares HMACs in constant time. Errors are the same as for SignJOSE.
func (u *Use) VerifyJOSE(v *keystate.KeyVersion, alg jose.Alg, input, sig []byte) (bool, error) {
	release, err := u.acquireCPU(v)
	if err != nil {
		return false, err
	}
	defer release()

	s, err := u.admit(pass.Verify, v)
	if err != nil {
		return false, err
	}
	if err := CheckAlg(v.Type, alg); err != nil {
		return false, err
	}
	o := JOSEOptions(alg)
	if alg.Symmetric() {
		x, err := u.secret(s, v)
		if err != nil {
			return false, err
		}
		want, err := x.joseMAC(alg, o, input)
		return err == nil && hmac.Equal(want, sig), err
	}
	e, err := s.lookup(v)
	if err != nil {
		return false, err
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return false, err
	}
	return e.public.verify(o, digest, sig), nil
}

// joseMAC returns the untruncated HMAC of input. Errors: ErrShortKey, ErrDamaged.
func (x *secret) joseMAC(alg jose.Alg, o Options, input []byte) ([]byte, error) {
	switch {
	case x.mac == nil:
		return nil, ErrDamaged
	case len(x.mac.bytes) < alg.MinKeySize():
		return nil, ErrShortKey
	}
	return x.mac.sum(o.Hash, input), nil
}

// JOSEOptions returns the signing options for a known algorithm.
func JOSEOptions(alg jose.Alg) Options {
	o := Options{JWS: true, Salt: SaltHash, PKCS1v15: alg.Kty() == jose.KtyRSA && !alg.PSS()}
	switch alg.Hash() {
	case crypto.SHA384:
		o.Hash = SHA384
	case crypto.SHA512:
		o.Hash = SHA512
	}
	return o
}
