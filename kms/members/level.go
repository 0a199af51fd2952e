package members

import (
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
)

// raiseLevel raises the feature level of the cluster to the highest that every member
// knows, once each of them says so: one that does not answer may be of an older build.
// A member that is admitted meanwhile has another version of the roster made, and then
// the command is refused; one that is started with an older build afterwards stops at
// the command.
func (s *Service) raiseLevel(ctx context.Context, v *replica.View) error {
	if v.Membership.Level >= state.Level || time.Since(s.promotion.leveled) < levelEvery {
		return nil
	}
	s.promotion.leveled = time.Now()
	roster, err := s.machine.Membership()
	if err != nil {
		return err
	}
	level, old := s.replica.LowestLevel(ctx, roster)
	if level <= v.Membership.Level {
		if text := strings.Join(old, ", "); text != s.promotion.heldBack {
			s.promotion.heldBack = text
			s.log.Warn("the feature level of the cluster stays until every node is upgraded, or removed", "level", v.Membership.Level, "of_this_build", state.Level, "waits_for", text)
		}
		return nil
	}
	next := *roster
	next.Version, next.Level = roster.Version+1, level
	next.ClusterID, next.Epoch = v.Cluster.ID, max(1, roster.Epoch)
	err = s.putRoster(ctx, "cluster/level", &next, func() (*machine.WithMembership, error) {
		return s.beside(&next, &state.SetClusterLevel{Level: level, Version: next.Version})
	})
	if err == nil {
		s.log.Info("the feature level of the cluster was raised: older builds take no part any more", "level", level)
	}
	return err
}

const levelEvery = time.Second
