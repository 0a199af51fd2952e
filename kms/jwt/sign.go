package jwt

import (
	"crypto/rand"
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/keyring"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/jose"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// SignRequest describes one token to issue.
type SignRequest struct {
	Subject   *string
	Audience  []string // requested aud claim; nil if not specified
	Scope     string
	TTL       *time.Duration // lifetime of the token; nil selects the profile's TTL
	NotBefore time.Duration  // offset of the nbf claim from the time of issue
	Claims    []byte         // additional claims, as the JSON object that the client sent, or nil
}

// SignResult is the outcome of one SignRequest.
type SignResult struct {
	Token   []byte // a compact JWS, or a compact JWE containing one
	JTI     string
	KID     string // kid of the key version that signed the token
	Expires time.Time
	Err     error // why this item failed; if set, the other fields are zero
}

// Sign issues tokens under one profile, and returns once their audit record is durable. The caller
// needs the update capability. The context map describes the end user's request, and goes only to
// the audit log. If batch is true, an item's error goes in its SignResult.Err. Otherwise Sign
// itself returns that error.
//
// Errors: errs.IssuerNotFound, errs.ProfileNotFound, errs.KeyDeleted, errs.NoSigningKey,
// errs.ClaimNotAllowed, errs.BadRequest; errors from [transit.Service.Encrypt] if the profile
// encrypts with a transit key.
func (s *Service) Sign(c *node.Call, issuer, profile string, reqs []SignRequest, context map[string]string, batch bool) ([]SignResult, error) {
	out := make([]SignResult, len(reqs))
	op := node.Operation{Name: "jwt/sign", Need: policy.Update, Action: pass.Sign, Further: func() []gate.Right { return encryptRights(c, issuer, profile) }}
	err := s.useIssuer(c, op, issuer, func(a *gate.Admission, i *issuerView, u *keyring.Use) error {
		a.Record.Profile = profile
		if err := checkBatch(len(reqs), batch); err != nil {
			return err
		}
		if err := noteContext(a, context); err != nil {
			return err
		}
		w, err := s.newMinter(c, a, i, u, profile, callerFacts(c, i))
		if err != nil {
			return err
		}
		defer w.encrypter.close()
		if batch {
			return w.batch(c, a, reqs, out)
		}
		return w.mintOne(a, &reqs[0], &out[0])
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

// fractionalDuration returns whichever of NotBefore and TTL is not a whole number of seconds.
func (r *SignRequest) fractionalDuration() time.Duration {
	if r.NotBefore%time.Second != 0 {
		return r.NotBefore
	}
	return *r.TTL
}

// minter issues the tokens of one request.
type minter struct {
	*compiledProfile
	s         *Service
	use       *keyring.Use
	issuer    *issuerView
	facts     *profile.Facts
	encrypter *encrypter // nil if tokens are not encrypted
	random    [16]byte
	call      *node.Call
	now       int64 // time of issue, in Unix seconds
}

// newMinter prepares to issue tokens under a profile, and names the key in the audit record. u is the
// issuer's key, opened for signing. The caller must close the minter's encrypter.
func (s *Service) newMinter(c *node.Call, a *gate.Admission, i *issuerView, u *keyring.Use, profile string, facts *profile.Facts) (*minter, error) {
	p, err := i.profile(profile)
	if err != nil {
		return nil, err
	}
	m, err := p.compiled()
	switch {
	case err != nil:
		return nil, err
	case i.signer == nil:
		return nil, errs.Errorf(errs.NoSigningKey, "no version of the key of the issuer %s is active", i.Name)
	}
	c.ProducesWith(i.signer)
	c.Profile = p.Profile
	a.Record.KID, a.Record.KeyVersion, a.Record.Alg = i.signer.KID, i.signer.Number, i.Alg
	now, err := s.dateNow(c)
	if err != nil {
		return nil, err
	}
	w := &minter{s: s, use: u, issuer: i, compiledProfile: m, facts: facts, call: c, now: now / int64(time.Second)}
	w.facts.Overhead = m.header.CompactLen(0, m.sig)
	if m.to != nil {
		if w.encrypter, err = s.newEncrypter(c, a, i, m.to); err != nil {
			return nil, err
		}
	}
	return w, nil
}

// mintOne issues the only token of a request, and describes it in the audit record.
func (w *minter) mintOne(a *gate.Admission, req *SignRequest, out *SignResult) error {
	audited, err := w.mint(req, out)
	a.Record.JTI, a.Record.Claims, a.Record.Output = audited.JTI, audited.Claims, audited.Output
	noteClaim(a, err)
	return err
}

// mint issues one token, stores it in *out and returns its audit entry.
func (w *minter) mint(req *SignRequest, out *SignResult) (audit.ItemHash, error) {
	q := profile.Request{Audience: req.Audience, Scope: req.Scope, NotBefore: int64(req.NotBefore / time.Second), Claims: req.Claims}
	if req.Subject != nil {
		q.Subject, q.HasSubject = *req.Subject, true
	}
	if req.TTL != nil {
		if q.TTL = int64(*req.TTL / time.Second); q.TTL == 0 {
			q.TTL = -1 // q.TTL == 0 would select the default, so pass -1 to have an explicit zero rejected
		}
	}
	if req.NotBefore%time.Second != 0 || req.TTL != nil && *req.TTL%time.Second != 0 {
		return audit.ItemHash{}, errs.Errorf(errs.BadRequest, "ttl and nbf must be whole seconds, not %s", req.fractionalDuration())
	}
	at, err := w.s.issueAt(w.issuer, w.call, w.now, q.Subject, w.facts.ClientID)
	if err != nil {
		return audit.ItemHash{}, err
	}
	issued, err := w.build(&q, at)
	if err != nil {
		return audit.ItemHash{}, notAllowed(err, req)
	}
	return w.sign(issued, out)
}

// build returns the claims of a token with a new jti, issued at the given Unix second.
func (w *minter) build(q *profile.Request, at int64) (*profile.Issued, error) {
	_, _ = rand.Read(w.random[:]) // never fails: crypto/rand crashes the process instead
	w.facts.Now, w.facts.JTI = at, jose.NewJTI(&w.random)
	return w.rules.Build(q, w.facts)
}

// sign signs the claims that build returned last, stores the token in *out and returns its audit
// entry.
func (w *minter) sign(issued *profile.Issued, out *SignResult) (audit.ItemHash, error) {
	token := w.header.AppendSigningInput(make([]byte, 0, w.header.CompactLen(len(issued.Payload), w.sig)), issued.Payload)
	sig, err := w.use.SignJOSE(w.issuer.signer, jose.Alg(w.issuer.Alg), token)
	if err != nil {
		return audit.ItemHash{}, err
	}
	token = jose.AppendSignature(token, sig)
	if w.encrypter != nil {
		if token, err = w.encrypter.encrypt(token, w.rules.MaxTokenBytes()); err != nil {
			return audit.ItemHash{}, err
		}
	}
	*out = SignResult{Token: token, JTI: w.facts.JTI, KID: w.issuer.signer.KID, Expires: time.Unix(issued.Expires, 0).UTC()}
	return audit.ItemHash{Output: w.s.node.Hash(gate.HashToken, w.issuer.UUID, token), JTI: out.JTI, Claims: w.s.auditClaims(w.issuer.UUID, issued.Audit), KeyVersion: w.issuer.signer.Number}, nil
}

// notAllowed converts a profile violation to errs.ClaimNotAllowed. The message names the claim, and
// includes the requested value for a lifetime, an audience or a scope.
func notAllowed(err error, req *SignRequest) error {
	var claim *profile.ClaimError
	if !errors.As(err, &claim) {
		return err
	}
	text := gate.Scrub(err.Error())
	switch {
	case claim.Value == "":
	case claim.Claim == "ttl" && req.TTL != nil:
		text += ", not " + req.TTL.String()
	case claim.Claim == "nbf":
		text += ", not " + req.NotBefore.String()
	default:
		text += ": " + quoteTarget(claim.Value)
	}
	return &refusedClaim{claim: claim.Claim, text: text}
}

// quoteTarget quotes an audience or a scope for an error message. A URL of up to 128 bytes is shown
// in full, unless it looks like a secret or could hold one in its user info, query or fragment. All
// other values go through [stateerr.Quote], which hides long text.
func quoteTarget(value string) string {
	if len(value) > 128 || !strings.Contains(value, "://") || strings.ContainsAny(value, "@?#") || gate.LooksSecret(value) {
		return stateerr.Quote(value)
	}
	return strconv.QuoteToASCII(value)
}

// refusedClaim wraps errs.ClaimNotAllowed with the name of the claim.
type refusedClaim struct{ claim, text string }

func (r *refusedClaim) Error() string { return r.text }

func (r *refusedClaim) Unwrap() error { return errs.ClaimNotAllowed }

// noteClaim adds the name of the refused claim to the audit record.
func noteClaim(a *gate.Admission, err error) {
	var refused *refusedClaim
	if errors.As(err, &refused) {
		a.Note("claim", refused.claim)
	}
}

// batch issues the tokens in order. Each item gets its own error.
func (w *minter) batch(c *node.Call, a *gate.Admission, reqs []SignRequest, out []SignResult) error {
	a.Record.Items = len(reqs)
	audited := make([]audit.ItemHash, len(reqs))
	var stopped error
	for n := range reqs {
		if stopped = c.ClientLeft(a, n); stopped != nil {
			audited = audited[:n]
			break
		}
		var err error
		audited[n], err = w.mint(&reqs[n], &out[n])
		if err = translate.Error(err); err != nil {
			if translate.Outcome(err) != audit.OutcomeRefused {
				return err // the node itself failed, so abort the whole batch
			}
			out[n], audited[n] = SignResult{Err: err}, audit.ItemHash{Code: errs.Code(err)}
			c.NoteItemError(err)
		}
		audited[n].Index = n
	}
	recordItems(c, a, audited)
	return stopped
}

// dateNow returns the timestamp for a new token in Unix nanoseconds. It is never ahead of the
// leader's clock, which dates revocations. Otherwise a token issued just before a revocation could
// appear newer and stay valid. Error: errs.NoLease.
func (s *Service) dateNow(c *node.Call) (int64, error) {
	leader, err := s.store.Leases().LeaderTime()
	if err != nil {
		return 0, s.replica.WhyNotServing()
	}
	return max(min(clock.Now().UnixNano(), leader), c.View.Time), nil
}

// issueAt returns the iat for a new token, in Unix seconds. Normally this is the time passed in.
//
// Revoking a subject or application covers the whole current second, because iat has no finer
// resolution. A token issued later in that second would already count as revoked. In that case
// issueAt waits for the next second on the leader's clock; it never postdates a token.
//
// It returns errs.Busy if the wait would exceed 1.5 seconds. That happens when the revocation was
// timestamped by a previous leader whose clock was ahead.
func (s *Service) issueAt(i *issuerView, c *node.Call, now int64, subject, clientID string) (int64, error) {
	earliest := i.revokedBefore(c.View, subject, clientID)
	if earliest <= now {
		return now, nil
	}
	for end := time.Now().Add(2 * time.Second); ; {
		leader, err := s.store.Leases().LeaderTime()
		if err != nil {
			return 0, s.replica.WhyNotServing()
		}
		wait := time.Duration(earliest*int64(time.Second) - leader)
		switch {
		case wait <= 0:
			return earliest, nil
		case wait > 3*time.Second/2, time.Now().After(end):
			return 0, errs.Errorf(errs.Busy, "all tokens of this subject or application were revoked a moment ago; try again in %d s", clock.CeilSeconds(int64(wait)))
		}
		time.Sleep(wait + time.Millisecond) // the extra millisecond allows for clock imprecision
	}
}
