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
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/raftstore"
)

// buildFunc validates a request and returns its command, or nil if nothing needs to change.
type buildFunc = func(a *gate.Admission) (state.Command, error)

// Write runs an operation that changes the replicated state, and returns the state machine's result. After a success,
// c.View includes the change.
//
// A request that is retried with an idempotency key returns the first result; see [Call.Idempotent]. If a concurrent
// change invalidated the command, the state is unchanged and the error satisfies errs.IsStale.
func (n *Node) Write(ctx context.Context, c *Call, op Operation, build buildFunc) (any, error) {
	began := raftstore.BootTime()

	// Catch up with the leader, and check the caller's token and policies.
	if err := n.Fence(ctx, c); err != nil {
		n.Reject(c.Origin, c, err)
		return nil, err
	}
	a, err := n.Admit(c, op)
	if err != nil {
		return nil, err
	}

	if c.EarlierResult() != nil {
		return n.repeatResult(ctx, c, a)
	}

	// Build the command.
	cmd, err := n.prepare(ctx, c, a, build)
	if n.NeedsLatest(c, err) {
		return nil, errs.Stale(err)
	}
	if c.Once != nil {
		a.Note("idempotent", "first")
	}
	if err != nil {
		return nil, n.Finish(c, a, err)
	}

	// If there is nothing to change, an earlier request may have made the change, which must first reach every node.
	if cmd == nil {
		if c.SkipsBarrier {
			return nil, n.Finish(c, a, nil)
		}
		if c.Once == nil {
			return nil, n.Finish(c, a, n.AwaitBarrier(ctx, c))
		}
		a.Note(wire.AuditUnchanged, "true") // commit still has to store the idempotency key
	}

	// Record the intent. From here on, every path records an outcome.
	proposal := random.ProposalID()
	if err := a.Intent(hex.EncodeToString(proposal)); err != nil {
		return nil, translate.Error(err)
	}
	if err := cmp.Or(checkAbandoned(ctx, began), n.confirmWrite(c)); err != nil {
		return nil, cmp.Or(n.Record(a, err), err)
	}

	// Commit the command, and record the outcome.
	result, err := n.commit(ctx, c, a, proposal, cmd)
	if err == nil {
		err = op.afterCommit(a, result)
	}
	return result, n.recordOutcome(c, a, op, err)
}

// repeatResult responds to a retry with the result of the first request (invariant 5: a retried request takes effect
// only once). The first request may still be waiting for the revocation barrier, so the retry waits too.
func (n *Node) repeatResult(ctx context.Context, c *Call, a *gate.Admission) (any, error) {
	result, _, err := c.Repeated(a)
	if err == nil {
		err = n.AwaitBarrier(ctx, c)
	}
	return result, n.Finish(c, a, err)
}

// prepare builds the command in a form that every node understands (invariant 10: a new command or field needs a
// feature level). It returns a nil command if nothing needs to change.
func (n *Node) prepare(ctx context.Context, c *Call, a *gate.Admission, build buildFunc) (state.Command, error) {
	cmd, err := build(a)
	if err != nil {
		return nil, translate.Error(err)
	}
	if cmd == nil {
		// This node's state may be stale. For example, a deposed leader may never have seen the token that it is asked
		// to revoke. Ask for a retry on the latest state.
		c.NoteMissing()
		return nil, nil
	}

	cmd = state.At(cmd, c.View.Membership.Level)
	return cmd, translate.Error(n.Replica.AwaitLevel(ctx, cmd))
}

// confirmWrite makes the last checks that the state machine can't make itself (invariant 7: a command has no effect if
// its caller has lost access).
func (n *Node) confirmWrite(c *Call) error {
	if c.Login != nil { // a command can name a token, but not a role ID and secret ID
		return n.Confirm(c)
	}

	latest := n.Replica.View()
	if latest == nil { // the node is sealed, so the proposal will fail
		return nil
	}
	return c.confirmForOlderCluster(latest)
}

// confirmForOlderCluster stands in for two checks that the state machine lacks below feature.MountCheck: that a
// console session's token still exists, and that the mount hasn't moved.
func (c *Call) confirmForOlderCluster(latest *replica.View) error {
	if min(latest.Membership.Level, c.View.Membership.Level) >= feature.MountCheck {
		return nil
	}

	if c.Token != nil {
		token := cmp.Or(latest.Token(c.Token.Hash), c.Token)
		if !access.TokenAlive(latest, token, c.Now()) {
			return errs.InvalidToken
		}
	}
	if err := c.confirmMount(latest); err != nil {
		return errs.Stale(err)
	}
	return nil
}

