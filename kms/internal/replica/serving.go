package replica

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/seal"
	"github.com/signet-kms/signet/seal/barrier"
)

// StartServing is the last step of an unseal. It waits until the node has a serving lease. On a
// timeout it returns errs.NoLeader, and the node stays unsealed.
func (p *Proposer) StartServing(ctx context.Context, v *View, bar *barrier.Barrier) error {
	p.replica.clockMonitor.begin(clock.Now(), time.Unix(0, v.WallTime()), time.Unix(0, v.Leapt-v.Ahead))
	p.epochErr.Store(nil) // clear any error left over from an earlier unseal
	p.numbering.Lock()
	p.numbering.bar = bar
	p.unlockedBarrier.Store(bar)
	p.numbering.periods++
	p.replica.ServingPeriod.Store(p.numbering.periods)
	p.numbering.Unlock()
	p.store.Leases().Serve(p.replica.StateIndex, p.replica.AwaitIndex)
	select {
	case p.JustUnsealed <- struct{}{}:
	default: // a signal is already pending
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), WriteTimeout)
	defer cancel()
	for p.replica.mayServe(p.replica.View()) != nil {
		if p.replica.View() == nil { // the node caught up with a rekey and sealed itself
			return seal.ErrRootUnknown
		}
		if ctx.Err() != nil {
			if why := p.store.Leases().ClockWrong(); why != "" {
				return errs.Errorf(errs.NoLeader, "the node is unsealed, but can't handle requests because %s", why)
			}
			if why := p.epochErr.Load(); why != nil {
				return errs.Errorf(errs.NoLeader, "the node is unsealed, but can't handle requests yet: %s", *why)
			}
			return errs.Errorf(errs.NoLeader, "the node is unsealed, but can't handle requests until the cluster has "+
				"an unsealed leader; start and unseal the other nodes")
		}
		clock.Sleep(ctx, time.Millisecond)
	}
	return nil
}

// EndServing stops the node from answering requests and proposing commands. It reports whether the
// node was unsealed.
func (p *Proposer) EndServing() bool {
	p.numbering.Lock()
	bar := p.numbering.bar
	p.numbering.bar, p.numbering.epoch = nil, 0
	p.unlockedBarrier.Store(nil)
	p.replica.ServingPeriod.Store(0)
	p.numbering.Unlock()
	p.store.Leases().StopServing()
	return bar != nil
}

// Barrier returns the encryption barrier, or nil while the node is sealed.
func (p *Proposer) Barrier() *barrier.Barrier {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	return p.numbering.bar
}

// Unsealed reports whether the node is between StartServing and EndServing.
func (p *Proposer) Unsealed() bool {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	return p.numbering.bar != nil
}
