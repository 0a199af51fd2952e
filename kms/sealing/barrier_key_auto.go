package sealing

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// rotationDue reports whether the barrier key is old enough, or has been used enough, to be rotated
// automatically. The time is in Unix nanoseconds.
//
// Automatic rotation pauses if there are too many key versions. A cluster is allowed
// autoRotationBurst versions plus one per day of its age, up to maxKeyVersions.
func rotationDue(st *state.State, now int64) bool {
	r := st.RotationNow()
	old := r.Interval > 0 && now-st.TermSince >= r.Interval
	used := r.Commands > 0 && st.TermUses >= r.Commands
	if r.Disabled || !old && !used || st.Cluster.ID == "" {
		return false
	}
	days := uint64(max(0, now-st.Cluster.Created) / int64(24*time.Hour))
	return st.Term < min(autoRotationBurst+days, maxKeyVersions)
}

// wakeRotationIfDue wakes RunBarrierRotation if a rotation is due. It never blocks.
func (s *Service) wakeRotationIfDue(st *state.State) {
	if !rotationDue(st, st.Time) {
		return
	}
	select {
	case s.wakeRotation <- struct{}{}:
	default: // a wake-up is already pending
	}
}

// RunBarrierRotation rotates the barrier key automatically until ctx ends. A key that reaches its
// usage limit is rotated immediately. The key's age is checked every rotationCheckInterval.
func (s *Service) RunBarrierRotation(ctx context.Context) {
	for ctx.Err() == nil {
		s.awaitRotationCheck(ctx)
		v := s.replica.View()
		if v == nil || !s.proposer.Leading() || !rotationDue(v.State, v.Clock().Now) {
			continue
		}
		if err := s.autoRotate(ctx); err != nil && ctx.Err() == nil {
			s.log.Warn("automatic barrier key rotation failed, retrying", "error", err)
			clock.Sleep(ctx, rotationCheckInterval) // while a rotation is due, every write wakes this loop, so pause between retries
		}
	}
}

func (s *Service) awaitRotationCheck(ctx context.Context) {
	t := time.NewTimer(rotationCheckInterval)
	defer t.Stop()
	select {
	case <-t.C:
	case <-s.wakeRotation:
	case <-ctx.Done():
	}
}

// autoRotate rotates the barrier key with the node itself as the caller.
func (s *Service) autoRotate(ctx context.Context) error {
	c, err := s.node.Begin(node.Origin{RequestID: random.UUID(), Method: "POST", Path: "sys/rotate"})
	if err != nil {
		return err
	}
	c.Caller = policy.Caller{Root: true, DisplayName: "auto-rotate"}
	_, err = s.rotateIfDue(ctx, c, func(st *state.State) bool { return rotationDue(st, c.Now()) })
	return err
}

// rotationCheckInterval is how often the age of the barrier key is checked.
const rotationCheckInterval = 30 * time.Second
