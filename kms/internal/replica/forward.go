package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// errLeadsItself is errs.NoLeader on a node that followed when it was asked: nothing is
// appended yet, and it may do so itself.
var errLeadsItself = errors.New("this node leads now")

// forwardedName binds the seal of a command on its way to the leader. It carries no
// number yet, so it is none that a log could hold.
var forwardedName = barrier.Name{Kind: "forwarded"}

// forwarded is the leader's answer to a proposal of another node.
type forwarded struct {
	Index   uint64              `json:"index"`             // the outcome is known to who has applied the log up to here
	Barrier machine.BarrierWait `json:"barrier,omitempty"` // of a barrier-class command
}

// forward has the leader commit a command that this node decided on. The outcome is
// the one that this node's own machine finds: the result needs no encoding, and the
// state that the answer is made from has the write in it.
func (p *Proposer) forward(ctx context.Context, leader string, n *state.Numbered) (machine.Applied, error) {
	outcome := make(chan outcomeHere, 1)
	p.replica.waiters.Store(string(n.Proposal), outcome)
	defer p.replica.waiters.Delete(string(n.Proposal))
	message, err := p.sealForwarded(n)
	if err != nil {
		return machine.Applied{}, err
	}
	var answer forwarded
	if err := p.askAnyLeader(ctx, leader, message, &answer); err != nil {
		return machine.Applied{}, err
	}
	p.replica.observed.forwarded.Inc()
	// The leader has the outcome, and so will this node, unless it skipped the entry
	// with a snapshot.
	for {
		next := p.replica.moved.next()
		select {
		case here := <-outcome:
			return here.told(answer.Barrier)
		default:
		}
		v := p.replica.View()
		if v == nil {
			return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "this node was sealed while the write was under way; it is done, or refused, on the others")
		}
		if v.Index >= answer.Index {
			p.machine.AwaitCallbacks() // it is told after the view that has it
			select {
			case here := <-outcome:
				return here.told(answer.Barrier)
			default:
				return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "the write is decided, and this node did not see how; read before trying again")
			}
		}
		select {
		case <-next:
		case here := <-outcome:
			return here.told(answer.Barrier)
		case <-ctx.Done():
			return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "the write is decided, and this node does not know how yet; read before trying again")
		}
	}
}

// askAnyLeader asks the leader, and the next one while that one certainly did not
// take it: it stopped, or does not lead any more.
func (p *Proposer) askAnyLeader(ctx context.Context, leader string, message []byte, answer *forwarded) error {
	patience := time.Now().Add(electionTime)
	for {
		err := p.sendProposal(ctx, leader, message, answer)
		if !errors.Is(err, errs.NoLeader) || time.Now().After(patience) || !p.awaitLead(ctx) {
			return err
		}
		if leader = p.replica.RemoteLeader(); leader == "" {
			return errors.Join(errLeadsItself, err)
		}
	}
}

// sendProposal hands the message over, and translates what came of it.
func (p *Proposer) sendProposal(ctx context.Context, leader string, message []byte, answer *forwarded) error {
	b, err := p.AskLeader(ctx, leader, opPropose, message)
	refusal := (*raftstore.PeerError)(nil)
	switch {
	case err == nil:
		if json.Unmarshal(b, answer) != nil {
			return errs.OutcomeUnknown
		}
		return nil
	case errors.Is(err, raftstore.ErrNotDelivered):
		return fmt.Errorf("%w: %w", errs.NoLeader, ErrForwarding)
	case !errors.As(err, &refusal):
		return fmt.Errorf("%w: the leader did not answer", errs.OutcomeUnknown)
	case refusal.Code == CodeNotProposed || refusal.Code == "not_ready":
		return fmt.Errorf("%w: %s", errs.NoLeader, refusal.Text)
	}
	for _, known := range []*errs.Error{errs.Sealed, errs.NoLeader, errs.Busy, errs.StorageFull, errs.ClusterLevel} {
		if refusal.Code == known.Code() {
			return errs.Errorf(known, "the leader: %s", refusal.Text)
		}
	}
	return errs.Errorf(errs.OutcomeUnknown, "the leader: %s", refusal.Text)
}

