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

	// AllowBound says that the caller checks the proof of a token that is bound to a key. Otherwise, such a token
	// is inactive, with the reason bad_proof.
	AllowBound bool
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
	op := node.Operation{Name: "jwt/verify", Need: policy.Update, Action: pass.Verify}
	return useIssuer(s, c, op, issuer, ordinaryOrForeign, func(r issuerCall) ([]Verdict, error) {
		return r.verify(&d, tokens, batch)
	})
}

// verify validates a request to jwt/verify and checks its tokens.
func (r issuerCall) verify(d *VerifyOptions, tokens []string, batch bool) ([]Verdict, error) {
	if err := checkBatch(len(tokens), batch); err != nil {
		return nil, err
	}
	if d.SingleUse && batch {
		return nil, errs.Errorf(errs.Unsupported,
			"single_use is not supported in a batch: verify each token in its own request")
	}

	w, err := r.newVerifier(d)
	if err != nil {
		return nil, err
	}
	if batch {
		return w.verifyBatch(r.a, tokens)
	}

	t, verdict, err := w.verifyItem(tokens[0])
	if err != nil {
		return nil, err
	}
	w.record(r.a, tokens[0], &t)
	return []Verdict{verdict}, nil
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

	audience string            // the requested audience; required.Audience changes with each foreign token
	keyWait  *keysource.Budget // limits a batch's wait for a foreign issuer's keys

	profile string        // name of the required profile
	active  []activeToken // tokens found active, to be checked again before the response is sent
}

// newVerifier validates the options and returns a verifier. Errors: errs.ProfileNotFound, errs.BadRequest.
func (r issuerCall) newVerifier(d *VerifyOptions) (*verifier, error) {
	if d.MaxAge%time.Second != 0 || d.MaxAge < 0 {
		return nil, errs.InField("max_age", errs.Errorf(errs.BadRequest,
			"max_age must be a non-negative number of whole seconds, not %s", d.MaxAge))
	}

	w := &verifier{
		s:      r.s,
		c:      r.c,
		issuer: r.issuer,
		use:    r.use,
		required: jose.Requirements{
			Issuer:   r.issuer.URL,
			Audience: d.Audience,
			Scope:    d.Scope,
			MaxAge:   int64(d.MaxAge / time.Second),
			Leeway:   r.issuer.Leeway,
			Now:      wallSeconds(r.c),
		},
		singleUse:  d.SingleUse,
		explain:    d.Explain,
		profile:    d.Profile,
		allowBound: d.AllowBound,
		audience:   d.Audience,
	}
	if d.Typ != "" {
		w.typs = append(w.typs, d.Typ)
	}

	if r.issuer.foreign != nil {
		if d.Profile != "" {
			return nil, onlyForeign(errs.ProfileNotFound, r.issuer.Name)
		}
		r.c.Require(w.foreignUnchanged)
	}

	if d.Profile != "" {
		rules, err := r.issuer.Rules(d.Profile)
		if err != nil {
			return nil, err
		}
		w.rules = rules
		w.typs = append(w.typs, rules.Typ())
	}
	return w, nil
}

// verify checks one compact JWS or opaque token: first its signature, then its type, claims and revocation status.
// An error, such as errs.Sealed, means that the node failed, not that the token is invalid.
func (w *verifier) verify(text string) (checkedToken, error) { return w.verifyInside(nil, text) }

// verifyInside is like verify, for a token that was decrypted from the JWE outer. outer may be nil.
func (w *verifier) verifyInside(outer *jose.Encrypted, text string) (checkedToken, error) {
	t, reason, err := w.authenticate(text)
	if err != nil || reason != jose.ReasonNone {
		t.reason = reason
		return t, err
	}
	t.verified = true
	w.required.Now = w.issuer.nowFor(w.c, t.claims) // waiting for CPU time or for keys may have taken seconds

	if outer != nil && outer.Header.CheckReplicated(t.claims) != nil {
		t.reason = jose.ReasonMalformed
		return t, nil
	}

	t.reason, err = w.checkClaims(&t)
	if err != nil || t.reason != jose.ReasonNone {
		return t, err
	}

	w.requireActive(&t)
	return t, nil
}

// authenticate decides whether the issuer signed a token, by checking its format, key, and signature.
func (w *verifier) authenticate(text string) (checkedToken, jose.Reason, error) {
	if credential.IsGrantToken(text) {
		return checkedToken{}, jose.ReasonWrongType, nil // only the token endpoint takes these
	}
	if w.issuer.foreign != nil {
		return w.authenticateForeign(text)
	}

	t, reason, err := w.issuer.checkSignature(w.use, text, acceptedOrCompromised)
	if reason == jose.ReasonUnknownKey && w.issuer.byKID[t.token.Header.KID] == nil {
		w.c.NoteMissing() // the version may be newer than this node's state
	}
	if err != nil || reason != jose.ReasonNone {
		return t, reason, err
	}

	w.c.NoteCompromised(t.version) // note it now, because a reason such as expired would hide it
	if t.token.Header.KID == "" {
		reason, err = w.checkOtherImports(&t)
	}
	return t, reason, err
}

