package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/raftstore"
)

// barrierIndex returns the index that all serving nodes must have reached before the response to a command is sent.
//
// A command that only adds a record need not have reached them itself. But a node may still serve an earlier record of the
// same name, or of an earlier mount at the same path, so it waits for earlier changes of definitions. Those have usually
// reached all nodes already.
func (p *Proposer) barrierIndex(cmd state.Command, done machine.Applied) uint64 {
	put, isPolicy := cmd.(*authstate.PutPolicy)
	if done.Duplicate || !state.OnlyAdds(cmd, done.Result, done.State) || isPolicy && p.missing.wasReceived(put.Policy.Name) {
		return done.State.Index
	}
	return min(done.State.Index, p.replica.redefined.Load())
}

// runRevocationBarrier waits, on the leader, until no node serves from a state older than index. If
// it returns errs.OutcomeUnknown, it is safe to resubmit the same proposal: the retry does not
// apply the command twice, but repeats this wait.
func (p *Proposer) runRevocationBarrier(ctx context.Context, index uint64) (machine.BarrierWait, error) {
	p.replica.metrics.waiting.Inc()
	took, err := p.store.Leases().Barrier(ctx, index)
	p.replica.metrics.waiting.Dec()
	if err != nil {
		return machine.BarrierWait{}, errs.Errorf(errs.OutcomeUnknown,
			"the change is committed but not yet confirmed on all nodes; it takes effect on every node within %v",
			3*time.Second)
	}
	p.replica.metrics.barrier.Observe(took.Seconds())
	return machine.BarrierWait{Everywhere: true, Took: took}, nil
}

// AwaitRevocationBarrier waits until no node serves from a state older than index. It works on any
// node and retries if leadership changes.
func (p *Proposer) AwaitRevocationBarrier(ctx context.Context, index uint64) error {
	_, err := resubmit(ctx, p.awaitLeader, func(bool) (machine.Applied, error) {
		leader := p.replica.RemoteLeader()
		if leader == "" {
			_, err := p.runRevocationBarrier(ctx, index)
			return machine.Applied{}, err
		}
		body, err := json.Marshal(index)
		if err == nil {
			_, err = p.AskLeader(ctx, leader, opBarrier, body)
		}
		if err != nil {
			return machine.Applied{}, fmt.Errorf("%w: the write was already committed, but the leader did not confirm that all nodes have it: %w", errs.OutcomeUnknown, err)
		}
		return machine.Applied{}, nil
	})
	return err
}

// handleBarrier runs on the leader and answers the request that AwaitRevocationBarrier sends from a
// follower.
func (p *Proposer) handleBarrier(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var index uint64
	if json.Unmarshal(body, &index) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	if !p.Leading() {
		return nil, ErrNotTheLeader
	}
	// The leader must apply the log up to index before it can confirm that all nodes have done so.
	if err := p.replica.AwaitIndex(ctx, index); err != nil {
		return nil, PeerError(errors.Join(errs.OutcomeUnknown, err))
	}
	if _, err := p.runRevocationBarrier(ctx, index); err != nil {
		return nil, PeerError(err)
	}
	return nil, nil
}
