package jwt

import (
	"cmp"

	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
)

// activeToken holds the type and claims of a token that passed verification. They are kept so that
// stillActive can check the token again before the client is told that it is active.
type activeToken struct {
	typ    string
	claims *jose.Claims
}

// requireActive arranges for the token to be checked again just before the response is sent. If the
// token has become inactive, the response is withheld. All tokens of a request share one
// stillActive check.
func (w *verifier) requireActive(t *checkedToken) {
	if w.active == nil {
		w.c.Require(w.stillActive)
	}
	w.active = append(w.active, activeToken{cmp.Or(t.token.Header.Typ, "JWT"), t.claims})
}

// stillActive checks the tokens in w.active again, just before the response is sent. It fails if
// any has been revoked or no longer fits the required profile. See noLongerActive for the errors.
func (w *verifier) stillActive(now *node.Call) error {
	i, err := FindIssuer(now.View, w.issuer.Name)
	if w.issuer.foreign != nil {
		i, err = w.issuer, nil // foreignUnchanged has passed
	}
	if err != nil {
		return nil // the issuer was deleted, so the key check registered by AcceptsWith fails the request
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

// revokedSince reports whether a token was revoked, or used up by another request, after this
// request verified it.
func (w *verifier) revokedSince(now *node.Call, i *IssuerView, claims *jose.Claims) bool {
	reason := i.revoked(now, claims)
	if reason == jose.ReasonReplayed && w.singleUse { // not a replay: this request used the token up itself, so check only the revoked-before time
		return issuedBefore(claims, i.RevokedBefore(now.View, claims.Subject, claims.ClientID))
	}
	return reason != jose.ReasonNone
}

// noLongerActive returns the error for a token that became inactive during the request. Normally
// this is errs.Busy, which tells the client that nothing changed and it can retry. If the request
// has already used up a single-use token, the error is errs.OutcomeUnknown.
func (w *verifier) noLongerActive() error {
	if w.singleUse {
		return errs.Errorf(errs.OutcomeUnknown,
			"the single-use token was consumed, but it became invalid during the request; do not accept it")
	}
	return errs.Errorf(errs.Busy, "a token became inactive during the request, so the response was withheld; try again")
}

// foreignUnchanged withholds the response if the foreign issuer was written or deleted during the request.
func (w *verifier) foreignUnchanged(now *node.Call) error {
	switch f := w.issuer.foreign; {
	case now.View.Foreign(f.Name) == f.Foreign:
		return nil
	case w.singleUse && w.active != nil:
		return errs.Errorf(errs.OutcomeUnknown, "the single-use token was consumed, "+
			"but the foreign issuer %s changed during the request; do not accept it", f.Name)
	}
	return errs.ChangedMeanwhile("foreign issuer", w.issuer.Name)
}
