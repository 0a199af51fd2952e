package jose

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/rsa"
	_ "crypto/sha256" // for Alg.Hash
	_ "crypto/sha512"
	"math/big"
)

// Verifies reports whether k permits the token's alg and made its signature. It knows ECDSA, RSA and
// Ed25519.
func (k *JWK) Verifies(t *Token) bool {
	if k.CheckVerify(t.Header.Alg) != nil || k.KTY == KtyAKP {
		return false
	}
	if public, ok := k.key.(ed25519.PublicKey); ok {
		return ed25519.Verify(public, t.SigningInput, t.Signature)
	}
	alg, sig := t.Header.Alg, t.Signature
	h := alg.Hash().New()
	h.Write(t.SigningInput)
	switch public := k.key.(type) {
	case *ecdsa.PublicKey: // RFC 7518, section 3.4
		size := (public.Params().BitSize + 7) / 8
		return len(sig) == 2*size && ecdsa.Verify(public, h.Sum(nil), new(big.Int).SetBytes(sig[:size]), new(big.Int).SetBytes(sig[size:]))
	case *rsa.PublicKey:
		if alg.PSS() {
			return rsa.VerifyPSS(public, alg.Hash(), h.Sum(nil), sig, &rsa.PSSOptions{SaltLength: rsa.PSSSaltLengthEqualsHash}) == nil
		}
		return rsa.VerifyPKCS1v15(public, alg.Hash(), h.Sum(nil), sig) == nil
	}
	return false
}
