package sealing

import (
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

const (
	minRotationCommands = 1000
	minRotationInterval = 24 * time.Hour
	maxRotationInterval = 100 * 365 * 24 * time.Hour

	// maxKeyVersions limits the number of barrier key versions. Each rotation writes all versions
	// in one raft entry, which is limited to 512 KiB. 6,000 versions take 384 KiB.
	maxKeyVersions = 6000
	// autoRotationBurst limits automatic rotation to this many barrier key versions, plus one for
	// each day of the cluster's age. Without the limit, a busy cluster with a small max_operations
	// would reach maxKeyVersions within days.
	autoRotationBurst = 64
)

func barrierStatus(st *state.State) wire.BarrierStatus {
	return wire.BarrierStatus{Term: st.Term, InstallTime: time.Unix(0, st.TermSince).UTC(), Encryptions: st.TermUses}
}

// KeyStatus describes the active barrier key version. It needs read on sys/key-status.
func (s *Service) KeyStatus(c *node.Call) (wire.BarrierStatus, error) {
	var out wire.BarrierStatus
	err := s.node.Read(c, node.Operation{Name: "sys/key-status", Need: policy.Read}, func(*gate.Admission) error {
		out = barrierStatus(c.View.State)
		return nil
	})
	return out, err
}

// RotateBarrierKey activates a new barrier key version. Data encrypted under older versions stays
// readable, and the shares do not change. It needs update and sudo on sys/rotate. Errors:
// errs.Busy; errs.BadRequest once there are maxKeyVersions.
func (s *Service) RotateBarrierKey(ctx context.Context, c *node.Call) (wire.BarrierStatus, error) {
	return s.rotateIfDue(ctx, c, nil)
}

// rotateIfDue rotates the barrier key if the due function is nil or returns true for the latest
// state.
//
// Two rotations must not create the same key version. They therefore run one at a time, and each
// first waits for raft to apply all pending entries. If a leadership change still lets two
// rotations propose the same version, the state machine refuses the second.
func (s *Service) rotateIfDue(ctx context.Context, c *node.Call, due func(*state.State) bool) (wire.BarrierStatus, error) {
	release := func() {}
	defer func() { release() }()
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/rotate", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		var err error
		if release, err = s.lockSealRecord(ctx); err != nil {
			return nil, err
		}
		s.node.Refresh(c)
		if due != nil && !due(c.View.State) {
			return nil, nil
		}
		if c.View.Term >= maxKeyVersions {
			return nil, errs.Errorf(errs.BadRequest, "can't rotate the barrier key, because the barrier has %d key versions, which is the maximum", c.View.Term)
		}
		cmd, version, err := s.machine.NextBarrierKey(clock.Now().UnixNano())
		if err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"term": fmt.Sprint(version)}
		return cmd, nil
	})
	if err != nil {
		return wire.BarrierStatus{}, err
	}
	return barrierStatus(c.View.State), nil
}

// lockSealRecord takes this node's lock for changing the seal record, then waits for raft to apply
// all pending entries. The caller must call release even after an error. Errors: errs.Busy,
// errs.NoLeader.
func (s *Service) lockSealRecord(ctx context.Context) (release func(), err error) {
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	select {
	case s.sealRecordLock <- struct{}{}:
		release = func() { <-s.sealRecordLock }
	case <-ctx.Done():
		return func() {}, errs.Errorf(errs.Busy, "another barrier key rotation, rekey, or seal migration is in progress; nothing was done, try again shortly")
	}
	if s.replica.RemoteLeader() != "" {
		// This node is a follower, so it cannot call raft.Barrier. It has already caught up with
		// the leader earlier in the request (Node.Fence). If two nodes change the seal record at
		// once, the state machine refuses the second change.
		return release, nil
	}
	if err := s.store.Barrier(ctx); err != nil {
		if err = translate.Error(err); errs.Code(err) != "internal" {
			return release, err
		}
		return release, errs.Errorf(errs.Busy, "earlier writes are still waiting to be committed; nothing was done, try again shortly")
	}
	return release, nil
}

// ReadRotation returns the settings for automatic barrier key rotation. It needs read on
// sys/rotate/config.
func (s *Service) ReadRotation(c *node.Call) (wire.RotationConfig, error) {
	var out wire.RotationConfig
	err := s.node.Read(c, node.Operation{Name: "sys/rotate/config", Need: policy.Read}, func(*gate.Admission) error {
		r := c.View.RotationNow()
		out = wire.RotationConfig{Enabled: !r.Disabled, MaxOperations: r.Commands, Interval: r.Interval / int64(time.Second)}
		return nil
	})
	return out, err
}

// ConfigRotation updates the settings for automatic barrier key rotation. It needs update and sudo
// on sys/rotate/config, since it can disable rotation. Error: errs.BadRequest.
func (s *Service) ConfigRotation(ctx context.Context, c *node.Call, req wire.RotationRequest) error {
	v := node.Operation{Name: "sys/rotate/config", Need: policy.Update | policy.Sudo}
	unlock, err := s.node.LockToWrite(ctx, c, v.Name, v.Name, v.Need)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		r := c.View.RotationNow()
		if req.Enabled.Set {
			r.Disabled = !req.Enabled.Value
		}
		if n := req.MaxOperations.Value; req.MaxOperations.Set {
			if n < minRotationCommands {
				return nil, errs.Errorf(errs.BadRequest, "max_operations must be at least %d, not %d", minRotationCommands, n)
			}
			r.Commands = uint64(n)
		}
		if d := req.Interval.Value; req.Interval.Set {
			if d != 0 && (d < minRotationInterval || d > maxRotationInterval) {
				return nil, errs.Errorf(errs.BadRequest, "interval must be at least 24h and at most 100 years, or 0 to rotate only by max_operations, not %s", d)
			}
			r.Interval = int64(d)
		}
		if r.Disabled && (req.MaxOperations.Set || req.Interval.Value != 0) {
			c.WarnMinor("interval and max_operations have no effect while enabled is false")
		}
		if r == c.View.RotationNow() {
			return nil, nil
		}
		a.Record.Fields = map[string]string{
			"enabled": fmt.Sprint(!r.Disabled), "max_operations": fmt.Sprint(r.Commands), "interval": time.Duration(r.Interval).String(),
		}
		return &clusterstate.ConfigRotation{Rotation: r, Basis: stored.BasedOn(&c.View.Rotation)}, nil
	})
	return err
}
