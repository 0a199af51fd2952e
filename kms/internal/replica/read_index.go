package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
)

// MayBeStale says whether verbs may return what is Doubted.
func (r *Replica) MayBeStale() bool {
	roster := r.store.Roster()
	return roster != nil && len(roster.Members) > 1
}

// demandTime bounds how long a request waits for a state that is new enough.
const demandTime = time.Second

func (r *Replica) AwaitFresh(ctx context.Context, index uint64, latest bool) error {
	ctx, cancel := context.WithTimeout(ctx, demandTime)
	defer cancel()
	if latest {
		leaders, err := r.LeaderIndex(ctx)
		if err != nil {
			return r.LeaderIndexError(err)
		}
		index = max(index, leaders)
	} else {
		soon, cancel := context.WithTimeout(ctx, behindFor) // the most of it: no need to ask anybody
		defer cancel()
		if r.AwaitIndex(soon, index) == nil {
			return nil
		}
	}
	if !r.known(ctx, index) {
		return errs.IndexUnknown
	}
	if err := r.AwaitIndex(ctx, index); err != nil {
		if errors.Is(err, errs.Sealed) {
			return err
		}
		return errs.Errorf(errs.NoLease, "this node's state is at %d, and %d is asked for; try again shortly, or ask another node", r.StateIndex(), index)
	}
	return nil
}

// known says whether the cluster may have been at index. It was not if the leader, which
// a majority confirmed after the call, has a shorter log: whatever was acknowledged
// anywhere stands in it, applied there or not yet.
func (r *Replica) known(ctx context.Context, index uint64) bool {
	for {
		leaders, err := r.LeaderIndex(ctx)
		if err != nil || leaders >= index {
			return true // or nobody says else
		}
		if last, said := r.leadersLog(ctx); said && last < index {
			return false
		}
		clock.Sleep(ctx, 50*time.Millisecond)
	}
}

// leadersLog is the index of the last entry in the log of the leader, and whether it
// said so.
func (r *Replica) leadersLog(ctx context.Context) (last uint64, said bool) {
	leader, _ := r.store.Leader()
	if leader == "" {
		return 0, false
	}
	status := r.StatusOf(ctx, leader, false)
	if status == nil {
		return 0, false
	}
	return status.LastIndex, true
}

// LeaderIndex asks the leader until it says where it is, or ctx ends.
func (r *Replica) LeaderIndex(ctx context.Context) (uint64, error) {
	for {
		index, err := r.store.Leases().Fence(ctx)
		if err == nil || ctx.Err() != nil || r.View() == nil {
			return index, err
		}
		clock.Sleep(ctx, 20*time.Millisecond) // there may be another leader soon
	}
}

func (r *Replica) LeaderIndexError(err error) error {
	if r.View() == nil {
		return errs.Sealed
	}
	return fmt.Errorf("%w: the leader does not say how far the cluster is: %w", errs.NoLease, err)
}
