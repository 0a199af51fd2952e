package replica

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/raftstore"
)

// WriteTimeout is the timeout for a write that has no deadline of its own. A proposed write
// continues even if the client disconnects, so that its outcome can be audited.
const WriteTimeout = 10 * time.Second

// electionTimeout is how long a write waits for an election.
const electionTimeout = 4 * time.Second

// resubmitFor limits how long a proposal is retried. The state machine remembers proposal IDs for
// twice this time, so it always recognizes a retry as a duplicate.
const resubmitFor = 5 * time.Minute

// Propose commits a command and returns the state machine's result. If leadership changes, it
// retries until ctx ends. The state machine recognizes retries by id, so the command takes effect
// only once.
//
// errs.Sealed, errs.NoLeader and errs.Busy mean that the command was not applied.
// errs.OutcomeUnknown means that it may have been. If the state machine refuses the command, its
// error is returned.
func (p *Proposer) Propose(ctx context.Context, id []byte, cmd state.Command) (machine.Applied, error) {
	return p.ProposeFor(ctx, &state.Numbered{Proposal: id, Command: cmd})
}

// ProposeFor is like Propose, but acts on behalf of an API client. The Proposal and Command fields
// are required. The Once field holds an optional idempotency key, and the Caller field holds the
// hash of the client's token. If that token no longer exists when the command is applied, the error
// is errs.InvalidToken.
func (p *Proposer) ProposeFor(ctx context.Context, n *state.Numbered) (machine.Applied, error) {
	return resubmit(ctx, p.awaitLeader, func(again bool) (machine.Applied, error) {
		attempt := *n
		attempt.Again = again
		return p.Submit(ctx, &attempt)
	})
}

// resubmit retries a proposal until its outcome is known or ctx ends. Between attempts, the await
// callback blocks until a retry makes sense, or returns false to give up.
//
// Retries also stop after resubmitFor, because a retry could apply the command twice once the state
// machine has forgotten the proposal ID. A deadline on ctx cannot enforce this limit, because Go's
// timers stop while the host is suspended.
func resubmit(ctx context.Context, await func(context.Context) bool, try func(again bool) (machine.Applied, error)) (machine.Applied, error) {
	began := raftstore.BootTime()
	done, err := try(false)
	if !errors.Is(err, errs.OutcomeUnknown) {
		return done, err
	}
	for unknown := err; ctx.Err() == nil && await(ctx) && raftstore.BootTime()-began < resubmitFor; {
		done, err = try(true)
		switch translate.Outcome(err) {
		case audit.OutcomeUnknown:
			unknown = err
		case audit.OutcomeFailed:
			// This attempt certainly failed, but an earlier one may have succeeded. Keep trying
			// after errs.NoLeader: this node may not know the new leader yet.
			if !errors.Is(err, errs.NoLeader) {
				return machine.Applied{}, unknown
			}
			err = unknown
		default:
			return done, err
		}
	}
	return machine.Applied{}, err
}

// awaitElection is awaitLeader limited to electionTimeout.
func (p *Proposer) awaitElection(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	return p.awaitLeader(ctx)
}

// awaitLeader waits until a leader is known. It returns false if ctx ends or the node is sealing or
// stopping.
func (p *Proposer) awaitLeader(ctx context.Context) bool {
	for ctx.Err() == nil && !p.replica.Closing.Load() && !p.replica.Sealing.Load() && p.replica.View() != nil {
		clock.Sleep(ctx, 10*time.Millisecond) // sleep before checking, so that the caller's retry loop cannot spin
		if p.Leading() || p.replica.RemoteLeader() != "" {
			return ctx.Err() == nil
		}
	}
	return false
}

// Submit commits a command once, locally or through the leader. If there is no leader, it waits for an
// election. For a revocation or similar command, it also waits until no node serves from an older
// state.
func (p *Proposer) Submit(ctx context.Context, n *state.Numbered) (machine.Applied, error) {
	if p.replica.RemoteLeader() == "" && !p.Leading() && p.replica.HasPeers() && !p.awaitElection(ctx) {
		return machine.Applied{}, p.replica.WhyNotServing()
	}
	if leader := p.replica.RemoteLeader(); leader != "" {
		done, err := p.forward(ctx, leader, n)
		if !errors.Is(err, errBecameLeader) {
			return done, err
		}
	}
	done, err := p.commit(ctx, n)
	if err == nil && state.NeedsBarrier(n.Command, done.Result) {
		done.Barrier, err = p.runRevocationBarrier(ctx, p.barrierIndex(n.Command, done))
	}
	return done, err
}

