package jwt

import (
	"errors"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
)

// checkProof gives bad_proof unless the token was presented as its binding requires, and keeps the cause in
// t.proofError. It runs after all checks but that of the scope: only a valid token may use the memory of
// proofs, and only its holder may learn which scope it lacks. Error: errs.Busy.
func (w *verifier) checkProof(t *checkedToken) (jose.Reason, error) {
	if w.allowBound {
		return jose.ReasonNone, nil
	}
	err := w.s.checkHolder(w.c, t.boundKey(), w.proof)
	if errors.Is(err, errs.InvalidDPoPProof) || errors.Is(err, errs.UseDPoPNonce) {
		t.proofError = err
		return jose.ReasonBadProof, nil
	}
	if err == nil && w.proof != nil {
		return w.recheckValidity(t), nil
	}
	return jose.ReasonNone, err
}

// recheckValidity rejects a token that expired while its proof was waiting for CPU time.
func (w *verifier) recheckValidity(t *checkedToken) jose.Reason {
	w.required.Now = nowSeconds(w.c)
	return t.claims.CheckValidity(&w.required)
}

// tokenType returns the token_type of a token with a valid signature (RFC 9449, section 6.2).
func tokenType(claims *jose.Claims) string {
	if boundKey(claims) != "" {
		return wire.TokenTypeDPoP
	}
	return wire.TokenTypeBearer
}

// explainProof returns the check of a bound token's holder, and none for another token.
func (w *verifier) explainProof(t *checkedToken) []wire.JWTCheck {
	switch {
	case t.boundKey() == "":
		return nil
	case w.allowBound:
		return []wire.JWTCheck{notChecked(wire.JWTCheckProof, "the token is bound to the key in its claim cnf: accept it only with a DPoP proof of that key")}
	}
	return []wire.JWTCheck{failed(wire.JWTCheckProof, jose.ReasonBadProof, boundHint)}
}

const boundHint = "the token is bound to a key (DPoP): let jwt/authorize check the request's proof, or check it yourself and send allow_bound"
