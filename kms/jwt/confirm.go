package jwt

import (
	"cmp"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jose"
)

// activeToken is a token that the response reports as active.
type activeToken struct {
	typ    string
	claims *jose.Claims
}

// requireActive withholds the response if the token becomes inactive before it is sent. All tokens
// of a batch share one precondition.
func (w *verifier) requireActive(t *checkedToken) {
	if w.active == nil {
		w.c.Require(w.stillActive)
	}
	w.active = append(w.active, activeToken{cmp.Or(t.token.Header.Typ, "JWT"), t.claims})
}

// stillActive rechecks the active tokens against the revocations and the required profile in a
// newer state. See noLongerActive for the errors.
func (w *verifier) stillActive(now *node.Call) error {
	i, err := findIssuer(now.View, w.issuer.Name)
	if err != nil {
		return nil // the issuer's key is deleted too, which the node's key check reports
	}
	rules := w.rules
	if rules != nil {
		p := i.profiles[w.profile]
		if p == nil {
			return w.noLongerActive()
		}
		if rules, err = p.rules(); err != nil {
			return err
		}
	}
	for _, t := range w.active {
		fits := rules == w.rules || jose.TypeEqual(rules.Typ(), t.typ) && rules.Fits(t.claims)
		if !fits || w.revokedSince(now, i, t.claims) {
			return w.noLongerActive()
		}
	}
	return nil
}

// revokedSince reports whether a token has since been revoked, or used up by another request.
func (w *verifier) revokedSince(now *node.Call, i *issuerView, claims *jose.Claims) bool {
	reason := w.s.revoked(now, i, claims)
	if reason == jose.ReasonReplayed && w.singleUse { // this request consumed the use itself
		return issuedBefore(claims, i.revokedBefore(now.View, claims.Subject, claims.ClientID))
	}
	return reason != jose.ReasonNone
}

// noLongerActive returns errs.Busy, so that the client retries and gets the new verdict. Busy
// promises that nothing changed, so once a single use is consumed it returns errs.OutcomeUnknown
// instead.
func (w *verifier) noLongerActive() error {
	if w.singleUse {
		return errs.Errorf(errs.OutcomeUnknown, "the token was used up, but became inactive during the request; do not accept it")
	}
	return errs.Errorf(errs.Busy, "a token became inactive during the request, so the response was withheld; try again")
}
