package members

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/translate"
)

// promotion is what a node keeps in mind of its tending and following. It is lead's alone.
type promotion struct {
	announced, handed time.Time
	settled           time.Time // when a sealed node last asked for the roster in force and was not told
	slowed            time.Time // when it last tried to give the lead away for its disk
	doubting          time.Time // since when it leads with a wrong clock and knows of no right one; zero: it does not
	doubted           time.Time // when it last said so
	heir              string    // who last had the lead from it
	told              int       // members whom this one told or asked something, see whomToTell

	leveled  time.Time // when the members were last asked for their feature levels
	heldBack string    // who keeps the level down, as it was logged
}

// Run watches leadership for as long as the service lives. Each time this node
// leads and is unsealed it opens an epoch, and only then numbers commands.
func (s *Service) Run(ctx context.Context) {
	for ctx.Err() == nil {
		if !s.replica.Replayed.Load() && s.store.Leading() && s.store.Barrier(ctx) == nil {
			s.replica.Replayed.Store(true)
		}
		if !s.store.Leading() || !s.proposer.Unsealed() {
			s.proposer.EndEpoch()
			s.autopilot.forgetMembers()
			s.handOver(ctx)
			s.follow(ctx)
			s.settleRosters(ctx)
			s.watch(ctx)
			continue
		}
		if s.proposer.Leading() {
			s.handOver(ctx)
			s.tendMembers(ctx)
			s.watch(ctx)
			continue
		}
		s.proposer.EndEpoch() // one of an earlier term, if the lead was away in between
		s.autopilot.forgetMembers()
		if err := s.proposer.OpenEpoch(ctx); err == nil {
			s.node.WakeScheduler() // work may have become due while there was no leader
		} else if ctx.Err() == nil {
			s.log.Warn("could not take up leadership, trying again", "error", err)
			s.handOver(ctx)
			if !errors.Is(translate.Error(err), errs.NoLeader) { // the lead went meanwhile, and may be back already
				clock.Sleep(ctx, time.Second)
			}
		}
	}
}

// leadershipPoll is how soon a change of leadership is noticed at the latest; most are
// noticed at once, and so is an unseal. Safety does not wait for either: every proposal
// and every answer asks raft itself, in which term this node leads.
const leadershipPoll = 100 * time.Millisecond

func (s *Service) watch(ctx context.Context) {
	t := time.NewTimer(leadershipPoll)
	defer t.Stop()
	select {
	case <-t.C:
	case <-s.store.LeadershipChanged():
	case <-s.proposer.JustUnsealed:
	case <-ctx.Done():
	}
}
