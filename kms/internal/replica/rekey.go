package replica

import (
	"cmp"
	"context"
	"errors"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/raftstore/testhook"
	"github.com/signet-kms/signet/seal"
)

// CommitRekey switches the cluster to the draft's shares. It runs on the leader. check can refuse
// the rekey; it sees the state that the rekey will follow.
//
// Other writes wait until the rekey is applied. Otherwise they would be encrypted under the old
// key, which the old shares open.
//
// After errs.OutcomeUnknown the rekey may have taken effect. After any other error it has not.
func (p *Proposer) CommitRekey(ctx context.Context, d *seal.Draft, check func(*View) error) error {
	p.awaitClockComparison(ctx)
	if err := p.lockNumbering(ctx); err != nil {
		return err
	}
	paused := make(chan struct{})
	p.numbering.paused = paused
	p.numbering.Unlock()
	defer func() {
		p.numbering.Lock()
		defer p.numbering.Unlock()
		p.numbering.paused = nil
		close(paused)
	}()

	term, _ := p.store.LeadingTerm()
	if !p.Leading() || p.store.Barrier(ctx) != nil {
		return errs.NoLeader
	}
	v := p.replica.View()
	if v == nil {
		return errs.Sealed
	}
	now, clockErr := p.replica.timestamp()
	if err := cmp.Or(p.replica.levelAllows(&keystate.ResealKeys{}), clockErr, check(v)); err != nil {
		return err
	}
	entry, err := p.machine.RekeyEntry(d, now)
	if err != nil {
		return err
	}
	if !p.leadsIn(term) || p.replica.StateIndex() != v.Index {
		return errs.NoLeader
	}
	testhook.At(testhook.RekeyEntryBuilt)
	_, err = p.store.Propose(ctx, entry)
	if err = translate.Error(err); errors.Is(err, errs.OutcomeUnknown) {
		p.EndEpoch() // writes resume with the next epoch, which starts only after the entry is settled
	}
	return err
}

// lockNumbering locks p.numbering once no rekey is being committed. If ctx ends first, it returns
// errs.Busy without the lock.
func (p *Proposer) lockNumbering(ctx context.Context) error {
	for {
		p.numbering.Lock()
		paused := p.numbering.paused
		if paused == nil {
			return nil
		}
		p.numbering.Unlock()
		select {
		case <-paused:
		case <-ctx.Done():
			return errs.Errorf(errs.Busy, "a rekey is being committed; nothing was written, try again shortly")
		}
	}
}

// errRetiredKey refuses a peer's message that a holder of the old shares could have written. A
// member that is merely behind catches up and tries again.
var errRetiredKey = errs.Errorf(errs.NoLeader,
	"the node that forwarded this write has not applied the rekey yet; try again shortly")
