package ceremony

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/seal"
)

// idleLimit is how long a ceremony waits for its next share.
const idleLimit = 24 * time.Hour

// plan is the part of a ceremony that depends on its kind.
type plan interface {
	// wipe overwrites the ceremony's secrets.
	wipe()
	// tookEffect reports whether this ceremony produced the given seal record.
	tookEffect(current *seal.Record) bool
}

// slot holds a node's one ceremony of a kind. All methods except lock need the lock.
type slot[P plan] struct {
	node  *node.Node
	name  string        // "generate-root" or "rekey"
	reads *rate.Limiter // see read

	mu        sync.Mutex // held for a whole request, including its commit
	shares    *tally     // the current shares submitted so far; nil if no ceremony is running
	plan      P          // plan of the running ceremony, or the wiped plan of the previous one
	startedBy string
	hasToken  bool      // whether the ceremony was started with a token
	period    uint64    // Replica.ServingPeriod at the start
	touched   time.Time // when the ceremony started or last counted a share
	previous  string    // how the previous ceremony ended
}

// lock locks the slot, and ends its ceremony if that can no longer finish.
func (s *slot[P]) lock() sync.Locker {
	s.mu.Lock()
	current := s.node.Machine.SharesRecord()
	switch {
	case s.shares == nil:
	case s.plan.tookEffect(current):
		s.endByItself("completed")
	case current.SameShares(s.shares.record) != nil:
		s.endByItself("ended, because a rekey replaced the shares")
	case s.node.Replica.ServingPeriod.Load() != s.period:
		s.endByItself("ended, because the node was sealed")
	case clock.Now().Sub(s.touched) > idleLimit:
		s.endByItself("expired")
	}
	return &s.mu
}

func (s *slot[P]) endByItself(how string) {
	s.node.Audit.AppendLate(&audit.Record{
		Type: audit.TypeNode, Operation: s.operation("end"), Outcome: audit.OutcomeOK, Fields: map[string]string{"nonce": s.shares.nonce, "reason": how},
	})
	s.end(how)
}

func (s *slot[P]) end(how string) {
	s.previous = fmt.Sprintf("%s %s: %s (%s)", s.name, s.shares.nonce, how, clock.Now().UTC().Format(time.RFC3339))
	s.node.Log.Info("ceremony ended", "kind", s.name, "nonce", s.shares.nonce, "how", how)
	s.plan.wipe()
	s.shares = nil
}

// operation returns the name of one of the ceremony's steps in the audit log.
func (s *slot[P]) operation(verb string) string { return "sys/" + s.name + "/" + verb }

// start begins a ceremony with the plan that prepare returns.
func (s *slot[P]) start(c *node.Call, prepare func(*gate.Admission, *seal.Record) (P, error)) error {
	record := s.node.Machine.SharesRecord()
	shares, period := newTally(record, record.Threshold), s.node.Replica.ServingPeriod.Load()
	var p P
	err := step(s.node, c, s.operation("start"), policy.Update, func(a *gate.Admission) (err error) {
		if s.shares != nil {
			return errs.Errorf(errs.CeremonyRunning, "a %s is already in progress at this node, started by %s: continue it with its nonce, or cancel it", s.name, s.startedBy)
		}
		if p, err = prepare(a, record); err == nil {
			a.Note("nonce", shares.nonce)
		}
		return err
	})
	if err != nil {
		return err
	}
	s.shares, s.plan, s.period, s.touched = shares, p, period, clock.Now()
	s.startedBy, s.hasToken = describeCaller(c), c.Token != nil
	s.node.Log.Info("ceremony started", "kind", s.name, "nonce", shares.nonce, "by", s.startedBy)
	return nil
}

