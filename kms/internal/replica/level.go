package replica

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// LowestLevel asks all members which feature level they know. It returns the lowest, 0
// while one does not answer, and in words who is below that of this build.
func (r *Replica) LowestLevel(ctx context.Context, roster *raftstore.Roster) (uint64, []string) {
	var ids []string
	for _, m := range roster.Members {
		if !m.Removed {
			ids = append(ids, m.NodeID)
		}
	}
	level, old := state.Level, []string(nil)
	for i, st := range r.Statuses(ctx, ids) {
		switch {
		case st == nil:
			level = 0
			old = append(old, "node "+ids[i]+" (does not answer)")
		case st.Level < state.Level:
			level = min(level, st.Level)
			old = append(old, fmt.Sprintf("node %s (version %s, level %d)", ids[i], st.Version, st.Level))
		}
	}
	return level, old
}

// levelAllows refuses a command that the cluster's feature level does not have. Error:
// errs.ClusterLevel. A state that is behind refuses more, never less.
func (r *Replica) levelAllows(cmd state.Command) error {
	v := r.View()
	if need := state.LevelOf(cmd); v != nil && v.Membership.Level < need {
		return errs.Errorf(errs.ClusterLevel, "this needs feature level %d of the cluster, which is at %d", need, v.Membership.Level)
	}
	return nil
}

// raiseTime is how long a write waits for a level that all members know already:
// the leader raises it as soon as it leads.
const raiseTime = 3 * time.Second

// AwaitLevel is levelAllows, and says which nodes are too old.
func (r *Replica) AwaitLevel(ctx context.Context, cmd state.Command) error {
	refused := r.levelAllows(cmd)
	if refused == nil {
		return nil
	}
	roster, err := r.machine.Membership()
	if err != nil {
		return err
	}
	need := state.LevelOf(cmd)
	level, old := r.LowestLevel(ctx, roster)
	if level < need {
		return fmt.Errorf("%w: upgrade or remove %s", refused, strings.Join(old, ", "))
	}
	ctx, cancel := context.WithTimeout(ctx, raiseTime)
	defer cancel()
	for r.levelAllows(cmd) != nil && ctx.Err() == nil {
		clock.Sleep(ctx, 10*time.Millisecond)
	}
	return r.levelAllows(cmd)
}
