package members

import (
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
)

// AutopilotConfig says how the leader tends the members of the cluster by itself.
type AutopilotConfig struct {
	CleanupDeadServers      bool          // remove nodes that do not answer for DeadAfter
	DeadAfter               time.Duration // as the leader counts, from when it began to lead
	LastContactThreshold    time.Duration // a healthy node has heard from the leader since
	MaxTrailingLogs         uint64        // a healthy node is not further behind
	MinQuorum               uint64        // the clean-up leaves as many voters
	ServerStabilizationTime time.Duration // a node is healthy for so long before it gets its vote
}

// AutopilotRequest changes settings; nil leaves one as it is.
type AutopilotRequest struct {
	CleanupDeadServers                                       *bool
	DeadAfter, LastContactThreshold, ServerStabilizationTime *time.Duration
	MaxTrailingLogs, MinQuorum                               *int64
}

// AutopilotState says how the leader finds the members of the cluster. Any node takes
// the call. It needs read on sys/storage/raft/autopilot/state. Error: errs.NoLeader.
func (s *Service) AutopilotState(ctx context.Context, c *node.Call) (out *AutopilotState, err error) {
	err = s.node.Read(c, node.Verb{Operation: "sys/storage/raft/autopilot/state", Need: policy.Read}, func(*gate.Admission) error {
		out, err = s.autopilotState(ctx, c.View)
		return err
	})
	return out, err
}

// ReadAutopilot returns the settings in force. It needs read on
// sys/storage/raft/autopilot/configuration.
func (s *Service) ReadAutopilot(c *node.Call) (out AutopilotConfig, err error) {
	err = s.node.Read(c, node.Verb{Operation: "sys/storage/raft/autopilot/configuration", Need: policy.Read}, func(*gate.Admission) error {
		a := c.View.AutopilotNow()
		out = AutopilotConfig{
			CleanupDeadServers: a.Cleanup, DeadAfter: time.Duration(a.DeadAfter), LastContactThreshold: time.Duration(a.LastContact),
			MaxTrailingLogs: a.MaxTrailing, MinQuorum: a.MinQuorum, ServerStabilizationTime: time.Duration(a.Stabilization),
		}
		return nil
	})
	return out, err
}

// ConfigAutopilot changes settings. It needs update and sudo on
// sys/storage/raft/autopilot/configuration, since it can have nodes removed. Error:
// errs.BadRequest.
func (s *Service) ConfigAutopilot(ctx context.Context, c *node.Call, req AutopilotRequest) error {
	v := node.Verb{Operation: "sys/storage/raft/autopilot/configuration", Need: policy.Update | policy.Sudo}
	unlock, err := s.node.LockToWrite(ctx, c, v.Operation, v.Operation, v.Need)
	if err != nil {
		return err
	}
	defer unlock()
	_, err = s.node.Write(ctx, c, v, func(a *gate.Admission) (state.Command, error) {
		set := c.View.AutopilotNow()
		if req.CleanupDeadServers != nil {
			set.Cleanup = *req.CleanupDeadServers
		}
		setTime(&set.DeadAfter, req.DeadAfter)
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

func setTime(to *int64, from *time.Duration) {
	if from != nil {
		*to = int64(*from)
	}
}

func setCount(to *uint64, from *int64) error {
	if from == nil {
		return nil
	}
	if *from < 0 {
		return fmt.Errorf("%w: max_trailing_logs and min_quorum are not negative", errs.BadRequest)
	}
	*to = uint64(*from)
	return nil
}
