package jwt

import (
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/state/stored"
)

// checkOtherImports refuses a token without a kid if another import of its key was taken
// out of use. Such a token belongs to every version that has the key, and a shared secret
// may be imported under several kids. t has a good signature. Error: the node's own.
func (w *verifier) checkOtherImports(t *checkedToken) (jose.Reason, error) {
	if w.c.View.NeedsKID(&w.issuer.issued, t.version) {
		return jose.ReasonUnknownKey, nil
	}
	alg := jose.Alg(w.issuer.Alg)
	if !alg.Symmetric() { // an issuer takes no key pair twice
		return jose.ReasonNone, nil
	}
	for _, v := range w.issuer.imported {
		if v == t.version || v.Compromised == 0 && v.State != stored.Suspended {
			continue
		}
		same := v.SameKey(t.version)
		if !same && v.State != stored.Destroyed { // imports below feature level 3 have no fingerprint
			var err error
			if same, err = w.use.VerifyJOSE(v, alg, t.token.SigningInput, t.token.Signature); err != nil {
				return jose.ReasonNone, err
			}
		}
		switch {
		case same && v.Compromised != 0:
			return jose.ReasonKeyCompromised, nil
		case same:
			return jose.ReasonUnknownKey, nil
		}
	}
	return jose.ReasonNone, nil
}