// sealForwarded puts a command, and what stands beside it in clear, into a message.
func (p *Proposer) sealForwarded(n *state.Numbered) ([]byte, error) {
	plain := *n
	var beside []state.Part
	plain.Command, beside = machine.SplitClear(n.Command)
	clear, err := state.Encode(&plain)
	if err != nil {
		return nil, err
	}
	sealed, err := p.SealMessage(forwardedName, clear)
	if err != nil {
		return nil, err
	}
	return state.EncodeEntry(append(beside, state.Part{Kind: state.PartCommand, Data: sealed})...), nil
}

// SealMessage seals a message to another member: who sends it holds the barrier, and not
// just the key of a node. Error: errs.Sealed.
func (p *Proposer) SealMessage(name barrier.Name, clear []byte) ([]byte, error) {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	if p.numbering.bar == nil || p.replica.Sealing.Load() {
		return nil, errs.Sealed
	}
	return p.numbering.bar.Seal(name, clear)
}

// OpenMessage is the inverse.
func (p *Proposer) OpenMessage(name barrier.Name, sealed []byte) ([]byte, error) {
	bar := p.Barrier()
	if bar == nil {
		return nil, errs.Sealed
	}
	return bar.Open(name, sealed)
}

// openForwarded is the inverse of sealForwarded, at the leader.
func (p *Proposer) openForwarded(message []byte) (*state.Numbered, error) {
	parts, err := state.DecodeEntry(message)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(parts, func(p state.Part) bool { return p.Kind == state.PartCommand })
	if i != len(parts)-1 {
		return nil, errors.New("a proposal has one command, after what stands beside it")
	}
	clear, err := p.OpenMessage(forwardedName, parts[i].Data)
	if err != nil {
		return nil, err
	}
	n, err := state.Decode(clear)
	if err != nil {
		return nil, err
	}
	return n, machine.AttachClear(n, parts[:i])
}

// answerPropose commits what a follower decided on. The follower authenticated the
// caller, asked the policy and wrote the intent; it holds the barrier, as this node
// does, so it could do no less by itself.
func (p *Proposer) answerPropose(ctx context.Context, _ string, message []byte) ([]byte, error) {
	if !p.Leading() {
		return nil, ErrNotTheLeader
	}
	n, err := p.openForwarded(message)
	if corruption := (*state.Corruption)(nil); errors.As(err, &corruption) {
		// Members propose what the cluster's level allows, so this is none of them.
		return nil, PeerError(errs.Errorf(errs.ClusterLevel, "the leader does not know this change: %s", corruption.Err))
	}
	if err != nil {
		return nil, PeerError(err)
	}
	ctx, cancel := Detach(ctx)
	defer cancel()
	done, err := p.commit(ctx, n)
	switch {
	case err == nil && state.BarrierClass(n.Command.Kind()):
		done.Barrier, err = p.everywhere(ctx, done.State.Index)
	case translate.Refusal(err) != "" && translate.Refusal(err) != state.ErrOvertaken, errs.Code(err) != "internal" && !p.infrastructure(err):
		// Refused by the state machine: the follower's own says with what.
		return json.Marshal(forwarded{Index: p.replica.StateIndex()})
	}
	if err != nil {
		return nil, PeerError(err)
	}
	return json.Marshal(forwarded{done.State.Index, done.Barrier})
}

// infrastructure says whether an error is one of a write that did not get to the
// machine, or of which nobody knows.
func (p *Proposer) infrastructure(err error) bool {
	return slices.ContainsFunc([]*errs.Error{errs.Sealed, errs.NoLeader, errs.Busy, errs.StorageFull, errs.OutcomeUnknown, errs.AuditUnavailable, errs.ClusterLevel}, func(e *errs.Error) bool { return errors.Is(err, e) })
}
