package jwt

import (
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/jose"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/keysource"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/keystate"
)

// VerifyOptions lists additional requirements for a token. The zero value accepts any token type.
type VerifyOptions struct {
	Audience  string        // value that the aud claim must contain
	Typ       string        // value that the typ header must have
	Profile   string        // name of a profile whose typ and claim rules the token must satisfy
	Scope     string        // space-separated scopes that the token must all have
	MaxAge    time.Duration // maximum time since iat; 0 means no limit
	SingleUse bool          // if true, verifying uses the token up; not allowed in a batch
	Explain   bool          // if true, each Verdict lists all checks; this requires nothing more of the token

	AllowBound bool // if true, the caller checks the proof of a token that is bound to a key; otherwise it gets bad_proof
}

// Verdict is the result of verifying one token.
type Verdict struct {
	Active bool
	Reason string          // why the token is inactive; a jose.Reason
	Claims []byte          // the token's payload, verbatim
	Header []byte          // the token's header, verbatim
	Checks []wire.JWTCheck // every check and its result, with VerifyOptions.Explain
	Bound  bool            // the token is bound to a key, and is active or has the reason bad_proof

	Subject, ClientID string // of a foreign issuer's active token, with the issuer's prefix; "" if absent

	Err error // why this token could not be checked; if set, the other fields are zero
}

