package jwt

import (
	"cmp"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/jose"
)

// activeToken is a token that the answer calls active.
type activeToken struct {
	typ    string
	claims *jose.Claims
}

// requiresActive withholds the answer if the token stops being active before it leaves. The tokens
// of a batch share one condition.
func (w *verifier) requiresActive(t *checkedToken) {
	if w.active == nil {
		w.c.Require(w.stillActive)
	}
	w.active = append(w.active, activeToken{cmp.Or(t.token.Header.Typ, "JWT"), t.claims})
}

// stillActive checks the active tokens against the revocations and the demanded profile of a
// newer state. Errors: those of noLongerActive.
func (w *verifier) stillActive(now *node.Call) error {
	i, err := findIssuer(now.View, w.issuer.Name)
	if err != nil {
		return nil // its key is deleted too, which stillUsable reports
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

// revokedSince reports whether a token is revoked now, or used by another request.
func (w *verifier) revokedSince(now *node.Call, i *issuerView, claims *jose.Claims) bool {
	reason := w.s.revoked(now, i, claims)
	if reason == jose.ReasonReplayed && w.once { // this request's own use
		return issuedBefore(claims, i.cutOff(now.View, claims.Subject, claims.ClientID))
	}
	return reason != jose.ReasonNone
}

// noLongerActive is errs.Busy, on which clients ask again and get the new verdict. That code says
// that nothing happened, so after a single use it is errs.OutcomeUnknown.
func (w *verifier) noLongerActive() error {
	if w.once {
		return errs.Errorf(errs.OutcomeUnknown, "the token was used, and stopped being active while the request was under way; do not accept it")
	}
	return errs.Errorf(errs.Busy, "a token stopped being active while the request was under way; nothing was answered, ask again")
}
