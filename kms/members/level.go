package members

import (
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

// raiseLevel raises the cluster's feature level to the highest that all members support. It polls
// the members and needs an answer from each, because an unreachable member may run an older build.
//
// If a node joins during the poll, the state machine refuses the command that raises the level. If
// a member is later downgraded to a build without that level, the member shuts down on reaching the
// command in its raft log.
func (s *Service) raiseLevel(ctx context.Context, v *replica.View) error {
	if v.Membership.Level >= machine.BuildLevel() || time.Since(s.loop.lastLevelPoll) < levelPollInterval {
		return nil
	}
	s.loop.lastLevelPoll = time.Now()
	membership, err := s.machine.Membership()
	if err != nil {
		return err
	}
	level, old := s.replica.LowestLevel(ctx, membership)
	if level <= v.Membership.Level {
		if text := strings.Join(old, ", "); text != s.loop.levelBlockers {
			s.loop.levelBlockers = text
			s.log.Warn("new features stay disabled until every node is upgraded or removed",
				"level", v.Membership.Level, "supported_level", machine.BuildLevel(), "waiting_for", text)
		}
		return nil
	}
	next := *membership
	next.Version, next.Level = membership.Version+1, level
	next.ClusterID, next.Epoch = v.Cluster.ID, max(1, membership.Epoch)
	err = s.commitMembership(ctx, "cluster/level", &next, func() (*machine.WithMembership, error) {
		return s.attachMembership(&next, &state.SetClusterLevel{Level: level, Version: next.Version})
	})
	if err == nil {
		s.log.Info("cluster feature level raised; nodes can no longer run older releases", "level", level)
	}
	return err
}

const levelPollInterval = time.Second
