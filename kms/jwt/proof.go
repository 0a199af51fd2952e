//go:build linux || darwin

package jwt

import (
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/signet-kms/signet/client/dpop"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// Proof is the DPoP proof of one HTTP request (RFC 9449). Use one value for all attempts at that request, so
// that a second attempt is not taken for a replay.
type Proof struct {
	dpop.Request
	// Nonce is set by a check if the response must give the client a nonce, in the header DPoP-Nonce.
	Nonce string

	parsed *dpop.Proof
	used   bool
}

// Check verifies the proof and returns the thumbprint of its key. The proof counts only after
// [Service.UseProof]. Errors: errs.InvalidDPoPProof, errs.UseDPoPNonce, errs.Busy, errs.ClientLeft.
func (p *Proof) Check(c *node.Call) (thumbprint string, err error) {
	if p.parsed == nil {
		release, err := c.CPU().Acquire() // the client chooses the key, and therefore the cost
		if err != nil {
			return "", err
		}
		defer release()

		if p.parsed, err = dpop.Parse(p.Request); err != nil {
			return "", errs.Rephrase(errs.InvalidDPoPProof, err.Error())
		}
	}
	key, err := hkdf.Key(sha256.New, c.View.Cluster.TokenKey.Reveal(), nil, "signet dpop nonce v1", sha256.Size)
	if err != nil {
		return "", err
	}
	now := c.OutsideNow()
	stale := p.parsed.CheckTime(key, now) != nil
	if stale || p.parsed.Nonce != "" { // a client that uses nonces gets the next one in time
		p.Nonce = dpop.Nonce(key, now)
	}
	if stale {
		return "", errs.UseDPoPNonce
	}
	return p.parsed.Thumbprint, nil
}

// UseProof makes this node refuse a checked proof from now on. Call it only for a request with valid
// credentials. Errors: errs.InvalidDPoPProof, errs.Busy.
func (s *Service) UseProof(c *node.Call, p *Proof) error {
	if p.used {
		return nil
	}
	switch err := s.proofs.Use(p.parsed, time.Now()); {
	case errors.Is(err, dpop.ErrFull):
		return errs.Errorf(errs.Busy, "%v; try again", err)
	case err != nil:
		return errs.Rephrase(errs.InvalidDPoPProof, err.Error())
	}
	p.used = true
	c.KeepWaiting() // Check has waited with a time limit, which bounds the queue
	return nil
}

// checkHolder decides whether a token was presented as its binding requires. thumbprint names the key that the token
// is bound to, or is "". p is nil if the token came with the Bearer scheme. The caller must then call
// [Service.UseProof] to prevent a replay. Errors: those of [Proof.Check].
func checkHolder(c *node.Call, thumbprint string, p *Proof) error {
	switch {
	case thumbprint == "" && p == nil:
		return nil
	case thumbprint == "":
		return errs.Rephrase(errs.InvalidDPoPProof,
			"the token isn't bound to a DPoP key; send it with the Bearer scheme")
	case p == nil:
		return errs.Rephrase(errs.InvalidDPoPProof,
			"the token is bound to a key; send it with the DPoP scheme and a proof")
	}
	shown, err := p.Check(c)
	if err == nil && shown != thumbprint {
		return errs.Rephrase(errs.InvalidDPoPProof,
			"the DPoP proof isn't signed by the key that the token is bound to")
	}
	return err
}

// boundKey returns the thumbprint of the key that a token of an own issuer is bound to, or "".
func boundKey(claims *jose.Claims) string {
	if claims.Kind() != jose.Bound {
		return ""
	}
	return claims.KeyThumbprint()
}

// checkProof gives bad_proof unless the token's holder presented it (RFC 9449, section 7), and keeps the cause in
// t.proofError. It runs late, so that only valid tokens can fill the replay cache, but before the scope check, so that
// only the holder learns which scope is missing. Error: errs.Busy.
func (w *verifier) checkProof(t *checkedToken) (jose.Reason, error) {
	if w.allowBound {
		return jose.ReasonNone, nil
	}

	err := checkHolder(w.c, t.boundKey(), w.proof)
	if err == nil && w.proof != nil {
		err = w.s.UseProof(w.c, w.proof)
	}

	switch {
	case errors.Is(err, errs.InvalidDPoPProof), errors.Is(err, errs.UseDPoPNonce):
		t.proofError = err
		return jose.ReasonBadProof, nil
	case err != nil:
		return "", err
	case w.proof != nil:
		return w.recheckValidity(t), nil
	}
	return jose.ReasonNone, nil
}

// recheckValidity rejects a token that expired while its proof was waiting for CPU time.
func (w *verifier) recheckValidity(t *checkedToken) jose.Reason {
	w.required.Now = w.issuer.nowFor(w.c, t.claims)
	return t.claims.CheckValidity(&w.required)
}

// tokenType returns the token_type of a token with a valid signature (RFC 9449, section 6.2).
func tokenType(claims *jose.Claims) string {
	if boundKey(claims) != "" {
		return wire.TokenTypeDPoP
	}
	return wire.TokenTypeBearer
}

const boundHint = "the token is bound to a key (DPoP): let jwt/authorize check the request's proof, " +
	"or check it yourself and send allow_bound"
