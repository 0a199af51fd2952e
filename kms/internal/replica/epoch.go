package replica

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
)

// startLeading begins to grant leases and to number commands, for the leader of a term whose
// epoch command stands at index, and who led in that term before it proposed it. A leader
// with peers numbers none before it has heard their clocks.
func (p *Proposer) startLeading(ctx context.Context, term, epoch, index uint64) error {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	if p.numbering.bar == nil || !p.leadsIn(term) {
		return errs.NoLeader
	}
	alone, period := !p.replica.HasPeers(), p.numbering.periods
	if err := p.store.Leases().Grant(term, index, alone); err != nil {
		return err
	}
	if !alone {
		p.numbering.Unlock()
		err := p.collectClockOffsets(ctx)
		p.numbering.Lock()
		if err != nil {
			return err
		}
		if p.numbering.bar == nil || p.numbering.periods != period || !p.leadsIn(term) {
			return errs.NoLeader
		}
	}
	p.numbering.epoch, p.numbering.seq, p.numbering.term = epoch, 0, term
	return nil
}

// leadsIn says whether this node leads in a term now.
func (p *Proposer) leadsIn(term uint64) bool {
	now, leads := p.store.LeadingTerm()
	return leads && now == term
}

// clocksTime is how long a new leader waits until it can tell whose clock is right: they
// come with requests for leases, which holders make as soon as they see a new
// leader. Sealed voters make none, so it does not insist.
const clocksTime = 600 * time.Millisecond

// collectClockOffsets waits until this new leader can tell whether its clock is right.
func (p *Proposer) collectClockOffsets(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, clocksTime)
	defer cancel()
	for ctx.Err() == nil && p.store.Leading() && !p.store.Leases().KnowsClocks() {
		clock.Sleep(ctx, 2*time.Millisecond)
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return nil
}

// Leading says whether this node leads and numbers commands.
func (p *Proposer) Leading() bool {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	return p.leadingLocked()
}

// leadingLocked is leading for who holds numbering. The epoch that was opened in an
// earlier term is over, even where nobody took notice yet that the lead was lost and
// gained again: the leader in between has opened a higher one.
func (p *Proposer) leadingLocked() bool {
	return p.numbering.epoch != 0 && p.leadsIn(p.numbering.term)
}

func (p *Proposer) EndEpoch() {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	p.numbering.epoch = 0
	p.store.Leases().Cease()
}

// OpenEpoch waits until everything committed before is applied here, commits an
// epoch command above all epochs seen, and begins to serve.
func (p *Proposer) OpenEpoch(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			p.epochErr.Store(&err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	term, leads := p.store.LeadingTerm()
	if !leads {
		return errs.NoLeader
	}
	if err := p.store.Barrier(ctx); err != nil {
		return err
	}
	v := p.replica.View()
	if v == nil {
		return errs.Sealed
	}
	epoch, at := v.Epoch+1, clock.Now().UnixNano()
	if p.replica.HasPeers() {
		at = v.Time // whether its clock is right this node does not know yet: see hearClocks
	}
	sealed, err := p.sealCommand(&state.Numbered{Epoch: epoch, At: at, Proposal: random.ProposalID(), Command: &state.Epoch{}})
	if err != nil {
		return err
	}
	result, err := p.store.Propose(ctx, sealed)
	if err != nil {
		return err
	}
	done, ok := result.(machine.Applied)
	if !ok {
		return errs.Sealed
	}
	return p.startLeading(ctx, term, epoch, done.State.Index)
}
