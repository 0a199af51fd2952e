package kms

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/seal/barrier"
)

// startServing is the last step of an unseal. It waits until the node has a lease.
// Error: ErrNoLeader; the node stays unsealed.
func (s *Service) startServing(ctx context.Context, bar *barrier.Barrier) error {
	s.clockMonitor.begin(clock.Now(), time.Unix(0, s.currentView().Time), time.Unix(0, s.currentView().Leapt))
	s.epochErr.Store(nil) // of an earlier unseal
	s.numbering.Lock()
	s.numbering.bar = bar
	s.numbering.periods++
	s.serving.Store(s.numbering.periods)
	s.numbering.Unlock()
	s.store.Leases().Serve(s.stateIndex, s.reach)
	select {
	case s.wake <- struct{}{}:
	default: // it is awake already
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	for s.mayServe(s.currentView()) != nil {
		if ctx.Err() != nil {
			if why := s.epochErr.Load(); why != nil {
				return saying(ErrNoLeader, "the node is unsealed, but it cannot serve yet: %s", *why)
			}
			return saying(ErrNoLeader, "the node is unsealed, but there is no leader yet from whom it has a lease; it serves when there is one")
		}
		pause(ctx, time.Millisecond)
	}
	return nil
}

// endServing ends responses and proposals. It reports whether the node was unsealed.
func (s *Service) endServing() bool {
	s.numbering.Lock()
	bar := s.numbering.bar
	s.numbering.bar, s.numbering.epoch = nil, 0
	s.serving.Store(0)
	s.numbering.Unlock()
	s.store.Leases().Rest()
	return bar != nil
}

// currentBarrier returns the barrier, or nil while the node is sealed.
func (s *Service) currentBarrier() *barrier.Barrier {
	s.numbering.Lock()
	defer s.numbering.Unlock()
	return s.numbering.bar
}

// ClockSteady reports whether the clock has run without a jump long enough for irreversible work.
func (s *Service) ClockSteady() bool { return s.clockMonitor.steady() }