// commit gives a command its sequence number and timestamp, encrypts it, submits it to raft and
// waits for the result. Any sequence number or timestamp already in n is ignored.
func (p *Proposer) commit(ctx context.Context, n *state.Numbered) (machine.Applied, error) {
	if err := p.replica.levelAllows(n.Command); err != nil {
		return machine.Applied{}, err
	}
	if fault := p.store.LogFault(); fault != nil {
		return machine.Applied{}, errs.Errorf(errs.NoLeader, "the leader can't store writes because %s", fault)
	}
	p.awaitClockComparison(ctx)
	numbered := *n
	if v := p.replica.View(); v == nil || v.Membership.Level < feature.CommandCaller {
		numbered.Caller = nil // at this feature level, a node may run a build that cannot decode Caller
	}
	if err := p.lockNumbering(ctx); err != nil {
		return machine.Applied{}, err
	}
	if p.numbering.bar == nil || p.replica.Sealing.Load() {
		p.numbering.Unlock()
		return machine.Applied{}, errs.Sealed
	}
	if !p.leadingLocked() {
		p.numbering.Unlock()
		return machine.Applied{}, errs.NoLeader
	}
	if err := ctx.Err(); err != nil {
		p.numbering.Unlock()
		return machine.Applied{}, errs.Errorf(errs.Busy,
			"the request timed out while waiting behind other writes; nothing was written, so try again")
	}
	now, err := p.replica.timestamp()
	if err != nil {
		p.numbering.Unlock()
		return machine.Applied{}, err
	}
	at := clusterstate.Clock{Now: now}
	if v := p.replica.View(); v != nil {
		at = v.ClockAt(now)
	}
	numbered.Command = p.datedUntilNow(n.Command, now, at)
	p.numbering.seq++ // an error below skips this sequence number, which is harmless
	numbered.Epoch, numbered.Seq, numbered.At = p.numbering.epoch, p.numbering.seq, at.Now
	numbered.Ahead = at.Ahead
	entry, err := p.sealCommandLocked(&numbered)
	if err != nil {
		p.numbering.Unlock()
		return machine.Applied{}, translate.Error(err)
	}
	// Enqueue while holding the lock, so that commands enter the raft log in sequence order. Every
	// node would halt on applying an out-of-order command.
	proposal := p.store.Enqueue(entry)
	p.numbering.Unlock()
	result, err := proposal.Wait(ctx)
	if err != nil {
		return machine.Applied{}, translate.Error(translate.Repeated(err))
	}
	done, ok := result.(machine.Applied)
	if !ok {
		return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "the node was sealed during the write, which may "+
			"or may not take effect; unseal the node, and check before you retry")
	}
	return done.FirstResult(), nil
}

func (p *Proposer) sealCommand(n *state.Numbered) ([]byte, error) {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	if p.numbering.bar == nil {
		return nil, errs.Sealed
	}
	return p.sealCommandLocked(n)
}

func (p *Proposer) sealCommandLocked(n *state.Numbered) ([]byte, error) {
	plain := *n
	var clearParts []logentry.Part
	plain.Command, clearParts = machine.SplitClear(n.Command)
	clear, err := state.Encode(&plain)
	if err != nil {
		return nil, err
	}
	// Check that the command decodes. Every node would halt on a log entry that it cannot decode.
	if _, err := state.Decode(clear); err != nil {
		return nil, err
	}
	sealed, err := p.numbering.bar.Seal(machine.CommandName, clear)
	if err != nil {
		return nil, err
	}
	return logentry.EncodeEntry(append(clearParts, logentry.Part{Kind: logentry.PartCommand, Data: sealed})...), nil
}

// Detach returns a context that has the deadline of ctx but is not canceled with it. If ctx has no
// deadline, WriteTimeout applies.
func Detach(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(WriteTimeout)
	}
	return context.WithDeadline(context.WithoutCancel(ctx), deadline)
}

// datedUntilNow corrects for clock skew in a command that revokes all tokens issued up to now. A
// node with a fast clock may already have issued tokens with later timestamps. The returned command
// revokes those tokens too. Other kinds of command are returned unchanged.
func (p *Proposer) datedUntilNow(cmd state.Command, wall int64, at clusterstate.Clock) state.Command {
	d, ok := cmd.(state.Dating)
	if !ok || p.replica.levelAllows(d.DatedUntil(1)) != nil {
		return cmd
	}

	// A large step changed the distance, so the distance doesn't apply to the tokens from before that step.
	recent, beforeStep := p.store.Leases().DatedUntil()
	until := max(recent+at.Ahead, beforeStep)
	if until <= wall+at.Ahead {
		return cmd
	}
	return d.DatedUntil(until / int64(time.Second))
}
