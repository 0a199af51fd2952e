package node

import (
	"context"
	"errors"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/replica"
)

// Stale reads
//
// A follower, or a leader that does not know it was deposed, may lack a write that another node
// just acknowledged. Its serving lease lets such a node use the keys, tokens and other records that
// it has. But the node must not claim that a record does not exist.
//
// When a request finds a record missing, its error is marked with errs.Stale and is not audited.
// Package api retries the request with BeginOptions.Latest, which makes the node catch up with the
// leader first. To rule out a deposed leader, a majority must confirm the leadership after the
// request's arrival.

// BeginOptions are the options of BeginAt.
type BeginOptions struct {
	Index      uint64 // log index that the state must have reached; 0 if the client requires none
	Latest     bool   // the state must include every write that any node has acknowledged so far
	DeferAudit bool   // proceed even if the audit log is unwritable; see BeginUnaudited
	Previous   *Call  // the previous attempt at the same request, or nil
}

// missingErrors lists the "not found" errors that may merely mean that this node is behind. Some
// kinds of record reach every serving node before their creation is acknowledged. Errors about
// those records need not be listed.
var missingErrors = []*errs.Error{
	errs.InvalidToken,
	errs.InvalidCredentials,
	errs.TokenNotFound,
	errs.NotFound,
	errs.NoMount,
	errs.KeyNotFound,
	errs.KeyDeleted,
	errs.VersionTooNew,
	errs.IssuerNotFound,
	errs.ProfileNotFound,
	errs.NoSigningKey,
	errs.InvalidGrant,
	errs.ApprovalRequired,
}

func isMissing(err error) bool {
	return err != nil && slices.ContainsFunc(missingErrors, func(e *errs.Error) bool { return errors.Is(err, e) })
}

// NoteMissing marks a call that did not find some record, for example for one batch item, or that
// lists records whose creation does not wait for all nodes. If the call succeeds or ends in
// errs.LoginRefused, and this node may be behind, it is retried on the latest state.
func (c *Call) NoteMissing() { c.missed = true }

// NoteItemError calls NoteMissing if the error of a batch item is for a missing record.
func (c *Call) NoteItemError(err error) { c.missed = c.missed || isMissing(err) }

// NeedsLatest reports whether a call that ended with err must be retried on the latest state, because it would report
// a record as missing although this node may be behind (invariant 6: no node responds from a state that may be stale).
func (n *Node) NeedsLatest(c *Call, err error) bool {
	return !c.Fenced && c.reportsMissing(err) && n.Replica.MayBeStale()
}

// reportsMissing reports whether the response to a call that ended with err depends on the absence of a record.
func (c *Call) reportsMissing(err error) bool {
	if isMissing(err) {
		return true
	}
	mayDependOnLookup := err == nil || errors.Is(err, errs.LoginRefused)
	return c.missed && mayDependOnLookup
}

// BeginAt is like Begin, but first waits briefly for the state to be as recent as opts
// requires. Besides Begin's errors, it returns errs.NoLease if the node stays behind or the leader
// does not respond, and errs.IndexUnknown if opts.Index is beyond the leader's raft log.
//
// A request to seal the node begins even without a lease; see seal.go.
func (n *Node) BeginAt(ctx context.Context, o Origin, opts BeginOptions) (*Call, error) {
	if o.isSeal() {
		return n.beginSeal(ctx, o, opts)
	}

	askLeader := opts.Latest && n.Replica.MayBeStale()
	mustWait := askLeader || opts.Index > n.Replica.StateIndex()
	if mustWait && n.Replica.View() != nil {
		if err := n.Replica.AwaitFresh(ctx, opts.Index, askLeader); err != nil {
			return nil, err
		}
	}

	begin := n.Begin
	if opts.DeferAudit {
		begin = n.BeginUnaudited
	}
	c, err := begin(o)
	if err != nil {
		return nil, err
	}

	c.Fenced = opts.Latest
	if opts.Previous != nil {
		c.continueFrom(opts.Previous)
	}
	return c, nil
}

// continueFrom keeps a second attempt at a request from counting against a rate limit or a use limit again. It leaves
// authView unset, so Reauthenticate still checks the caller.
func (c *Call) continueFrom(previous *Call) {
	c.RateChecked = previous.RateChecked
	c.Kept = previous.Kept
	c.keepWaiting = previous.keepWaiting

	if previous.UseConsumed {
		c.UseConsumed = true
		c.Token = previous.Token
		c.Login = previous.Login
		c.Caller = previous.Caller
	}
}

// StateIndex returns the index of the state that the call read or wrote. A later request that
// passes it as BeginOptions.Index sees at least that state, on any node.
func (c *Call) StateIndex() uint64 { return c.View.Index }

// MoveTo advances the call to the latest view after the call has committed a command. That view
// includes the command, and therefore every write acknowledged before the call.
func (n *Node) MoveTo(c *Call, done machine.Applied) {
	if v := n.Replica.View(); v != nil && done.State != nil && v.Index >= done.State.Index {
		c.View = v
		c.Fenced = true
	}
}

// Fence brings a follower up to date with the leader. Call it before building a command. Afterwards
// c.View includes every write that was acknowledged before c began.
func (n *Node) Fence(ctx context.Context, c *Call) error {
	if n.Replica.RemoteLeader() == "" || c.Fenced {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, replica.FenceTimeout)
	defer cancel()
	index, err := n.Replica.LeaderIndex(ctx)
	if err == nil {
		err = n.Replica.AwaitIndex(ctx, index)
	}
	v := n.Replica.View()
	if err != nil || v == nil {
		return n.Replica.LeaderIndexError(err)
	}
	c.View = v
	c.Fenced = true
	return nil
}

// Refresh moves the call to this node's latest view. A write calls it after taking a lock, to see
// the changes of the previous holder.
func (n *Node) Refresh(c *Call) {
	if v := n.Replica.View(); v != nil {
		c.View = v
	}
}
