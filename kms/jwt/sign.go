package jwt

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/profile"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// SignRequest describes one token to issue.
type SignRequest struct {
	Subject   *string
	Audience  []string // requested aud claim; nil if not specified
	Scope     string
	ScopeList []string       // instead of Scope, if the profile's scope_format is list
	TTL       *time.Duration // lifetime of the token; nil selects the profile's TTL
	NotBefore time.Duration  // offset of the nbf claim from the time of issue
	Claims    []byte         // additional claims, as the JSON object that the client sent, or nil
}

// SignResult is the outcome of one SignRequest.
type SignResult struct {
	Token   []byte // a compact JWS, or a compact JWE containing one
	JTI     string // identifies the token in the audit log, even if its profile omits the claim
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
func (s *Service) Sign(c *node.Call, issuer, profileName string, reqs []SignRequest, context map[string]string, batch bool) ([]SignResult, error) {
	out := make([]SignResult, len(reqs))
	err := s.node.Read(c, SignOperation(c, "jwt/sign", issuer, func() string { return profileName }), func(a *gate.Admission) error {
		_, signer, err := s.OpenSigner(c, a, issuer)
		if err != nil {
			return err
		}
		defer signer.Close()
		a.Record.Profile = profileName
		if err := checkBatch(len(reqs), batch); err != nil {
			return err
		}
		if err := NoteContext(a, context); err != nil {
			return err
		}
		w, err := signer.ForCaller(a, profileName)
		if err != nil {
			return err
		}
		if !w.rules.ListsScopes() && slices.ContainsFunc(reqs, func(r SignRequest) bool { return r.ScopeList != nil }) {
			return errs.Errorf(errs.BadRequest, "'scope' must be text, with spaces between the scopes; a list needs an outbound issuer, and a profile whose scope_format is list")
		}
		if batch {
			return w.batch(c, a, reqs, out)
		}
		audited, err := w.mint(&reqs[0], &out[0])
		a.Record.JTI, a.Record.Claims, a.Record.Input, a.Record.Output = audited.JTI, audited.Claims, audited.Input, audited.Output
		return RefuseClaim(a, err)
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

// mint issues one token, stores it in *out and returns its audit entry.
func (w *Minter) mint(req *SignRequest, out *SignResult) (audit.ItemHash, error) {
	q := profile.Request{Audience: req.Audience, Scope: req.Scope, ScopeList: req.ScopeList, NotBefore: int64(req.NotBefore / time.Second), Claims: req.Claims}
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
	at, err := w.IssueAt(q.Subject)
	if err != nil {
		return audit.ItemHash{}, err
	}
	issued, err := w.build(&q, at)
	if err != nil {
		return audit.ItemHash{}, notAllowed(err, req)
	}
	WarnOfSubject(w.call, q.Subject)
	if len(w.rules.Audiences()) == 0 && slices.ContainsFunc(q.Audience, profile.HasHiddenText) {
		w.call.Warn("'aud' has white space around it or an invisible character in it, and verifiers compare it exactly")
	}
	return w.sign(issued, out)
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
		text += ": " + QuoteTarget(claim.Value)
	}
	return &RefusedClaim{Claim: claim.Claim, text: text + claim.Hint}
}

// QuoteTarget quotes an audience or a scope for an error message. A URL of up to 128 bytes is shown
// in full, unless it looks like a secret or could hold one in its user info, query or fragment. All
// other values go through [stateerr.Quote], which hides long text.
func QuoteTarget(value string) string {
	if len(value) > 128 || !strings.Contains(value, "://") || strings.ContainsAny(value, "@?#") || gate.LooksSecret(value) {
		return stateerr.Quote(value)
	}
	return strconv.QuoteToASCII(value)
}

// RefusedClaim wraps errs.ClaimNotAllowed with the name of the claim.
type RefusedClaim struct {
	Claim  string
	Opaque bool // the claim is of an opaque token, so its client must not be told of it
	text   string
}

func (r *RefusedClaim) Error() string { return r.text }

func (r *RefusedClaim) Unwrap() error { return errs.ClaimNotAllowed }

// RefuseClaim converts a *profile.ClaimError to a *RefusedClaim, and names the claim of either in the
// audit record. It returns other errors unchanged.
func RefuseClaim(a *gate.Admission, err error) error {
	if err == nil {
		return nil
	}
	err = notAllowed(err, &SignRequest{})
	var refused *RefusedClaim
	if errors.As(err, &refused) {
		a.Note("claim", refused.Claim)
	}
	return err
}

// batch issues the tokens in order. Each item gets its own error.
func (w *Minter) batch(c *node.Call, a *gate.Admission, reqs []SignRequest, out []SignResult) error {
	a.Record.Items = len(reqs)
	audited := make([]audit.ItemHash, len(reqs))
	defer c.ReleaseCPU()
	var stopped error
	for n := range reqs {
		if stopped = c.NextItem(a, n); stopped != nil {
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
