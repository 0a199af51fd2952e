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

// requireActive has Node.Confirm check the token and its key version again, just before the response is sent. All
// tokens of a request share one stillActive check.
func (w *verifier) requireActive(t *checkedToken) {
	if t.version != nil {
		w.c.AcceptsWith(t.version)
	}
	if w.active == nil {
		w.c.Require(w.stillActive)
	}
	w.active = append(w.active, activeToken{typ: cmp.Or(t.token.Header.Typ, "JWT"), claims: t.claims})
}

// forgetActive undoes requireActive. Call it if the caller mustn't learn that a token is active, because an error
// from the final check would reveal that.
func (w *verifier) forgetActive() {
	w.active = nil
	w.c.Accepted = nil
}

// stillActive checks the tokens in w.active again at the end of the request (invariant 7). It fails if any of them
// has been revoked or no longer fits the required profile. See noLongerActive for the errors.
func (w *verifier) stillActive(now *node.Call) error {
	i := w.issuer // a foreign issuer is still the same, because foreignUnchanged has passed
	if i.foreign == nil {
		var err error
		i, err = FindIssuer(now.View, i.Name)
		if err != nil {
			return nil // the issuer was deleted, so the key check registered by AcceptsWith fails the request
		}
	}

	if err := w.stillFitProfile(i); err != nil {
		return err
	}
	for _, t := range w.active {
		if w.becameInactive(i.revocationFactsOf(now.View, t.claims)) {
			return w.noLongerActive()
		}
	}
	return nil
}

// stillFitProfile checks the active tokens against the required profile as it is in i, if that has changed.
func (w *verifier) stillFitProfile(i *IssuerView) error {
	if w.rules == nil {
		return nil
	}
	if !i.HasProfile(w.profile) {
		return w.noLongerActive()
	}

	rules, err := i.Rules(w.profile)
	if err != nil || rules == w.rules {
		return err
	}
	for _, t := range w.active {
		if !jose.TypeEqual(rules.Typ(), t.typ) || !rules.Fits(t.claims) {
			return w.noLongerActive()
		}
	}
	return nil
}

// becameInactive decides whether a token that this request has verified was since revoked, or used up by another
// request (invariant 7: access is checked again at the end of a request).
func (w *verifier) becameInactive(latest revocationFacts) bool {
	usedByAnother := latest.used && !w.singleUse
	return latest.revoked() || usedByAnother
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

// foreignUnchanged withholds the response if the foreign issuer was written or deleted during the request,
// because access is checked again at the end of a request (invariant 7).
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