// commit proposes cmd and waits for its result, even if the client disconnects. The proposal names the caller, its
// policies, and the mount, so that the state machine can reject it if they have changed; see state.State.CheckCaller.
//
// A nil cmd stores only the idempotency key. Without that key, a retry would run again, and could undo another caller's
// later change.
func (n *Node) commit(ctx context.Context, c *Call, a *gate.Admission, id []byte, cmd state.Command) (any, error) {
	ctx, cancel := replica.Detach(ctx)
	defer cancel()

	unchanged := cmd == nil
	if unchanged {
		cmd = &clusterstate.Tick{}
	}
	done, err := n.Proposer.ProposeFor(ctx, &state.Numbered{
		Proposal: id,
		Once:     c.Once,
		Caller:   c.Authority(),
		Rights:   c.Rights(),
		Mount:    c.MountBasis(),
		Command:  cmd,
	})

	c.Replayed = done.Replayed
	if done.Replayed || errors.Is(err, errs.IdempotencyMismatch) || errors.Is(err, errs.IdempotencySpent) {
		a.Note("idempotent", "repeated") // a concurrent request used the idempotency key first
	}
	if err != nil {
		return done.Result, err
	}

	if unchanged {
		if err := n.AwaitBarrier(ctx, c); err != nil {
			return done.Result, err
		}
	}
	c.Committed(done)
	return done.Result, nil
}

// afterCommit runs the operation's optional callbacks.
func (op Operation) afterCommit(a *gate.Admission, result any) error {
	if op.NoteResult != nil {
		op.NoteResult(a)
	}
	if op.Then != nil {
		return translate.Error(op.Then(a, result))
	}
	return nil
}

// recordOutcome audits a proposed write that ended with opErr, and returns the error for the client.
//
// A committed write is never reported as failed just because its outcome can't be recorded (invariant 5: an unknown
// outcome is reported as unknown). The client gets a warning if the record is delayed, and errs.OutcomeUnknown if the
// record is lost.
func (n *Node) recordOutcome(c *Call, a *gate.Admission, op Operation, opErr error) error {
	auditErr := n.Record(a, opErr)
	if translate.IsConflict(opErr) {
		return errs.Stale(opErr)
	}
	if opErr != nil || auditErr == nil {
		return opErr
	}

	if op.Then != nil { // the response has used a key, so it needs a durable record (invariant 1)
		err := errs.Errorf(errs.OutcomeUnknown,
			"the change is done, but its response is withheld, because the audit log cannot be written")
		n.Withhold(c, err)
		return err
	}
	return c.WarnUnrecorded("the change", auditErr)
}

// Committed sets the call's view to the state that its write produced, so that the response
// reflects the write.
func (c *Call) Committed(done machine.Applied) {
	c.View = c.View.WithState(done.State)
	c.Replayed = done.Replayed
	c.barrier = done.Barrier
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
	if n.NeedsLatest(c, err) { // the request will be retried on the latest state, and waits then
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

// Authority returns the hash of the token that must still exist when this call's command is
// applied. Normally this is the caller's token. The result is nil if no token is required, as for a
// login. For a batch token it is the encoded authstate.Batch.
//
// A limited-use token can run out of uses while its requests are still running. Clusters at
// feature.ExhaustedTokens or above keep the token for a while, so those requests have time to finish. Older
// clusters delete it at once, so there Authority returns the hash of the parent token, if any.
func (c *Call) Authority() []byte {
	switch {
	case c.Token == nil:
		return nil
	case c.Token.Batch() != nil:
		return c.Token.Batch().Encode()
	case c.UseConsumed && c.View.Membership.Level < feature.ExhaustedTokens:
		return c.Token.Parent
	}
	return c.Token.Hash
}

// Rights returns the revision of the policies that authorized the call. A write carries it in
// state.Numbered, so that the state machine can detect a policy change in the meantime.
func (c *Call) Rights() uint64 {
	if c.Token == nil || c.authView.Membership.Level < feature.PolicyIndex {
		return 0
	}
	return c.authView.Rights(c.Token)
}

// MountBasis returns the call's state.Numbered.Mount.
func (c *Call) MountBasis() []byte {
	if c.mount == nil || c.View.Membership.Level < feature.MountCheck {
		return nil
	}
	return state.MountBasis(c.mount)
}
