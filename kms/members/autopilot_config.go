package members

import (
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// AutopilotState says how the leader finds the members of the cluster. Any node takes
// the call. It needs read on sys/storage/raft/autopilot/state. Error: errs.NoLeader.
func (s *Service) AutopilotState(ctx context.Context, c *node.Call) (out *wire.AutopilotState, err error) {
	err = s.node.Read(c, node.Operation{Name: "sys/storage/raft/autopilot/state", Need: policy.Read}, func(*gate.Admission) error {
		health, err := s.autopilot.health(ctx, c.View)
		if err == nil {
			out = describeHealth(health)
		}
		return err
	})
	return out, err
}

// ReadAutopilot returns the settings in force. It needs read on
// sys/storage/raft/autopilot/configuration.
func (s *Service) ReadAutopilot(c *node.Call) (out wire.AutopilotConfig, err error) {
	err = s.node.Read(c, node.Operation{Name: "sys/storage/raft/autopilot/configuration", Need: policy.Read}, func(*gate.Admission) error {
		a := c.View.AutopilotNow()
		out = wire.AutopilotConfig{
			CleanupDeadServers:             a.Cleanup,
			DeadServerLastContactThreshold: time.Duration(a.DeadAfter).String(),
			LastContactThreshold:           time.Duration(a.LastContact).String(),
			MaxTrailingLogs:                a.MaxTrailing,
			MinQuorum:                      a.MinQuorum,
			ServerStabilizationTime:        time.Duration(a.Stabilization).String(),
		}
		return nil
	})
	return out, err
}

// ConfigAutopilot changes settings. It needs update and sudo on
// sys/storage/raft/autopilot/configuration, since it can have nodes removed. Error:
// errs.BadRequest.
func (s *Service) ConfigAutopilot(ctx context.Context, c *node.Call, req wire.AutopilotConfigRequest) error {
	v := node.Operation{Name: "sys/storage/raft/autopilot/configuration", Need: policy.Update | policy.Sudo}
	unlock, err := s.node.LockToWrite(ctx, c, v.Name, v.Name, v.Need)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		set := c.View.AutopilotNow()
		if req.CleanupDeadServers.Set {
			set.Cleanup = req.CleanupDeadServers.Value
		}
		setTime(&set.DeadAfter, req.DeadServerLastContactThreshold)
		setTime(&set.LastContact, req.LastContactThreshold)
		setTime(&set.Stabilization, req.ServerStabilizationTime)
		if err := errs.First(setCount(&set.MaxTrailing, req.MaxTrailingLogs), setCount(&set.MinQuorum, req.MinQuorum)); err != nil {
			return nil, err
		}
		if err := checkAutopilot(set); err != nil {
			return nil, err
		}
		a.Note("cleanup_dead_servers", fmt.Sprint(set.Cleanup))
		a.Note("min_quorum", fmt.Sprint(set.MinQuorum))
		a.Note("dead_server_last_contact_threshold", time.Duration(set.DeadAfter).String())
		a.Note("server_stabilization_time", time.Duration(set.Stabilization).String())
		return &state.SetAutopilot{Config: set, Basis: state.BasedOn(c.View.Membership.Autopilot)}, nil
	})
	return err
}

func setTime(to *int64, from wire.Duration) {
	if from.Set {
		*to = int64(from.Value)
	}
}

func setCount(to *uint64, from wire.Int) error {
	if !from.Set {
		return nil
	}
	if from.Value < 0 {
		return fmt.Errorf("%w: max_trailing_logs and min_quorum are not negative", errs.BadRequest)
	}
	*to = uint64(from.Value)
	return nil
}