// checkNonce returns errs.CeremonyNonce unless a ceremony is running and t has the given nonce.
func (s *slot[P]) checkNonce(t *tally, nonce string) error {
	id := s.node.Store.Identity().NodeID
	var why string
	switch {
	case s.shares == nil:
		why = fmt.Sprintf("no %s is in progress at node %s: use the node where it started, or start over if that node has restarted", s.name, id)
	case strings.TrimSpace(nonce) == "":
		why = fmt.Sprintf("'nonce' is missing: send the nonce from the status of the %s in progress at node %s", s.name, id)
	case seal.Identify(nonce) == seal.AShare:
		why = "'nonce' contains a share: send the share in 'key', and get the nonce from the ceremony's status"
	case !t.matches(nonce):
		why = fmt.Sprintf("the nonce doesn't match the %s in progress at node %s: get the nonce from the person who started it", s.name, id)
	default:
		return nil
	}
	if s.previous != "" {
		why += "; the previous ceremony here was " + s.previous
	}
	return errs.Errorf(errs.CeremonyNonce, "%s", why)
}

// checkShare returns the number of a share that may be counted in t.
func (s *slot[P]) checkShare(t *tally, req wire.CeremonyShare) (int, error) {
	if err := s.checkNonce(t, req.Nonce); err != nil {
		return 0, err
	}
	return t.check(req.Key)
}

// submit audits a share that commits nothing, and then counts it in t. If refusal is not nil, it
// audits and returns that error instead.
func (s *slot[P]) submit(c *node.Call, verb string, t *tally, share int, refusal error) error {
	err := step(s.node, c, s.operation(verb), policy.Update, func(a *gate.Admission) error {
		if refusal == nil {
			a.Note("nonce", s.shares.nonce)
			t.note(a, share)
		}
		return refusal
	})
	if err == nil {
		s.count(t, share)
	}
	return err
}

func (s *slot[P]) count(t *tally, share int) {
	t.given, s.touched = append(t.given, share), clock.Now()
}

// cancel ends the running ceremony. If there is none, a request with a nonce fails, because that
// ceremony may have completed. settle, if not nil, runs once the caller is authorized, and its error
// keeps the ceremony running.
func (s *slot[P]) cancel(c *node.Call, req wire.CeremonyCancel, settle func() error) error {
	if s.shares == nil && req.Nonce == "" {
		return s.read(c, "cancel", policy.Delete)
	}
	err := step(s.node, c, s.operation("cancel"), policy.Delete, func(a *gate.Admission) error {
		if err := s.mayCancel(c, a, s.shares, req); err != nil || settle == nil {
			return err
		}
		return settle()
	})
	if err == nil {
		s.end("cancelled by " + describeCaller(c))
	}
	return err
}

// mayCancel checks a request to discard the progress in t. A caller without a token must show a
// current share, unless the ceremony itself has seen neither a token nor a share.
func (s *slot[P]) mayCancel(c *node.Call, a *gate.Admission, t *tally, req wire.CeremonyCancel) error {
	if req.Nonce != "" {
		if err := s.checkNonce(t, req.Nonce); err != nil {
			return err
		}
	}
	a.Note("nonce", s.shares.nonce)
	if c.Token != nil || !s.hasToken && len(s.shares.given) == 0 {
		return nil
	}
	if req.Key.Reveal() == "" {
		return errs.Errorf(errs.PermissionDenied, "permission denied: canceling this %s needs a token with sudo, or one of the current shares", s.name)
	}
	info, err := s.shares.record.Check(savedtext.Secret(req.Key.Reveal()))
	a.Note("share", fmt.Sprint(info.Index))
	return err
}

// status describes the progress in t, which is nil if nothing is being counted.
func (s *slot[P]) status(t *tally) wire.CeremonyStatus {
	out := wire.CeremonyStatus{Node: s.node.Store.Identity().NodeID, Previous: s.previous, Required: s.node.Machine.SharesRecord().Threshold}
	if t != nil {
		out.Started, out.Nonce, out.StartedBy, out.Expires = true, t.nonce, s.startedBy, s.touched.Add(idleLimit).UTC().Truncate(time.Second)
		out.Progress, out.Required, out.Given = len(t.given), t.required, slices.Sorted(slices.Values(t.given))
	}
	return out
}

// read authorizes and audits a request that changes nothing. A flood of such requests without a
// token is only counted, like requests for the seal status.
func (s *slot[P]) read(c *node.Call, verb string, need policy.Capability) error {
	if c.Token == nil && !s.reads.Allow() {
		s.node.Count(s.operation(verb))
		return s.node.Confirm(c)
	}
	return step(s.node, c, s.operation(verb), need, func(*gate.Admission) error { return nil })
}
