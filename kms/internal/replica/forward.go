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
	"github.com/signet-kms/signet/kms/state/logentry"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// localOutcome is the result of applying a forwarded command to this node's state machine.
type localOutcome struct {
	done    machine.Applied
	refusal error
}

func (h localOutcome) result(b machine.BarrierWait) (machine.Applied, error) {
	if h.refusal != nil {
		return machine.Applied{}, translate.Error(translate.Repeated(h.refusal))
	}
	h.done.Barrier = b
	return h.done.FirstResult(), nil
}

// errBecameLeader means that this node became the leader while it was forwarding a command. The
// command has not reached the raft log, so committing it locally cannot duplicate it. This error is
// always joined with errs.NoLeader.
var errBecameLeader = errors.New("this node became the leader while it was forwarding the write")

// forwardedName is the associated data for encrypting forwarded commands. It differs from the name
// used for raft log entries, so that a forwarded command, which has no sequence number yet, cannot
// be passed off as a log entry.
var forwardedName = barrier.Name{Kind: "forwarded"}

// forwardResponse is the leader's response to a forwarded proposal.
type forwardResponse struct {
	Index   uint64              `json:"index"`             // log index that the follower must apply to learn the result
	Barrier machine.BarrierWait `json:"barrier,omitempty"` // the leader's wait for a revocation to reach all nodes, if any
}

// forward asks the leader to commit a command, and waits until this node has applied the command
// too. Later reads on this node therefore see the write. The result comes from the local state
// machine, so the leader does not have to send it.
func (p *Proposer) forward(ctx context.Context, leader string, n *state.Numbered) (machine.Applied, error) {
	if fault := p.store.LogFault(); fault != nil {
		return machine.Applied{}, cannotFollow(fault) // this node would never learn the result
	}

	outcome := make(chan localOutcome, 1)
	p.replica.waiters.Store(string(n.Proposal), outcome)
	defer p.replica.waiters.Delete(string(n.Proposal))
	var resp forwardResponse
	if err := p.askAnyLeader(ctx, leader, n, &resp); err != nil {
		return machine.Applied{}, err
	}
	p.replica.metrics.forwarded.Inc()
	// Wait for the local state machine to apply the command. That never happens if this node skips
	// the log entry by installing a snapshot.
	for {
		next := p.replica.viewChanged.next()
		select {
		case local := <-outcome:
			return local.result(resp.Barrier)
		default:
		}
		v := p.replica.View()
		if v == nil {
			return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "this node was sealed during the write, which "+
				"may or may not have taken effect; check on another node before you retry")
		}
		if v.Index >= resp.Index {
			// The command may have been applied without its outcome being delivered yet: the state
			// machine updates the view first and runs callbacks afterwards.
			p.machine.AwaitCallbacks()
			select {
			case local := <-outcome:
				return local.result(resp.Barrier)
			default:
				return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "the leader processed the write, but this "+
					"node didn't receive the result; check whether it took effect before you retry")
			}
		}
		select {
		case <-next:
		case local := <-outcome:
			return local.result(resp.Barrier)
		case <-ctx.Done():
			return machine.Applied{}, errs.Errorf(errs.OutcomeUnknown, "the leader processed the write, but this "+
				"node hasn't received the result yet; check whether it took effect before you retry")
		}
	}
}

// askAnyLeader sends a proposal to the leader. It retries with the next leader only after
// errs.NoLeader, which guarantees that the proposal was not accepted.
func (p *Proposer) askAnyLeader(ctx context.Context, leader string, n *state.Numbered, resp *forwardResponse) error {
	deadline := time.Now().Add(electionTimeout)
	for {
		err := p.sendProposal(ctx, leader, n, resp)
		if !errors.Is(err, errs.NoLeader) || time.Now().After(deadline) || !p.awaitLeader(ctx) {
			return err
		}
		if leader = p.replica.RemoteLeader(); leader == "" {
			return errors.Join(errBecameLeader, err)
		}
	}
}

// sendProposal sends n to leader and translates the response.
func (p *Proposer) sendProposal(ctx context.Context, leader string, n *state.Numbered, resp *forwardResponse) error {
	message, err := p.sealForwarded(n) // encrypt for each attempt, because a rekey may have retired the key
	if err != nil {
		return err
	}
	b, err := p.AskLeader(ctx, leader, opPropose, message)
	if err == nil && json.Unmarshal(b, resp) != nil {
		return errs.OutcomeUnknown
	}
	return LeaderError(err)
}

