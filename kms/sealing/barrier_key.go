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
)

const (
	minRotationCommands = 1000
	minRotationInterval = 24 * time.Hour
	maxRotationInterval = 100 * 365 * 24 * time.Hour

	// maxTerms bounds the terms of a cluster. Each rotation writes all of them in
	// one entry of the log, which raft bounds: 6,000 are 384 KiB of its 512.
	maxTerms = 6000
	// termsInHand is how many rotations by itself a cluster may make at once; over
	// its life they are one a day. A small max_operations and much to do would use up
	// maxTerms within days otherwise.
	termsInHand = 64
)

func termStatus(st *state.State) wire.BarrierStatus {
	return wire.BarrierStatus{Term: st.Term, InstallTime: time.Unix(0, st.TermSince).UTC(), Encryptions: st.TermUses}
}

// KeyStatus describes the barrier's active term. It needs read on sys/key-status.
func (s *Service) KeyStatus(c *node.Call) (wire.BarrierStatus, error) {
	var out wire.BarrierStatus
	err := s.node.Read(c, node.Operation{Name: "sys/key-status", Need: policy.Read}, func(*gate.Admission) error {
		out = termStatus(c.View.State)
		return nil
	})
	return out, err
}

// RotateTerm makes a new term of the barrier the active one. What older terms
// sealed stays readable, and the shares stay what they are. It needs update and
// sudo on sys/rotate. Errors: errs.Busy, errs.BadRequest when there are maxTerms.
func (s *Service) RotateTerm(ctx context.Context, c *node.Call) (wire.BarrierStatus, error) {
	return s.rotateTerm(ctx, c, nil)
}

// rotateTerm rotates if due, asked of the newest state, is nil or says so.
//
// One rotation at a time, and each waits first until whatever raft has in hand is
// applied: one whose outcome was not known is settled before the next is built on
// it. So two different successors with the same number are not in the log, unless
// a leadership was lost in between; then the state refuses the second by its
// number, and with it its record.
func (s *Service) rotateTerm(ctx context.Context, c *node.Call, due func(*state.State) bool) (wire.BarrierStatus, error) {
	release := func() {}
	defer func() { release() }()
	_, err := s.node.Write(ctx, c, node.Operation{Name: "sys/rotate", Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		var err error
		if release, err = s.settleSeal(ctx); err != nil {
			return nil, err
		}
		s.node.Refresh(c)
		if due != nil && !due(c.View.State) {
			return nil, nil
		}
		if c.View.Term >= maxTerms {
			return nil, errs.Errorf(errs.BadRequest, "the barrier has %d terms, and there is no room for another", c.View.Term)
		}
		cmd, term, err := s.machine.NextBarrierKey(clock.Now().UnixNano())
		if err != nil {
			return nil, err
		}
		a.Record.Fields = map[string]string{"term": fmt.Sprint(term)}
		return cmd, nil
	})
	if err != nil {
		return wire.BarrierStatus{}, err
	}
	return termStatus(c.View.State), nil
}

// settleSeal begins a change of the seal record: nobody else on this node makes
// one until release is called, and what raft has in hand is applied. release is
// never nil. Errors: errs.Busy, errs.NoLeader; nothing was done.
func (s *Service) settleSeal(ctx context.Context) (release func(), err error) {
	ctx, cancel := replica.Detach(ctx)
	defer cancel()
	select {
	case s.rotating <- struct{}{}:
		release = func() { <-s.rotating }
	case <-ctx.Done():
		return func() {}, errs.Errorf(errs.Busy, "another change of the seal is under way; nothing was done, try again shortly")
	}
	if s.replica.RemoteLeader() != "" {
		// A follower has asked the leader already, see fence, and raft would tell it
		// nothing: should another change be under way, the state refuses this one by
		// its number.
		return release, nil
	}
	if err := s.store.Barrier(ctx); err != nil {
		if err = translate.Error(err); errs.Code(err) != "internal" {
			return release, err
		}
		return release, errs.Errorf(errs.Busy, "earlier changes are not settled yet; nothing was done, try again shortly")
	}
	return release, nil
}

// ReadRotation says when the barrier's term rotates by itself. It needs read on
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

// ConfigRotation sets when the barrier's term rotates by itself. It needs update
// and sudo on sys/rotate/config, since it can end rotation. Errors: errs.BadRequest.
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
				return nil, errs.Errorf(errs.BadRequest, "interval must be 0 to rotate by use alone, or at least 24h and at most a hundred years, not %s", d)
			}
			r.Interval = int64(d)
		}
		if r == c.View.RotationNow() {
			return nil, nil
		}
		a.Record.Fields = map[string]string{
			"enabled": fmt.Sprint(!r.Disabled), "max_operations": fmt.Sprint(r.Commands), "interval": time.Duration(r.Interval).String(),
		}
		return &state.ConfigRotation{Rotation: r, Basis: state.BasedOn(&c.View.Rotation)}, nil
	})
	return err
}
