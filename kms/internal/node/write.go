package node

import (
	"context"
	"encoding/hex"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// impatience is how old a write is at least whose client may have given up.
const impatience = time.Second

// abandoned refuses a write that is not proposed yet when its client has hung up. A node that
// was paused, such as a virtual machine that is moved, resumes its requests where they were.
// Their clients have timed out and asked other nodes, whose later changes must not be undone.
// A younger write is carried out: its client may have closed one direction of the connection
// only. Error: errs.Busy.
func abandoned(ctx context.Context, began time.Duration) error {
	if raftstore.BootTime()-began < impatience {
		return nil
	}
	clock.Sleep(ctx, 10*time.Millisecond) // the end of the connection may not be noticed yet
	if !errors.Is(ctx.Err(), context.Canceled) {
		return nil
	}
	return errs.Errorf(errs.Busy, "the client hung up before the write was begun; nothing was written")
}

// Write runs a verb that changes the cluster: policy, then build, which checks
// the request and makes the command, then a durable intent, the proposal, and a
// record of the outcome. The result is the state machine's.
//
// A request that was carried out before under the same idempotency key changes
// nothing and has the result of the first: see Call.Idempotent.
//
// If what the request was decided on changed before the command was applied, nothing was
// written, and the error is Doubted.
//
// If the outcome cannot be recorded after the write was done, the answer is a
// success with a warning: the intent is on disk, and the outcome follows when the
// log can be written again. Where it never will, because the disk failed, the answer is
// errs.OutcomeUnknown, which is what the log says too.
func (n *Node) Write(ctx context.Context, c *Call, v Verb, build func(a *gate.Admission) (state.Command, error)) (any, error) {
	began := raftstore.BootTime()
	if err := n.Fence(ctx, c); err != nil {
		n.Reject(c.Origin, c, err)
		return nil, err
	}
	a, err := n.Admit(c, v)
	if err != nil {
		return nil, err
	}
	if result, again, err := c.Repeated(a); again {
		if err == nil {
			err = n.AwaitBarrier(ctx, c)
		}
		return result, n.Finish(c, a, err)
	}
	cmd, err := build(a)
	if cmd != nil && err == nil {
		cmd = state.At(cmd, c.View.Membership.Level)
		err = n.Replica.AwaitLevel(ctx, cmd)
	}
	if cmd == nil && err == nil {
		// That there is nothing to revoke, or to delete, only the cluster knows: a
		// leader that was replaced may not have seen it being made.
		c.NoteMissing()
	}
	if err = translate.Error(err); n.NeedsLatest(c, err) {
		return nil, errs.Stale(err)
	}
	if c.Once != nil {
		a.Note("idempotent", "first")
	}
	if err != nil {
		return nil, n.Finish(c, a, err)
	}
	unchanged := cmd == nil // but whoever changed it may still be waiting until all nodes know
	if unchanged && c.Once == nil {
		return nil, n.Finish(c, a, n.AwaitBarrier(ctx, c))
	}
	if unchanged {
		// Remembered like a change: the same request, sent again after somebody else changed
		// the record, must not undo that.
		cmd = &state.Tick{}
	}
	id := random.ProposalID()
	if err := translate.Error(a.Intent(hex.EncodeToString(id))); err != nil {
		return nil, err
	}
	if err := errs.First(abandoned(ctx, began), n.confirmCredentials(c)); err != nil {
		return nil, errs.First(n.Record(a, err), err)
	}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	done, err := n.Proposer.ProposeFor(ctx, &state.Numbered{Proposal: id, Once: c.Once, Caller: c.Authority(), Rights: c.Rights(), Command: cmd})
	if c.Replayed = done.Replayed; c.Replayed || errors.Is(err, errs.IdempotencyMismatch) || errors.Is(err, errs.IdempotencySpent) {
		a.Note("idempotent", "repeated") // by a request that was under way at the same time
	}
	if unchanged && err == nil {
		err = n.AwaitBarrier(ctx, c)
	}
	if err == nil {
		c.Committed(done)
	}
	if closeErr := n.Record(a, err); closeErr != nil && err == nil {
		err = c.WarnUnrecorded("the change", closeErr)
	}
	if translate.IsConflict(err) {
		err = errs.Stale(err)
	}
	return done.Result, err
}

// Committed moves the call to the state after its write, from which the response is built.
func (c *Call) Committed(done machine.Applied) {
	c.barrier, c.Replayed, c.View = done.Barrier, done.Replayed, c.View.WithState(done.State)
}

// Everywhere says whether the call's write took something away, and is in force on
// all nodes: no request that begins now, on any of them, is decided without it. took
// is how long the call waited for that after its write was committed.
func (c *Call) Everywhere() (took time.Duration, everywhere bool) {
	return c.barrier.Took, c.barrier.Everywhere
}

// AwaitBarrier has a request that finds done what it asks for return no sooner than the
// one that did it may: what that took away is taken away everywhere. It may be a
// repeat, or somebody else's who revokes the same token. Which command the first one was
// is not remembered, so all of them wait, those for nothing that need not.
func (n *Node) AwaitBarrier(ctx context.Context, c *Call) error {
	if err := n.Confirm(c); err != nil {
		return err // it could not be told anyway
	}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	return n.Proposer.AwaitRevocationBarrier(ctx, c.View.Index)
}

// AfterBarrier is err, which says that what was to be taken away is not there, told no sooner than
// to who took it away: scripts take "not found" for "done".
func (n *Node) AfterBarrier(ctx context.Context, c *Call, err error) error {
	if n.NeedsLatest(c, err) { // it is decided again
		return err
	}
	return errs.First(n.AwaitBarrier(ctx, c), err)
}
