package node

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore"
)

// Write runs an operation that changes replicated state, and returns the state machine's result. It
// checks policy, calls build, syncs an intent record to the audit log, commits the command and
// audits the outcome. build validates the request and returns the command, or nil if nothing needs
// to change.
//
// A request repeated under an idempotency key returns the first result; see Call.Idempotent. If a
// concurrent change invalidated the command, the state is unchanged and the error satisfies
// errs.IsStale.
//
// If the command commits while the audit log is unavailable, Write succeeds with a warning. The
// outcome record is then written when the audit log recovers. If the audit disk has failed
// permanently, Write returns errs.OutcomeUnknown, because the audit log will never show an outcome.
// It does so in both cases if the operation has a Then.
func (n *Node) Write(ctx context.Context, c *Call, op Operation, build func(a *gate.Admission) (state.Command, error)) (any, error) {
	began := raftstore.BootTime()
	if err := n.Fence(ctx, c); err != nil {
		n.Reject(c.Origin, c, err)
		return nil, err
	}
	a, err := n.Admit(c, op)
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
		// This node sees nothing to change, but its state may be stale. For example, a deposed
		// leader may never have seen the token that it is asked to revoke. Ask for a retry on the
		// latest state.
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
	if cmd == nil && c.SkipsBarrier {
		return nil, n.Finish(c, a, nil)
	}
	// Even a write that changes nothing waits in AwaitBarrier. An earlier request may have made the
	// same change, and that change may not have reached every node yet.
	unchanged := cmd == nil
	if unchanged && c.Once == nil {
		return nil, n.Finish(c, a, n.AwaitBarrier(ctx, c))
	}
	if unchanged {
		// Commit a no-op to store the idempotency key. Without the key, a retry would run again and
		// could undo another caller's later change.
		cmd = &clusterstate.Tick{}
		a.Note(wire.AuditUnchanged, "true")
	}
	id := random.ProposalID()
	if err := translate.Error(a.Intent(hex.EncodeToString(id))); err != nil {
		return nil, err
	}
	if err := cmp.Or(checkAbandoned(ctx, began), n.confirmWrite(c)); err != nil {
		return nil, cmp.Or(n.Record(a, err), err)
	}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	done, err := n.Proposer.ProposeFor(ctx, &state.Numbered{Proposal: id, Once: c.Once, Caller: c.Authority(), Rights: c.Rights(), Mount: c.MountBasis(), Command: cmd})
	if c.Replayed = done.Replayed; c.Replayed || errors.Is(err, errs.IdempotencyMismatch) || errors.Is(err, errs.IdempotencySpent) {
		a.Note("idempotent", "repeated") // a concurrent request used the idempotency key first
	}
	if unchanged && err == nil {
		err = n.AwaitBarrier(ctx, c)
	}
	if err == nil {
		c.Committed(done)
		if op.NoteResult != nil {
			op.NoteResult(a)
		}
		if op.Then != nil {
			err = translate.Error(op.Then(a, done.Result))
		}
	}
	switch closeErr := n.Record(a, err); {
	case closeErr == nil || err != nil:
	case op.Then != nil:
		err = errs.Errorf(errs.OutcomeUnknown, "the change is done, but its response is withheld, because the audit log cannot be written")
		n.Withhold(c, err)
	default:
		err = c.WarnUnrecorded("the change", closeErr)
	}
	if translate.IsConflict(err) {
		err = errs.Stale(err)
	}
	return done.Result, err
}

// Committed sets the call's view to the state that its write produced, so that the response
// reflects the write.
func (c *Call) Committed(done machine.Applied) {
	c.barrier, c.Replayed, c.View = done.Barrier, done.Replayed, c.View.WithState(done.State)
	c.MustFinish()
}

// Everywhere reports whether the call waited until its write was effective on every node (the
// revocation barrier). It also returns how long that wait took.
func (c *Call) Everywhere() (took time.Duration, everywhere bool) {
	return c.barrier.Took, c.barrier.Everywhere
}

