package wrapping

import (
	"errors"
	"sync"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/auth"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/credential"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/wrapped"
)

// Errors in Vault's words. Clients cannot tell why a token is not valid; the audit log can.
var (
	errInvalid = errs.Errorf(errs.TokenNotFound, "wrapping token is not valid or does not exist")
	errEmpty   = errs.Errorf(errs.PermissionDenied, "error validating wrapping token: token is empty")
)

// Values of the audit field "cause" for a wrapping token that is not valid.
const (
	causeUnknown = "wrapping_unknown" // this cluster did not issue it
	causeExpired = "wrapping_expired"
	causeUsed    = "wrapping_used" // it was unwrapped, rewrapped or revoked within its lifetime
)

// holderName is the display name and the policy of a wrapping token, as in Vault.
const holderName = "response-wrapping"

// find returns the live entry of a token. It notes the token's accessor in rec, and the cause if it
// returns errInvalid.
func find(c *node.Call, token credential.Token, rec *audit.Record) (*wrapped.Entry, error) {
	expire, ours := token.WrappingExpiry(c.View.Cluster.TokenKey)
	if !ours {
		note(rec, "cause", causeUnknown)
		return nil, auth.Malformed(errInvalid, "token", credential.Misplaced(token.Reveal(), credential.FormWrapping))
	}
	hash := token.Hash()
	note(rec, "wrapping_accessor", wrapped.AccessorOf(hash))
	switch e := c.View.Wrapped.ByHash(hash); {
	case c.Now() >= expire:
		note(rec, "cause", causeExpired)
	case e == nil:
		note(rec, "cause", causeUsed)
	default:
		note(rec, "creation_path", e.Path)
		note(rec, "wrapped_accessor", e.Inner)
		return e, nil
	}
	return nil, errInvalid
}

// admitHolder makes the holder of a live wrapping token the caller of c, with the right to c.Path
// alone. It audits a refusal, which costs no write to the state.
func (s *Service) admitHolder(c *node.Call, operation string, token credential.Token) error {
	if token.Reveal() == "" {
		s.node.Reject(c.Origin, c, errEmpty)
		return errEmpty
	}
	rec := &audit.Record{
		Type: audit.TypeRequest, RequestID: c.RecordID(), Trace: c.Trace,
		Operation: operation, Method: c.Method, Path: c.Path, Remote: c.Remote,
	}
	e, err := find(c, token, rec)
	if err == nil {
		c.Caller = policy.Caller{HasToken: true, Accessor: e.Accessor(), DisplayName: holderName, Remote: c.Remote, Endpoint: c.Path}
		if err = s.node.LimitToken(c); err == nil {
			return nil
		}
	}
	used := rec.Fields["cause"] == causeUsed
	if used && s.node.NeedsLatest(c, err) { // the entry may be newer than this node's state
		return errs.Stale(err)
	}
	rec.Outcome, rec.Code = translate.Outcome(err), errs.Code(err)
	if !used || !s.reuses.first(rec.Fields["wrapping_accessor"], time.Now()) {
		s.node.Audit.Refuse(rec, c.Source())
	} else if s.node.Audit.Append(rec) != nil {
		s.node.Audit.AppendLate(rec)
	}
	return err
}

// lostRace adds a record with the cause, and returns errInvalid, if the state machine refused a
// command because its token was gone. It returns other errors unchanged.
func (s *Service) lostRace(c *node.Call, operation string, token credential.Token, err error) error {
	if !errors.Is(err, errs.TokenNotFound) || translate.Refusal(err) == "" {
		return err
	}
	cause := causeUsed
	if expire, _ := token.WrappingExpiry(c.View.Cluster.TokenKey); c.Now() >= expire {
		cause = causeExpired
	}
	s.node.Audit.AppendLate(&audit.Record{
		Type: audit.TypeRequest, RequestID: c.RecordID(), Trace: c.Trace,
		Operation: operation, Method: c.Method, Path: c.Path, Remote: c.Remote,
		Accessor: c.Caller.Accessor, DisplayName: c.Caller.DisplayName, Application: c.Caller.Application,
		Outcome: audit.OutcomeRefused, Code: errs.Code(err),
		Fields: gate.WithCaller(
			map[string]string{"wrapping_accessor": wrapped.AccessorOf(token.Hash()), "cause": cause}, &c.Caller),
	})
	return errInvalid
}

// reuses remembers the used tokens that were presented to this node lately. The first attempt on each
// gets a durable record, which a flood of guesses cannot displace. Further attempts are throttled, so
// that a used token cannot fill the disk.
type reuses struct {
	mu    sync.Mutex
	seen  map[string]bool // accessors
	since time.Time
}

const (
	maxReuses   = 10_000
	reusePeriod = time.Hour
)

// first reports whether the accessor is new in this period and there is room to remember it.
func (r *reuses) first(accessor string, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen == nil || now.Sub(r.since) > reusePeriod {
		r.seen, r.since = map[string]bool{}, now
	}
	if r.seen[accessor] || len(r.seen) >= maxReuses {
		return false
	}
	r.seen[accessor] = true
	return true
}
