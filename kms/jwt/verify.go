package jwt

import (
	"fmt"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Demand is what is asked of tokens. The zero value asks for one of any type.
type Demand struct {
	Audience  string        // must be in aud
	Typ       string        // must be the typ
	Profile   string        // which it must fit: its typ, audiences, subject, scopes and forced claims
	Scope     string        // scopes that it must all have
	MaxAge    time.Duration // since iat at most; 0 asks nothing
	SingleUse bool          // spends it: the first to ask is told that it is active, and nobody after; not in a batch
}

// Verdict is what became of a token.
type Verdict struct {
	Active bool
	Reason string // of one that is not active; a jose.Reason
	Claims []byte // as they stand in the token
	Header []byte // as it stands in the token
	Err    error  // wraps a sentinel; the other fields are zero
}

// Verify checks tokens of an issuer by its key alone. It needs update. A token
// that is not active is no error. A single request's error is the token's; the tokens
// of a batch have their own.
//
// Errors: errs.IssuerNotFound, errs.ProfileNotFound, errs.KeyDeleted, errs.Unsupported,
// errs.BadRequest; errs.VersionState where the version of an active token was taken out of use
// meanwhile, errs.Busy where the token stopped being active; with SingleUse those of a write
// too, and then nobody knows whether the token was used.
func (s *Service) Verify(c *node.Call, issuer string, d Demand, tokens []string, batch bool) ([]Verdict, error) {
	out := make([]Verdict, len(tokens))
	err := s.useIssuer(c, node.Operation{Name: "jwt/verify", Need: policy.Update, Action: pass.Verify}, issuer, func(a *gate.Admission, i *issuerView, u *keyring.Use) error {
		if err := checkJWTBatch(len(tokens), batch); err != nil {
			return err
		}
		if d.SingleUse && batch {
			return errs.Errorf(errs.Unsupported, "single_use is not supported in a batch: each use waits for the cluster")
		}
		w, err := s.newVerifier(c, i, u, &d)
		if err != nil {
			return err
		}
		a.Record.Alg = i.Alg
		if batch {
			return w.batch(a, tokens, out)
		}
		t, err := w.verdict(tokens[0], &out[0])
		if err != nil {
			return err
		}
		a.Record.Input, a.Record.KID, a.Record.KeyVersion, a.Record.JTI = s.node.Hash(gate.HashToken, i.UUID, []byte(tokens[0])), t.kid(), t.number(), t.jti()
		if t.reason != jose.ReasonNone {
			a.Note("reason", string(t.reason))
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// verifier checks tokens by the rules of one request.
type verifier struct {
	s      *Service
	c      *node.Call
	issuer *issuerView
	use    *keyring.Use
	typs   []string // the token has all of them; nil: any
	demand jose.Requirements
	once   bool        // an active token is used with that
	rules  *jose.Rules // of the profile that is demanded; nil of none

	profile string        // the name of that profile
	active  []activeToken // see requiresActive
}

// newVerifier checks what is asked for. u is open for pass.Verify. Errors:
// errs.ProfileNotFound, errs.Unsupported, errs.BadRequest.
func (s *Service) newVerifier(c *node.Call, i *issuerView, u *keyring.Use, d *Demand) (*verifier, error) {
	w := &verifier{s: s, c: c, issuer: i, use: u, demand: jose.Requirements{
		Issuer: i.URL, Audience: d.Audience, Scope: d.Scope, MaxAge: int64(d.MaxAge / time.Second), Leeway: i.Leeway, Now: nowSeconds(c),
	}, once: d.SingleUse, profile: d.Profile}
	switch {
	case d.MaxAge%time.Second != 0 || d.MaxAge < 0:
		return nil, errs.Errorf(errs.BadRequest, "max_age is whole seconds and not negative, not %s", d.MaxAge)
	}
	if d.Typ != "" {
		w.typs = append(w.typs, d.Typ)
	}
	if d.Profile != "" {
		p, err := i.profile(d.Profile)
		if err != nil {
			return nil, err
		}
		rules, err := p.rules()
		if err != nil {
			return nil, err
		}
		w.typs, w.rules = append(w.typs, rules.Typ()), rules
	}
	return w, nil
}

// verify checks one compact JWS: first that a version of this issuer's key signed it,
// and only then its type, its claims, and what became of them since. Error: the node's
// own, such as errs.Sealed.
func (w *verifier) verify(text string) (checkedToken, error) { return w.verifyAnd(text, nil) }

// verifyAnd is verify with something more to ask of a token whose signature is
// right, before its use is spent; nil: nothing.
func (w *verifier) verifyAnd(text string, more func(t *checkedToken) jose.Reason) (checkedToken, error) {
	t, reason, err := w.signed(text)
	if err == nil && reason == jose.ReasonNone && more != nil {
		reason = more(&t)
	}
	if err == nil && reason == jose.ReasonNone {
		reason, err = w.standing(&t)
	}
	if err == nil && reason == jose.ReasonNone {
		w.c.AcceptsWith(t.version) // no other verdict does harm when its version is over
		w.requiresActive(&t)
	}
	t.reason = reason
	return t, err
}

// signed checks the form, the key and the signature.
func (w *verifier) signed(text string) (checkedToken, jose.Reason, error) {
	// A compromised version is looked at to say so. A pending one has signed nothing,
	// and what a suspended one signed is not told apart from that.
	t, reason, err := w.issuer.signed(w.use, text, func(v *stored.KeyVersion) bool { return v.State.Accepts() || v.State == stored.Compromised })
	if reason == jose.ReasonUnknownKey && w.issuer.byKID[t.token.Header.KID] == nil {
		w.c.NoteMissing()
	}
	if err == nil && reason == jose.ReasonNone && t.token.Header.KID == "" {
		reason, err = w.checkOtherImports(&t)
	}
	return t, reason, err
}

// standing checks all that is asked of a token whose signature is right.
func (w *verifier) standing(t *checkedToken) (jose.Reason, error) {
	if !w.typed(t.token.Header.Typ) {
		return jose.ReasonWrongType, nil
	}
	if reason := t.claims.CheckValidity(&w.demand); reason != jose.ReasonNone {
		return reason, nil
	}
	if w.rules != nil && !w.rules.Fits(t.claims) {
		return jose.ReasonWrongType, nil // of another profile, which may have the same typ
	}
	if reason := w.s.revoked(w.c, w.issuer, t.claims); reason != jose.ReasonNone {
		return reason, nil
	}
	switch {
	case t.version.State == stored.Compromised:
		return jose.ReasonKeyCompromised, nil
	case !t.claims.HasScope(w.demand.Scope):
		return jose.ReasonInsufficientScope, nil
	case w.once:
		return w.s.spend(w.c, w.issuer, t)
	}
	return jose.ReasonNone, nil
}

// typed reports whether a token has the typ that is demanded. Without a demand any will
// do: this key signs by profiles alone, of which some may be gone, and what a former
// signer wrote no profile says.
func (w *verifier) typed(typ string) bool {
	if typ == "" {
		typ = "JWT" // what it says is optional (RFC 7519, section 5.1); tokens that are issued here always say it
	}
	for _, want := range w.typs {
		if !jose.TypeEqual(want, typ) {
			return false
		}
	}
	return true
}

// verdict checks a token and fills out.
func (w *verifier) verdict(text string, out *Verdict) (checkedToken, error) {
	if text == "" {
		return checkedToken{}, errs.Errorf(errs.BadRequest, "missing token to verify")
	}
	t, err := w.verify(text)
	switch {
	case err != nil:
	case t.reason != jose.ReasonNone:
		out.Reason = string(t.reason)
		hintEncrypted(w.c, text, t.reason)
	default:
		*out = Verdict{Active: true, Claims: t.claims.Raw, Header: t.token.Header.Raw}
	}
	return t, err
}

// batch checks tokens one after the other, each with its own error.
func (w *verifier) batch(a *gate.Admission, tokens []string, out []Verdict) error {
	a.Record.Items = len(tokens)
	seen, bad := make([]audit.ItemHash, len(tokens)), 0
	var stopped error
	for n, text := range tokens {
		if stopped = w.c.ClientLeft(a, n); stopped != nil {
			seen = seen[:n]
			break
		}
		t, err := w.verdict(text, &out[n])
		if err = translate.Error(err); err != nil {
			if translate.Outcome(err) != audit.OutcomeRefused {
				return err // the node's fault, which is no item's
			}
			out[n] = Verdict{Err: err}
		}
		seen[n] = audit.ItemHash{Index: n, Input: w.s.node.Hash(gate.HashToken, w.issuer.UUID, []byte(text)), JTI: t.jti(), KeyVersion: t.number(), Code: errs.Code(err)}
		if t.reason != jose.ReasonNone {
			seen[n].Code = string(t.reason)
			bad++
		}
	}
	if bad > 0 {
		a.Note("not_active", fmt.Sprint(bad))
	}
	recordItems(w.c, a, seen)
	return stopped
}
