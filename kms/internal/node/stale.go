package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
)

// absences are the refusals for want of something that a newer state may have. What
// only barrier-class commands bring needs no place here: no node serves from before
// them.
var absences = []*errs.Error{
	errs.InvalidToken, errs.InvalidCredentials, errs.TokenNotFound, errs.NotFound, errs.NoMount, errs.KeyNotFound, errs.KeyDeleted, errs.VersionTooNew,
	errs.IssuerNotFound, errs.ProfileNotFound, errs.NoSigningKey,
}

func absent(err error) bool {
	return err != nil && slices.ContainsFunc(absences, func(e *errs.Error) bool { return errors.Is(err, e) })
}

// NoteMissing notes that the answer says, of an item or in a verdict, that something is
// not there.
func (c *Call) NoteMissing() { c.missed = true }

// NoteItemError calls NoteMissing if the error of a batch item is for a missing record.
func (c *Call) NoteItemError(err error) { c.missed = c.missed || absent(err) }

// NeedsLatest says whether a call that ends with err, or with an answer that says that
// something is not there, has to be decided again.
func (n *Node) NeedsLatest(c *Call, err error) bool {
	return !c.Fenced && (absent(err) || err == nil && c.missed) && n.Replica.MayBeStale()
}

// Demand is how new the state has to be on which a request is decided.
type Demand struct {
	Index  uint64 // of the state, at least; 0 for any that the lease allows
	Latest bool   // what any node acknowledged before this call must be in it
	Late   bool   // the request works even while the audit log cannot be written: see BeginUnaudited
	After  *Call  // the same request, which is decided again; nil for none
}

// BeginAt is Begin on a state that is as new as is asked for. It waits a second for
// it at most. Errors: errs.NoLease where this node's state is too old, or the leader
// does not say how new it has to be; errs.IndexUnknown where the log of the leader is not
// as long; those of Begin.
func (n *Node) BeginAt(ctx context.Context, o Origin, d Demand) (*Call, error) {
	latest := d.Latest && n.Replica.MayBeStale()
	if n.Replica.View() != nil && (latest || d.Index > n.Replica.StateIndex()) {
		if err := n.Replica.AwaitFresh(ctx, d.Index, latest); err != nil {
			return nil, err
		}
	}
	begin := n.Begin
	if d.Late {
		begin = n.BeginUnaudited
	}
	c, err := begin(o)
	if err != nil {
		return nil, err
	}
	c.Fenced = d.Latest
	if d.After != nil {
		c.RateChecked = d.After.RateChecked
		if d.After.Counted { // its use is spent, and serves this decision too
			c.Token, c.Login, c.Counted, c.Caller = d.After.Token, d.After.Login, true, d.After.Caller
		}
	}
	return c, nil
}

// StateIndex is the index of the state that a call was decided on: of its write, if
// it made one. A later request is decided on no earlier one, on any node, if it asks
// for that index: see Demand.
func (c *Call) StateIndex() uint64 { return c.View.Index }

// MoveTo has a call go on from a state that one of its own commands left, which is
// newer than all that was acknowledged before the call.
func (n *Node) MoveTo(c *Call, done machine.Applied) {
	if v := n.Replica.View(); v != nil && done.State != nil && v.Index >= done.State.Index {
		c.View, c.Fenced = v, true
	}
}

// Fence lets a follower see what the leader has, before it decides anything that it
// asks the leader to write: what was acknowledged anywhere before this call is in
// the call's view afterwards.
func (n *Node) Fence(ctx context.Context, c *Call) error {
	if n.Replica.RemoteLeader() == "" || c.Fenced {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, fenceTime)
	defer cancel()
	index, err := n.Replica.LeaderIndex(ctx)
	if err == nil {
		err = n.Replica.AwaitIndex(ctx, index)
	}
	v := n.Replica.View()
	if err != nil || v == nil {
		return n.Replica.LeaderIndexError(err)
	}
	c.View, c.Fenced = v, true
	return nil
}

// fenceTime bounds how long a follower waits for the leader's word.
const fenceTime = 4 * time.Second

// Refresh moves a call that writes to the newest view: the state it changes is
// the one it looks at, under the key's lock.
func (n *Node) Refresh(c *Call) {
	if v := n.Replica.View(); v != nil {
		c.View = v
	}
}