// LeaderError translates the error of a write that AskLeader sent. The result is
// errs.OutcomeUnknown unless the write certainly had no effect. refusals lists further errors with
// which the leader may have refused it.
func LeaderError(err error, refusals ...*errs.Error) error {
	refusal := (*raftstore.PeerError)(nil)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raftstore.ErrNotDelivered):
		return fmt.Errorf("%w: %w", errs.NoLeader, ErrForwarding)
	case !errors.As(err, &refusal):
		return fmt.Errorf("%w: the leader didn't respond", errs.OutcomeUnknown)
	case refusal.Code == CodeNotProposed || refusal.Code == "not_ready":
		return fmt.Errorf("%w: %s", errs.NoLeader, refusal.Text)
	}
	for _, known := range append([]*errs.Error{errs.Sealed, errs.NoLeader, errs.Busy, errs.StorageFull, errs.ClusterLevel}, refusals...) {
		if refusal.Code == known.Code() {
			return errs.Errorf(known, "the leader reported: %s", refusal.Text)
		}
	}
	return errs.Errorf(errs.OutcomeUnknown, "the leader reported: %s", refusal.Text)
}

// sealForwarded encrypts a command and encodes it as a message for the leader. Some commands carry
// a record that must stay unencrypted; that record is sent alongside.
func (p *Proposer) sealForwarded(n *state.Numbered) ([]byte, error) {
	plain := *n
	var clearParts []logentry.Part
	plain.Command, clearParts = machine.SplitClear(n.Command)
	clear, err := state.Encode(&plain)
	if err != nil {
		return nil, err
	}
	sealed, err := p.SealMessage(forwardedName, clear)
	if err != nil {
		return nil, err
	}
	return logentry.EncodeEntry(append(clearParts, logentry.Part{Kind: logentry.PartCommand, Data: sealed})...), nil
}

// SealMessage encrypts a message for another cluster member with the barrier key. The encryption
// proves to the recipient that the sender is unsealed; TLS authentication does not prove that. On a
// sealed node, SealMessage returns errs.Sealed.
func (p *Proposer) SealMessage(name barrier.Name, clear []byte) ([]byte, error) {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	if p.numbering.bar == nil || p.replica.Sealing.Load() {
		return nil, errs.Sealed
	}
	sealed, err := p.numbering.bar.Seal(name, clear)
	return sealed, translate.Error(err)
}

// OpenMessage decrypts a message from SealMessage.
func (p *Proposer) OpenMessage(name barrier.Name, sealed []byte) ([]byte, error) {
	bar := p.Barrier()
	if bar == nil {
		return nil, errs.Sealed
	}
	if p.machine.SharesRecord().Retired(sealed) {
		return nil, errRetiredKey
	}
	return bar.Open(name, sealed)
}

// openForwarded decodes and decrypts a message from sealForwarded. It runs on the leader.
func (p *Proposer) openForwarded(message []byte) (*state.Numbered, error) {
	parts, err := logentry.DecodeEntry(message)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(parts, func(p logentry.Part) bool { return p.Kind == logentry.PartCommand })
	if i != len(parts)-1 {
		return nil, errors.New("the forwarded write is malformed: it must end with exactly one command")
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

// handlePropose commits a command that a follower forwarded. The follower has already
// authenticated, authorized and audited the request. The leader trusts those checks, because only
// an unsealed node can encrypt the message.
func (p *Proposer) handlePropose(ctx context.Context, _ string, message []byte) ([]byte, error) {
	if !p.Leading() {
		return nil, ErrNotTheLeader
	}
	n, err := p.openForwarded(message)
	if corruption := (*stateerr.Corruption)(nil); errors.As(err, &corruption) {
		// The command could not be decoded. The leader can decode every command that the cluster's
		// feature level allows, so this one must come from a newer release.
		return nil, PeerError(errs.Errorf(errs.ClusterLevel,
			"the leader doesn't support this write, and may need an upgrade: %s", corruption.Err))
	}
	if err != nil {
		return nil, PeerError(err)
	}
	ctx, cancel := Detach(ctx)
	defer cancel()
	done, err := p.commit(ctx, n)
	switch {
	case err == nil && state.NeedsBarrier(n.Command, done.Result):
		done.Barrier, err = p.runRevocationBarrier(ctx, p.barrierIndex(n.Command, done))
	case translate.Refusal(err) != "" && translate.Refusal(err) != stateerr.ErrOvertaken, errs.Code(err) != "internal" && !p.isCommitFailure(err):
		// The state machine refused the command. The follower learns the reason when it applies the
		// same log entry.
		return json.Marshal(forwardResponse{Index: p.replica.StateIndex()})
	}
	if err != nil {
		return nil, PeerError(err)
	}
	return json.Marshal(forwardResponse{done.State.Index, done.Barrier})
}

// isCommitFailure reports whether err means that a command did not reach the state machine, or that
// its outcome is unknown.
func (p *Proposer) isCommitFailure(err error) bool {
	return slices.ContainsFunc([]*errs.Error{errs.Sealed, errs.NoLeader, errs.Busy, errs.StorageFull, errs.OutcomeUnknown, errs.AuditUnavailable, errs.ClusterLevel}, func(e *errs.Error) bool { return errors.Is(err, e) })
}
