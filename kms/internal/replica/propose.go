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
	"github.com/signet-kms/signet/raftstore"
)

// Propose commits a command under the proposal id and returns the state machine's
// result. When leadership is lost under way it is proposed again, under the same
// id, until ctx ends: the state knows the id, so it takes effect once. Errors:
// errs.Sealed, errs.NoLeader and errs.Busy when it certainly did not happen,
// errs.OutcomeUnknown when it may have, and the refusals of the state machine.
func (p *Proposer) Propose(ctx context.Context, id []byte, cmd state.Command) (machine.Applied, error) {
	return p.ProposeFor(ctx, &state.Numbered{Proposal: id, Command: cmd})
}

// ProposeFor is propose for a command that somebody asked for: n has its Proposal and
// Command, its Once if it is to take effect once, and the Caller whose token authorised
// it, who must still be one when it is applied. Further error: errs.InvalidToken.
func (p *Proposer) ProposeFor(ctx context.Context, n *state.Numbered) (machine.Applied, error) {
	return resubmit(ctx, p.awaitLead, func(again bool) (machine.Applied, error) {
		asked := *n
		asked.Again = again
		return p.submit(ctx, &asked)
	})
}

// resubmitFor is half of the time for which the state remembers a proposal.
const resubmitFor = 5 * time.Minute

// resubmit tries until the outcome is known or ctx ends. await returns when it
// makes sense to try again, and false when it does not. try is told whether it
// tries again. It gives up before the state forgets the proposal, which would take effect
// twice: deadlines stand still while the machine is suspended.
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
			// This one did not happen for sure; an earlier one still may have. Who
			// cannot reach a leader has not heard of the next one yet, perhaps.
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

// electionTime is how long a write waits for a leader that is being elected.
const electionTime = 4 * time.Second

// awaitElection waits until there is a leader, here or elsewhere.
func (p *Proposer) awaitElection(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, electionTime)
	defer cancel()
	return p.awaitLead(ctx)
}

// awaitLead waits until this node leads, or knows who does. It gives up with
// ctx, and on a node that is being sealed or stopped.
func (p *Proposer) awaitLead(ctx context.Context) bool {
	for ctx.Err() == nil && !p.replica.Closing.Load() && !p.replica.Sealing.Load() && p.replica.View() != nil {
		clock.Sleep(ctx, 10*time.Millisecond) // at least once: what fails at once is not tried all the time
		if p.Leading() || p.replica.RemoteLeader() != "" {
			return ctx.Err() == nil
		}
	}
	return false
}

// submit commits a command, through the leader if that is another node, and returns
// when it is in force wherever it has to be. While there is no leader it waits for
// one.
func (p *Proposer) submit(ctx context.Context, n *state.Numbered) (machine.Applied, error) {
	if p.replica.RemoteLeader() == "" && !p.Leading() && p.replica.HasPeers() && !p.awaitElection(ctx) {
		return machine.Applied{}, p.replica.WhyNotServing()
	}
	if leader := p.replica.RemoteLeader(); leader != "" {
		done, err := p.forward(ctx, leader, n)
		if !errors.Is(err, errLeadsItself) {
			return done, err
		}
	}
	done, err := p.commit(ctx, n)
	if err == nil && state.BarrierClass(n.Command.Kind()) {
		done.Barrier, err = p.everywhere(ctx, done.State.Index)
	}
	return done, err
}

// commit gives a command its number, seals it, hands it to raft in number order
// and waits. Number and time that n may have are not looked at.
func (p *Proposer) commit(ctx context.Context, n *state.Numbered) (machine.Applied, error) {
	if err := errs.First(p.replica.CheckClock(), p.replica.levelAllows(n.Command)); err != nil {
		return machine.Applied{}, err
	}
	numbered := *n
	if v := p.replica.View(); v == nil || v.Membership.Level < state.CallerLevel {
		numbered.Caller = nil // a build that may still be gone back to would not read it
	}
	p.numbering.Lock()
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
		return machine.Applied{}, errs.Errorf(errs.Busy, "the request waited too long for its turn; nothing was written")
	}
	now := p.replica.CheckedNow()
	if err := p.replica.clockUnsure(); err != nil {
		p.numbering.Unlock()
		return machine.Applied{}, err
	}
	numbered.Command = p.datedUntilNow(n.Command, now)
	p.numbering.seq++ // a number that is lost with an error below is a legal gap
	numbered.Epoch, numbered.Seq, numbered.At = p.numbering.epoch, p.numbering.seq, now
	entry, err := p.sealCommandLocked(&numbered)
	if err != nil {
		p.numbering.Unlock()
		return machine.Applied{}, err
	}
	// Handed over under the lock, so that raft's queue has the order of the
	// numbers: a lower number behind a higher one would stop every node.
	proposal := p.store.Enqueue(entry)
	p.numbering.Unlock()
	result, err := proposal.Wait(ctx)
	if err != nil {
		return machine.Applied{}, translate.Error(translate.Repeated(err))
	}
	done, ok := result.(machine.Applied)
	if !ok {
		return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "the node was sealed while the write was under way; it is done, or refused, at the next unseal")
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
	var beside []state.Part
	plain.Command, beside = machine.SplitClear(n.Command)
	clear, err := state.Encode(&plain)
	if err != nil {
		return nil, err
	}
	// A leader that cannot read its own command must not give it to the others:
	// they would all stop.
	if _, err := state.Decode(clear); err != nil {
		return nil, err
	}
	sealed, err := p.numbering.bar.Seal(machine.CommandName, clear)
	if err != nil {
		return nil, err
	}
	return state.EncodeEntry(append(beside, state.Part{Kind: state.PartCommand, Data: sealed})...), nil
}

// WriteTimeout bounds how long a write without a deadline of its own waits for its
// outcome. No write ends because the client hung up: that would make the outcome
// unknown to the log.
const WriteTimeout = 10 * time.Second

// Detach keeps a request's deadline and drops its cancellation.
func Detach(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, ok := ctx.Deadline()
	if !ok {
		deadline = time.Now().Add(WriteTimeout)
	}
	return context.WithDeadline(context.WithoutCancel(ctx), deadline)
}

func (h outcomeHere) told(b machine.BarrierWait) (machine.Applied, error) {
	if h.refusal != nil {
		return machine.Applied{}, translate.Error(translate.Repeated(h.refusal))
	}
	h.done.Barrier = b
	return h.done.FirstResult(), nil
}

// outcomeHere is what came of a command when this node applied it.
type outcomeHere struct {
	done    machine.Applied
	refusal error
}

// datedUntilNow is cmd for the tokens that exist, if it refuses all of them: they may be
// dated ahead of this leader's clock, which shows now.
func (p *Proposer) datedUntilNow(cmd state.Command, now int64) state.Command {
	d, ok := cmd.(state.Dating)
	if !ok || p.replica.levelAllows(d.DatedUntil(1)) != nil {
		return cmd
	}
	until := p.store.Leases().DatedUntil()
	if until <= now {
		return cmd
	}
	return d.DatedUntil(until / int64(time.Second))
}
