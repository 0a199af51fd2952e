package replica

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// LowestLevel asks each member which feature level its build supports. It returns the lowest level,
// or 0 if any member does not respond. It also returns a description of each member that is
// unreachable or supports a lower level than this build.
func (r *Replica) LowestLevel(ctx context.Context, membership *raftstore.MemberList) (uint64, []string) {
	var ids []string
	for _, m := range membership.Members {
		if !m.Removed {
			ids = append(ids, m.NodeID)
		}
	}
	level, old := machine.BuildLevel(), []string(nil)
	for i, st := range r.Statuses(ctx, ids) {
		switch {
		case st == nil:
			level = 0
			old = append(old, "node "+ids[i]+" (not responding)")
		case st.Level < machine.BuildLevel():
			level = min(level, st.Level)
			old = append(old, fmt.Sprintf("node %s (version %s, level %d)", ids[i], st.Version, st.Level))
		}
	}
	return level, old
}

// levelAllows returns errs.ClusterLevel if cmd needs a higher feature level than the cluster's. The
// level never falls, so a stale view cannot wrongly allow a command.
func (r *Replica) levelAllows(cmd state.Command) error { return r.checkLevel(state.LevelOf(cmd)) }

func (r *Replica) checkLevel(need uint64) error {
	if v := r.View(); v != nil && v.Membership.Level < need {
		return errs.Errorf(errs.ClusterLevel, "this request needs feature level %d, but the cluster is at level %d",
			need, v.Membership.Level)
	}
	return nil
}

// levelRaiseTimeout is how long a write waits for the leader to raise the cluster's feature level.
// The write waits only if all members already support the level that it needs. A new leader raises
// the level as soon as it is elected.
const levelRaiseTimeout = 3 * time.Second

// AwaitLevel checks that the cluster's feature level allows cmd, waiting briefly if the level is
// about to be raised. If any nodes run a build too old for cmd, the errs.ClusterLevel error lists
// those nodes.
func (r *Replica) AwaitLevel(ctx context.Context, cmd state.Command) error {
	return r.AwaitFeatureLevel(ctx, state.LevelOf(cmd))
}

// AwaitFeatureLevel is AwaitLevel for a feature that the state machine does not see in a command,
// such as a member of a profile's JSON.
func (r *Replica) AwaitFeatureLevel(ctx context.Context, need uint64) error {
	refused := r.checkLevel(need)
	if refused == nil {
		return nil
	}
	membership, err := r.machine.Membership()
	if err != nil {
		return err
	}
	level, old := r.LowestLevel(ctx, membership)
	if level < need {
		return fmt.Errorf("%w: upgrade or remove %s", refused, strings.Join(old, ", "))
	}
	ctx, cancel := context.WithTimeout(ctx, levelRaiseTimeout)
	defer cancel()
	for r.checkLevel(need) != nil && ctx.Err() == nil {
		clock.Sleep(ctx, 10*time.Millisecond)
	}
	return r.checkLevel(need)
}
