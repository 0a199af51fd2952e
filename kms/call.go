package kms

import (
	"context"
	"crypto/sha256"
	"errors"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/pass"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// Origin is what a transport knows of a request before it is authenticated.
type Origin struct {
	RequestID string
	Method    string // of HTTP
	Path      string // the policy path: without /v1/, cleaned
	Remote    string // the peer's IP address
}

// Call is one request under way: where it came from, who asks, and the one view
// of the state that decides all of it. It is used by one goroutine.
type Call struct {
	Origin
	Caller   policy.Caller
	Warnings []string        // for the answer
	Asides   []string        // warnings that do not turn an answer without a body into one with a body
	Client   context.Context // ends when the client hangs up; nil: nobody knows

	view    *view
	known   *view  // in which the caller was looked up last; nil: in none for this decision
	serving uint64 // the serving period in which the view was taken
	token   *state.Token
	login   Login             // what was shown instead of a token; nil for a token
	needs   policy.Capability // that policy gave at Path: see Confirm
	fenced  bool              // the view has all that was acknowledged before the call: see fence and BeginAt
	missed  bool              // the answer says that something is not there: see doubts
	counted bool              // the uses of what was shown are limited, and one was spent on this request
	useErr  error             // why no use could be counted: see Reauthenticate
	limited bool              // the token's rate limits were asked
	seen    *state.Token      // a live token that was refused for where it came from
	refused map[string]string // of credentials that were refused, for the record
	late    bool              // works even while the audit log cannot be written
	streams bool              // may take hours: see maxStream

	used []*state.KeyVersion // versions that made something for the answer: see uses
	read []*state.KeyVersion // versions that decrypted or verified something for it
	rule *state.Profile      // by which tokens were issued for the answer; nil: none were

	conditions []condition // see requires

	once     *state.Once // nil: see Idempotent
	replayed bool        // an earlier request did the write, and its result is told again

	barrier barrierDone // of a write
}

// Begin takes the view that the whole request is decided on, before
// authentication. It fails on a node that may not answer: ErrNotInitialized,
// ErrSealed, ErrNoLeader, ErrAuditUnavailable.
//
// A node serves under a lease, on a state that is not older than the lease allows:
// see raftstore/lease. An unsealed node that has none answers ErrNoLease.
func (s *Service) Begin(o Origin) (*Call, error) {
	c, err := s.BeginUnaudited(o)
	if err != nil {
		return nil, err
	}
	if err := s.audit.Err(); err != nil {
		return nil, translate(err)
	}
	c.late = false
	return c, nil
}

// BeginUnaudited is Begin for what must work even while the audit log cannot be
// written, and is recorded when it can be: sealing the node.
func (s *Service) BeginUnaudited(o Origin) (*Call, error) {
	serving, v := s.serving.Load(), s.currentView()
	if v == nil {
		if err := s.exists(); err != nil {
			return nil, err
		}
		return nil, ErrSealed
	}
	if serving == 0 || s.sealing.Load() {
		return nil, ErrSealed
	}
	v, err := s.asNewAsItsLease(v)
	if err != nil {
		return nil, err
	}
	return &Call{Origin: o, view: v, serving: serving, late: true}, nil
}

// Reject records a request that ended before any verb: no such route, a bad
// body, a bad token, a rate limit. Those of strangers and those of rate limits are
// recorded within limits, so that a flood of them cannot fill the disk.
func (s *Service) Reject(o Origin, c *Call, err error) {
	rec := &audit.Record{
		Type: audit.TypeRequest, RequestID: o.RequestID, Method: gate.ScrubMethod(o.Method), Path: gate.ScrubPath(o.Path), Remote: o.Remote,
		Outcome: outcome(err), Code: Code(err),
	}
	if rec.Code == "internal" { // a refusal of a transport without a code of ours
		rec.Outcome = audit.OutcomeRefused
	}
	if c == nil || c.token == nil {
		if c != nil {
			rec.Fields = c.refused
		}
		if c != nil && c.seen != nil { // a token in the wrong hands, perhaps: say whose
			rec.Accessor, rec.DisplayName, rec.Application = c.seen.Accessor, c.seen.DisplayName, c.seen.Application
		}
		s.audit.Refuse(rec, sourceOf(o.Remote))
		return
	}
	rec.Accessor, rec.DisplayName, rec.Policies, rec.Application = c.Caller.Accessor, c.Caller.DisplayName, c.Caller.Policies, c.Caller.Application
	if errors.Is(err, ErrRateLimited) || errors.Is(err, ErrApplicationBlocked) {
		// A limit is there for those who ask too often, and a block for those who
		// must not ask at all: their refusals are bounded by token as those of
		// strangers are by address.
		s.audit.Refuse(rec, c.Caller.Accessor)
		return
	}
	if err := s.audit.Append(rec); err != nil {
		s.audit.AppendLate(rec)
	}
}

// Withhold records that the answer to a request, which was ready and is recorded,
// did not leave.
func (s *Service) Withhold(c *Call, err error) {
	s.audit.AppendLate(&audit.Record{
		Type: audit.TypeOutcome, RequestID: c.RequestID, Method: c.Method, Path: gate.ScrubPath(c.Path), Remote: c.Remote,
		Accessor: c.Caller.Accessor, Application: c.Caller.Application, Outcome: audit.OutcomeWithheld, Code: Code(err),
	})
}

// Count counts a public or health request for the audit log's summary.
func (s *Service) Count(what string) { s.audit.Count(what) }

// verb is what a Call is about, for policy and audit.
type verb struct {
	operation string
	need      policy.Capability
	action    pass.Action // "" where no key is used
	key       string      // identity, "<mount uuid>/<name>"
	late      bool        // works even while the audit log cannot be written

	// These look up in the state that the caller is admitted on, which may be newer than that
	// of the Call before.
	find    func() string       // key, or "" where none is used; nil: key is set
	further func() []gate.Right // what the verb does beside action, with other keys; nil: nothing
}

// admit asks policy, for the caller as it is now.
func (s *Service) admit(c *Call, v verb) (*gate.Admission, error) {
	if err := s.Reauthenticate(c); err != nil {
		s.Reject(c.Origin, c, err)
		return nil, err
	}
	if v.find != nil {
		if v.key = v.find(); v.key == "" {
			v.action = ""
		}
	}
	var further []gate.Right
	if v.further != nil {
		further = v.further()
	}
	a, err := s.gate.Admit(&gate.Request{
		Caller: &c.Caller, RequestID: c.RequestID, Operation: v.operation, Method: c.Method, Path: c.Path,
		Need: v.need, Action: v.action, Key: v.key, Further: further, Remote: c.Remote, Late: v.late,
	})
	if err == gate.ErrDenied {
		return nil, ErrPermissionDenied
	}
	c.needs |= v.need
	return a, translate(err)
}

// tokenHash is all that is stored of a token. A token holds 192 random bits, so
// a plain hash hides it.
func tokenHash(token string) [32]byte {
	const domain = "signet token v1\x00"
	var buf [128]byte
	return sha256.Sum256(append(append(buf[:0], domain...), token...))
}

// secondsOf rounds a time left up to whole seconds: a token with half a second
// left has not expired.
func secondsOf(nanos int64) int64 {
	return (nanos + int64(time.Second) - 1) / int64(time.Second)
}