// Verify checks tokens against an issuer's key. The caller needs the update capability. An inactive
// token is not an error. In a batch, each item's error is in its Verdict; for a single token,
// Verify returns the error.
//
// With SingleUse, the write that marks a token as used can fail. It is then unknown whether the
// token was used up.
//
// Errors: errs.IssuerNotFound, errs.ProfileNotFound, errs.KeyDeleted, errs.Unsupported,
// errs.BadRequest; errs.VersionState if the key version was disabled during the request; errs.Busy
// if the token became inactive during the request; errs.IssuerUnavailable.
func (s *Service) Verify(c *node.Call, issuer string, d VerifyOptions, tokens []string, batch bool) ([]Verdict, error) {
	out := make([]Verdict, len(tokens))
	err := s.useIssuer(c, node.Operation{Name: "jwt/verify", Need: policy.Update, Action: pass.Verify}, issuer, func(a *gate.Admission, i *IssuerView, u *keyring.Use) error {
		if err := checkBatch(len(tokens), batch); err != nil {
			return err
		}
		if d.SingleUse && batch {
			return errs.Errorf(errs.Unsupported,
				"single_use is not supported in a batch: verify each token in its own request")
		}
		w, err := s.newVerifier(c, i, u, &d)
		if err != nil {
			return err
		}
		if batch {
			a.Record.Alg = string(i.CurrentAlg())
			return w.batch(a, tokens, out)
		}
		t, err := w.verdict(tokens[0], &out[0])
		if err != nil {
			return err
		}
		w.record(a, tokens[0], &t)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// verifier checks tokens against the options of one request.
type verifier struct {
	s         *Service
	c         *node.Call
	issuer    *IssuerView
	use       *keyring.Use
	typs      []string // required typ values, all of which must match; nil accepts any typ
	required  jose.Requirements
	singleUse bool           // if true, verifying an active token uses it up
	explain   bool           // if true, verdicts list all checks
	rules     *profile.Rules // rules of the required profile, or nil
	hinted    bool           // the request has a warning from hintAtVerdict

	allowBound bool   // if true, the caller checks the holder of a bound token
	proof      *Proof // the end user's proof; nil unless the token came with the scheme DPoP

	audience string            // the request's; required.Audience follows each foreign token
	keyWait  *keysource.Budget // limits a batch's wait for a foreign issuer's keys

	profile string        // name of the required profile
	active  []activeToken // tokens found active, to be checked again before the response is sent
}

// newVerifier validates the options and returns a verifier. u is the issuer's key, opened for
// verification. Errors: errs.ProfileNotFound, errs.BadRequest.
func (s *Service) newVerifier(c *node.Call, i *IssuerView, u *keyring.Use, d *VerifyOptions) (*verifier, error) {
	w := &verifier{s: s, c: c, issuer: i, use: u, required: jose.Requirements{
		Issuer: i.URL, Audience: d.Audience, Scope: d.Scope, MaxAge: int64(d.MaxAge / time.Second), Leeway: i.Leeway, Now: nowSeconds(c),
	}, singleUse: d.SingleUse, explain: d.Explain, profile: d.Profile, allowBound: d.AllowBound, audience: d.Audience}
	if d.MaxAge%time.Second != 0 || d.MaxAge < 0 {
		return nil, errs.InField("max_age", errs.Errorf(errs.BadRequest,
			"max_age must be a non-negative number of whole seconds, not %s", d.MaxAge))
	}
	if d.Typ != "" {
		w.typs = append(w.typs, d.Typ)
	}
	if i.foreign != nil {
		if d.Profile != "" {
			return nil, onlyForeign(errs.ProfileNotFound, i.Name)
		}
		c.Require(w.foreignUnchanged)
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

// verify checks one compact JWS or opaque token: first its signature, then its type, claims and revocation status.
// An error, such as errs.Sealed, means that the node failed, not that the token is invalid.
func (w *verifier) verify(text string) (checkedToken, error) { return w.verifyAnd(text, nil) }

// verifyAnd is like verify, with an optional extra check. That check runs after the signature is
// verified and before a single-use token is marked as used.
func (w *verifier) verifyAnd(text string, more func(t *checkedToken) jose.Reason) (checkedToken, error) {
	t, reason, err := w.signed(text)
	w.required.Now = nowSeconds(w.c) // waiting for CPU time or for keys may have taken seconds
	t.verified = err == nil && reason == jose.ReasonNone
	if err == nil && reason == jose.ReasonNone && more != nil {
		reason = more(&t)
	}
	if err == nil && reason == jose.ReasonNone {
		reason, err = w.checkClaims(&t)
	}
	if err == nil && reason == jose.ReasonNone {
		if t.version != nil {
			w.c.AcceptsWith(t.version) // fail the request if this key version is disabled before the response is sent
		}
		w.requireActive(&t)
	}
	t.reason = reason
	return t, err
}

// record describes a checked token in the audit record. text is the token as it was presented.
func (w *verifier) record(a *gate.Admission, text string, t *checkedToken) {
	r := &a.Record
	r.Input, r.KID, r.KeyVersion, r.JTI = w.s.node.Hash(gate.HashToken, w.issuer.UUID, []byte(text)), t.kid(), t.number(), t.jti()
	switch {
	case t.version != nil:
		r.Alg = w.issuer.AlgOf(t.version)
	case t.foreign != nil && t.verified: // the record's own kid names only Signet's keys
		r.Alg = string(t.token.Header.Alg)
		a.Note("foreign_kid", t.token.Header.KID)
	default:
		r.Alg = string(w.issuer.CurrentAlg())
	}
	if t.reason != jose.ReasonNone {
		a.Note("reason", string(t.reason))
	}
}

// signed checks a token's format, key and signature.
func (w *verifier) signed(text string) (checkedToken, jose.Reason, error) {
	if credential.IsGrantToken(text) {
		return checkedToken{}, jose.ReasonWrongType, nil // only the token endpoint takes these
	}
	if w.issuer.foreign != nil {
		return w.signedForeign(text)
	}
	// Compromised versions are tried too, so that their tokens get the reason key_compromised.
	// Pending and suspended versions are not tried, which gives unknown_key.
	t, reason, err := w.issuer.signed(w.use, text, func(v *keystate.KeyVersion) bool { return v.State.Accepts() || v.State == keystate.Compromised })
	if reason == jose.ReasonUnknownKey && w.issuer.byKID[t.token.Header.KID] == nil {
		w.c.NoteMissing()
	}
	if err == nil && reason == jose.ReasonNone {
		w.c.NoteCompromised(t.version) // an earlier reason, such as expired, would hide it
	}
	if err == nil && reason == jose.ReasonNone && t.token.Header.KID == "" {
		reason, err = w.checkOtherImports(&t)
	}
	return t, reason, err
}

// checkClaims runs the remaining checks on a token with a valid signature. A new check also belongs
// in explainVerified.
func (w *verifier) checkClaims(t *checkedToken) (jose.Reason, error) {
	if !w.typeMatches(t.token.Header.Typ) || t.isIDToken() {
		return jose.ReasonWrongType, nil
	}
	if reason := t.claims.CheckValidity(&w.required); reason != jose.ReasonNone {
		return reason, nil
	}
	if w.rules != nil && !w.rules.Fits(t.claims) || t.misfit(w.required.Now) != "" {
		return jose.ReasonWrongType, nil // the claims do not fit the required profile, or the foreign issuer's rules
	}
	if reason := w.issuer.revoked(w.c, t.claims); reason != jose.ReasonNone {
		return reason, nil
	}
	if t.compromised() {
		return jose.ReasonKeyCompromised, nil
	}
	if reason, err := w.checkProof(t); err != nil || reason != jose.ReasonNone {
		return reason, err
	}
	switch {
	case !t.claims.HasScope(w.required.Scope):
		return jose.ReasonInsufficientScope, nil
	case w.singleUse:
		return w.s.consumeUse(w.c, w.issuer, t)
	}
	return jose.ReasonNone, nil
}

// typeMatches reports whether a token has the typ that the request requires, if any. The typ is not
// checked against the issuer's other profiles, because a valid token may come from a deleted
// profile or predate the key's import.
func (w *verifier) typeMatches(typ string) bool {
	if typ == "" {
		typ = "JWT" // typ is optional (RFC 7519, section 5.1), although Signet always sets it
	}
	for _, want := range w.typs {
		if !jose.TypeEqual(want, typ) {
			return false
		}
	}
	return true
}

// verdict checks a token and stores the result in out.
func (w *verifier) verdict(text string, out *Verdict) (checkedToken, error) {
	if text == "" {
		return checkedToken{}, errs.Errorf(errs.BadRequest, "missing token to verify")
	}
	t, err := w.verify(text)
	if err != nil {
		return t, err
	}
	if *out = t.verdict(); !out.Active {
		w.hintAtVerdict(text, &t)
		hintEncrypted(w.c, text, t.reason)
	}
	if w.explain {
		out.Checks = w.explainSigned(text, &t)
	}
	return t, nil
}

// verdict returns what the caller learns of a checked token.
func (t *checkedToken) verdict() Verdict {
	if t.reason != jose.ReasonNone {
		return Verdict{Reason: string(t.reason), Bound: t.reason == jose.ReasonBadProof}
	}
	v := Verdict{Active: true, Claims: t.claims.Raw, Header: t.token.Header.Raw, Bound: t.boundKey() != ""}
	if t.foreign != nil {
		v.Subject, v.ClientID = t.local(t.claims.Subject), t.local(t.claims.ClientID)
	}
	return v
}

// ofOneItem reports whether a translated error leaves the other items of a batch unaffected.
func ofOneItem(err error) bool {
	return translate.Outcome(err) == audit.OutcomeRefused || errors.Is(err, errs.IssuerUnavailable)
}

// batch checks the tokens in order. Each item gets its own error.
func (w *verifier) batch(a *gate.Admission, tokens []string, out []Verdict) error {
	a.Record.Items = len(tokens)
	audited, bad := make([]audit.ItemHash, len(tokens)), 0
	w.keyWait = keysource.NewBudget(batchKeyWait)
	defer w.c.ReleaseCPU()
	var stopped error
	for n, text := range tokens {
		if stopped = w.c.NextItem(a, n); stopped != nil {
			audited = audited[:n]
			break
		}
		t, err := w.verdict(text, &out[n])
		if err = translate.Error(err); err != nil {
			if !ofOneItem(err) {
				return err // the node's failure, not this token's, so abort the batch
			}
			out[n] = Verdict{Err: err}
		}
		audited[n] = audit.ItemHash{Index: n, Input: w.s.node.Hash(gate.HashToken, w.issuer.UUID, []byte(text)), JTI: t.jti(), KeyVersion: t.number(), Code: errs.Code(err)}
		if t.reason != jose.ReasonNone {
			audited[n].Code = string(t.reason)
			bad++
		}
	}
	if bad > 0 {
		a.Note("not_active", fmt.Sprint(bad))
	}
	recordItems(w.c, a, audited)
	return stopped
}