// checkClaims decides whether a token with a valid signature is active, and returns the first reason why it isn't.
// It enforces that anything revoked or marked as compromised stays that way (invariant 11).
//
// Clients depend on the order of the checks. A new check also belongs in explainVerified.
func (w *verifier) checkClaims(t *checkedToken) (jose.Reason, error) {
	if !w.typeMatches(t.token.Header.Typ) || t.isIDToken() {
		return jose.ReasonWrongType, nil
	}
	if reason := t.claims.CheckValidity(&w.required); reason != jose.ReasonNone {
		return reason, nil
	}
	if w.rules != nil && !w.rules.Fits(t.claims) {
		return jose.ReasonWrongType, nil
	}
	if t.brokenForeignRule(w.required.Now) != "" {
		return jose.ReasonWrongType, nil
	}

	if reason := w.issuer.revocationFactsOf(w.c.View, t.claims).reason(); reason != jose.ReasonNone {
		return reason, nil
	}
	if t.compromised() {
		return jose.ReasonKeyCompromised, nil
	}

	reason, err := w.checkProof(t)
	if err != nil || reason != jose.ReasonNone {
		return reason, err
	}
	if !t.claims.HasScope(w.required.Scope) {
		return jose.ReasonInsufficientScope, nil
	}

	// This comes last, so that a token that fails another check isn't consumed.
	if w.singleUse {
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

// verifyItem checks one token of a request to jwt/verify, and adds the hints and the explanation for its caller.
func (w *verifier) verifyItem(text string) (checkedToken, Verdict, error) {
	if text == "" {
		return checkedToken{}, Verdict{}, errs.Errorf(errs.BadRequest, "missing token to verify")
	}
	t, err := w.verify(text)
	if err != nil {
		return t, Verdict{}, err
	}

	verdict := t.verdict()
	if !verdict.Active {
		w.hintAtVerdict(text, &t)
		hintEncrypted(w.c, text, t.reason)
	}
	if w.explain {
		verdict.Checks = w.explainSigned(text, &t)
	}
	return t, verdict, nil
}

// verdict returns what the caller learns of a checked token.
func (t *checkedToken) verdict() Verdict {
	if t.reason != jose.ReasonNone {
		return Verdict{Reason: string(t.reason), Bound: t.reason == jose.ReasonBadProof}
	}
	v := Verdict{Active: true, Claims: t.claims.Raw, Header: t.token.Header.Raw, Bound: t.boundKey() != ""}
	if t.foreign != nil {
		v.Subject = t.withPrefix(t.claims.Subject)
		v.ClientID = t.withPrefix(t.claims.ClientID)
	}
	return v
}

// affectsOneItem reports whether a translated error leaves the other items of a batch unaffected.
func affectsOneItem(err error) bool {
	return translate.Outcome(err) == audit.OutcomeRefused || errors.Is(err, errs.IssuerUnavailable)
}

// verifyBatch checks the tokens in order. Each item gets its own error, but a failure of the node fails the whole
// batch.
func (w *verifier) verifyBatch(a *gate.Admission, tokens []string) ([]Verdict, error) {
	defer w.c.ReleaseCPU()
	w.keyWait = keysource.NewBudget(batchKeyWait)

	a.Record.Alg = string(w.issuer.CurrentAlg())
	a.Record.Items = len(tokens)
	verdicts := make([]Verdict, 0, len(tokens))
	audited := make([]audit.ItemHash, 0, len(tokens))
	inactive := 0

	var stopped error
	for n, text := range tokens {
		stopped = w.c.NextItem(a, n)
		if stopped != nil {
			break
		}

		t, verdict, err := w.verifyItem(text)
		verdict.Err = translate.Error(err)
		if verdict.Err != nil && !affectsOneItem(verdict.Err) {
			return nil, verdict.Err
		}
		verdicts = append(verdicts, verdict)

		item := audit.ItemHash{
			Index:      n,
			Input:      w.s.hashOfToken(w.issuer, []byte(text)),
			JTI:        t.jti(),
			KeyVersion: t.number(),
			Code:       errs.Code(verdict.Err),
		}
		if t.reason != jose.ReasonNone {
			item.Code = string(t.reason)
			inactive++
		}
		audited = append(audited, item)
	}

	if inactive > 0 {
		a.Note("not_active", fmt.Sprint(inactive))
	}
	recordItems(w.c, a, audited)
	return verdicts, stopped
}

// record describes a checked token in the audit record. text is the token as it was presented.
func (w *verifier) record(a *gate.Admission, text string, t *checkedToken) {
	r := &a.Record
	r.Input = w.s.hashOfToken(w.issuer, []byte(text))
	r.KID = t.kid()
	r.KeyVersion = t.number()
	r.JTI = t.jti()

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
