package replica

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
)

// OpenEpoch lets a new leader start accepting writes. An epoch is a period in which one leader
// assigns sequence numbers to commands. OpenEpoch waits until all committed entries are applied
// locally, and commits a command that starts the next epoch. It then begins granting the leases
// that nodes need to serve requests.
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
	// Repeat the state's latest timestamp, because the local clock has not been checked yet.
	epoch := v.Epoch + 1
	sealed, err := p.sealCommand(&state.Numbered{
		Epoch:    epoch,
		At:       v.Time,
		Ahead:    v.Ahead,
		Proposal: random.ProposalID(),
		Command:  &clusterstate.Epoch{},
	})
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
	return p.startLeading(term, epoch, done.State.Index)
}

// EndEpoch makes this node stop acting as the leader: it commits no more commands and grants no
// more leases.
func (p *Proposer) EndEpoch() {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	p.numbering.epoch = 0
	p.store.Leases().StopGranting()
}

// startLeading begins granting serving leases and accepting commands. The caller passes the log index
// of the command that opened the epoch, and the raft term read just before proposing that command.
func (p *Proposer) startLeading(term, epoch, index uint64) error {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	if p.numbering.bar == nil || !p.leadsIn(term) {
		return errs.NoLeader
	}
	alone := !p.replica.HasPeers()
	if err := p.store.Leases().StartGranting(term, index, alone); err != nil {
		return err
	}
	p.numbering.epoch, p.numbering.seq, p.numbering.term = epoch, 0, term
	return nil
}

// leadsIn reports whether this node is currently the leader in term.
func (p *Proposer) leadsIn(term uint64) bool {
	now, leads := p.store.LeadingTerm()
	return leads && now == term
}

// Leading reports whether this node is the raft leader and is ready for writes, having completed
// OpenEpoch.
func (p *Proposer) Leading() bool {
	p.numbering.Lock()
	defer p.numbering.Unlock()
	return p.leadingLocked()
}

// leadingLocked is like Leading, but the caller holds p.numbering. It returns false if the raft
// term has changed since the epoch was opened, because another leader may have opened a newer epoch
// in between.
func (p *Proposer) leadingLocked() bool {
	return p.numbering.epoch != 0 && p.leadsIn(p.numbering.term)
}
