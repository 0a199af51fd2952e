package keyring

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/rsa"

	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Sign signs input with key version v and returns the raw signature. ECDSA signatures are ASN.1
// DER, or R || S if o.JWS is set. Ed25519 signatures are 64 bytes (RFC 8032), and RSA signatures
// are as long as the modulus. ML-DSA signatures are hedged, and cover the input itself (FIPS 204).
// Errors: ErrClosed, pass.ErrWrongUse, ErrSealed, ErrDigestLength, ErrDamaged, or an error from
// Options.CheckSign. For a version in a device, see signInDevice.
func (u *Use) Sign(v *keystate.KeyVersion, o Options, input []byte) ([]byte, error) {
	if v.Device != nil {
		return u.signInDevice(v, o, input)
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
	if err := o.CheckSign(v.Type); err != nil {
		return nil, err
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return nil, err
	}
	x, err := u.secret(s, v)
	if err != nil {
		return nil, err
	}
	return u.sign(x, o, digest)
}

// sign signs digest with x. A P-256 key uses libcrypto only while the request holds a CPU slot, as a batch does,
// because nothing else limits the number of threads in C.
func (u *Use) sign(x *secret, o Options, digest []byte) ([]byte, error) {
	native := x.nativeEC != nil && u.request != nil && u.request.HoldsCPU()
	if !native {
		return x.sign(o, digest)
	}

	der, err := x.nativeEC.SignASN1(digest)
	if err != nil || !o.JWS {
		return der, err
	}
	return rawFromDER(der, scalarSize(x.ec.Curve))
}

// sign signs digest. Errors from the signature libraries never contain key material.
func (x *secret) sign(o Options, digest []byte) ([]byte, error) {
	switch {
	case x.ec != nil:
		// The nonce is hedged: it is derived from the key, the digest and fresh randomness. Neither
		// a weak RNG nor a fault while signing the same input twice reveals the key.
		der, err := ecdsa.SignASN1(rand.Reader, x.ec, digest)
		if err != nil || !o.JWS {
			return der, err
		}
		return rawFromDER(der, scalarSize(x.ec.Curve))
	case x.ed != nil:
		return ed25519.PrivateKey(x.ed[:]).Sign(nil, digest, o.ed25519())
	case x.mldsa != nil:
		return x.mldsa.sign(digest)
	case x.rsa != nil && o.PKCS1v15:
		// For both PKCS #1 v1.5 and PSS, crypto/rsa and libcrypto check the CRT result against the
		// public key. A hardware fault therefore yields no signature that could reveal a prime.
		return x.rsaKey().Sign(rand.Reader, digest, o.Hash.std())
	case x.rsa != nil:
		return x.rsaKey().Sign(rand.Reader, digest, o.pss())
	}
	return nil, ErrDamaged
}

func (o Options) pss() *rsa.PSSOptions {
	return &rsa.PSSOptions{SaltLength: int(o.Salt), Hash: o.Hash.std()}
}

// ed25519 chooses Ed25519ph for a prehashed input, Ed25519 otherwise.
func (o Options) ed25519() *ed25519.Options {
	if o.Prehashed {
		return &ed25519.Options{Hash: crypto.SHA512}
	}
	return &ed25519.Options{}
}