// AwaitBarrier waits for the revocation barrier: it returns once no node serves from a state older
// than the call's view.
//
// Call it when the requested change turns out to have been made already. For example, a second
// revocation of a token must not return before the first is effective everywhere. The node cannot
// tell how recent the first one was, so it always waits.
func (n *Node) AwaitBarrier(ctx context.Context, c *Call) error {
	if err := n.Confirm(c); err != nil {
		return err // the client gets this error instead of a success, so there is no need to wait for other nodes
	}
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	return n.Proposer.AwaitRevocationBarrier(ctx, c.View.Index)
}

// AfterBarrier waits as AwaitBarrier does and then returns err. Use it when the target of a
// revocation or deletion is not found, because scripts take that error to mean that the target is
// gone on every node.
func (n *Node) AfterBarrier(ctx context.Context, c *Call, err error) error {
	if n.NeedsLatest(c, err) { // err may be due to stale state; the request is retried on the latest state, and waits then
		return err
	}
	return cmp.Or(n.AwaitBarrier(ctx, c), err)
}

// AbandonAfter is how long a write request must have waited before checkAbandoned may drop it
// because its client has disconnected.
const AbandonAfter = time.Second

// checkAbandoned returns errs.Busy if a write is older than AbandonAfter and its client has
// disconnected. It runs before the write is proposed.
//
// This matters when a node is paused, as during a virtual machine migration. Its clients time out
// and continue on other nodes. When the node resumes, their old requests must not undo their newer
// changes.
//
// A recent write always proceeds: a client that seems disconnected may have half-closed the
// connection and still be waiting for the response.
func checkAbandoned(ctx context.Context, began time.Duration) error {
	if raftstore.BootTime()-began < AbandonAfter {
		return nil
	}
	clock.Sleep(ctx, 10*time.Millisecond) // give the server time to notice a closed connection
	if !errors.Is(ctx.Err(), context.Canceled) {
		return nil
	}
	return errs.Errorf(errs.Busy, "the client disconnected before the write started; nothing was written")
}

// confirmWrite runs just before a write is proposed, and rechecks what the state machine cannot: a
// role id and secret id in place of a token and, below state.MountCheckLevel, the mount and a console
// session whose token is gone. An error for the mount satisfies errs.IsStale.
func (n *Node) confirmWrite(c *Call) error {
	if c.Login != nil {
		return n.Confirm(c)
	}
	v := n.Replica.View()
	if v == nil || v.Membership.Level >= state.MountCheckLevel && c.View.Membership.Level >= state.MountCheckLevel {
		return nil
	}
	if c.Token != nil && !access.TokenAlive(v, cmp.Or(v.Token(c.Token.Hash), c.Token), c.Now()) {
		return errs.InvalidToken
	}
	if err := c.stillMounted(v); err != nil {
		return errs.Stale(err)
	}
	return nil
}

// Authority returns the hash of the token that must still exist when this call's command is
// applied. Normally this is the caller's token. The result is nil if no token is required, as for a
// login. For a batch token it is the encoded authstate.Batch.
//
// A limited-use token can run out of uses while its requests are still running. Clusters at
// exhaustedLevel or above keep the token for a while, so those requests have time to finish. Older
// clusters delete it at once, so there Authority returns the hash of the parent token, if any.
func (c *Call) Authority() []byte {
	switch {
	case c.Token == nil:
		return nil
	case c.Token.Batch() != nil:
		return c.Token.Batch().Encode()
	case c.UseConsumed && c.View.Membership.Level < exhaustedLevel:
		return c.Token.Parent
	}
	return c.Token.Hash
}

// Rights returns the revision of the policies that authorized the call. A write carries it in
// state.Numbered, so that the state machine can detect a policy change in the meantime.
func (c *Call) Rights() uint64 {
	if c.Token == nil || c.authView.Membership.Level < exhaustedLevel {
		return 0
	}
	return c.authView.Rights(c.Token)
}

// MountBasis returns the call's state.Numbered.Mount.
func (c *Call) MountBasis() []byte {
	if c.mount == nil || c.View.Membership.Level < state.MountCheckLevel {
		return nil
	}
	return state.MountBasis(c.mount)
}
