package keyring

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"

	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// Verify reports whether key version v signed the input. The signature must use exactly the
// encoding that the options select. A malformed signature yields false, not an error. The private
// key is not decrypted.
// Errors: ErrClosed, pass.ErrWrongUse, ErrSealed, ErrDigestLength, ErrDamaged, or an error from
// Options.Check.
func (u *Use) Verify(v *keystate.KeyVersion, o Options, input, sig []byte) (bool, error) {
	release, err := u.acquireCPU(v)
	if err != nil {
		return false, err
	}
	defer release()

	s, err := u.admit(pass.Verify, v)
	if err != nil {
		return false, err
	}
	if v.Type.Known() && !v.Type.Signs() {
		return false, unsupported(v.Type, "verification")
	}
	if err := o.Check(v.Type); err != nil {
		return false, err
	}
	digest, err := o.digest(v.Type, input)
	if err != nil {
		return false, err
	}
	e, err := s.lookup(v)
	if err != nil {
		return false, err
	}
	return e.public.verify(o, digest, sig), nil
}

// verify reports whether sig is a valid signature of digest. The key and options are already
// validated, so any error means that the signature is invalid.
func (k *publicKey) verify(o Options, digest, sig []byte) bool {
	switch {
	case k.ec != nil:
		// VerifyASN1 requires strict DER without trailing data, and r and s in [1, n-1]. As is
		// standard for ECDSA, it accepts both (r, s) and (r, n-s).
		if o.JWS {
			sig = derFromRaw(sig, scalarSize(k.ec.Curve))
		}
		return ecdsa.VerifyASN1(k.ec, digest, sig)
	case k.ed != nil:
		// Ed25519 signatures are not malleable: crypto/ed25519 accepts only the canonical encoding
		// of their two halves, R and S.
		return ed25519.VerifyWithOptions(k.ed, digest, sig, o.ed25519()) == nil
	case k.mldsa != nil:
		return k.mldsa(digest, sig)
	case k.rsa != nil && o.PKCS1v15:
		return rsa.VerifyPKCS1v15(k.rsa, o.Hash.std(), digest, sig) == nil
	case k.rsa != nil && o.Salt == SaltEmpty:
		return rsa.VerifyPSS(k.rsa, o.Hash.std(), digest, sig, nil) == nil && hasEmptySalt(k.rsa, o.Hash, digest, sig)
	case k.rsa != nil:
		return rsa.VerifyPSS(k.rsa, o.Hash.std(), digest, sig, o.pss()) == nil
	}
	return false
}
