package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
)

// MayBeStale reports whether the cluster has other members, whose state may be newer.
func (r *Replica) MayBeStale() bool {
	membership := r.store.MemberList()
	return membership != nil && len(membership.Members) > 1
}

// freshTimeout bounds the wait in AwaitFresh.
const freshTimeout = time.Second

// AwaitFresh waits until the view has reached index and, if latest is set, the leader's index.
// Errors: errs.Sealed, errs.NoLease, errs.IndexUnknown.
func (r *Replica) AwaitFresh(ctx context.Context, index uint64, latest bool) error {
	ctx, cancel := context.WithTimeout(ctx, freshTimeout)
	defer cancel()
	if latest {
		leaderIndex, err := r.LeaderIndex(ctx)
		if err != nil {
			return r.LeaderIndexError(err)
		}
		index = max(index, leaderIndex)
	} else {
		soon, cancel := context.WithTimeout(ctx, lagTimeout) // usually enough, and saves asking the leader
		defer cancel()
		if r.AwaitIndex(soon, index) == nil {
			return nil
		}
	}
	if !r.indexMayExist(ctx, index) {
		return errs.IndexUnknown
	}
	if err := r.AwaitIndex(ctx, index); err != nil {
		if errors.Is(err, errs.Sealed) {
			return err
		}
		return errs.Errorf(errs.NoLease, "this node's state is at %d, but %d is required; try again shortly, or ask another node", r.StateIndex(), index)
	}
	return nil
}

// indexMayExist reports whether the cluster may have reached index. It returns false only if a
// freshly confirmed leader's log ends before index. That is proof, because the leader's log
// contains every acknowledged write, even those it has not applied yet.
func (r *Replica) indexMayExist(ctx context.Context, index uint64) bool {
	for {
		leaderIndex, err := r.LeaderIndex(ctx)
		if err != nil || leaderIndex >= index {
			return true // reached, or there is no evidence against it
		}
		if last, ok := r.leaderLastIndex(ctx); ok && last < index {
			return false
		}
		clock.Sleep(ctx, 50*time.Millisecond)
	}
}

// leaderLastIndex returns the last index of the leader's log, and whether the leader responded.
func (r *Replica) leaderLastIndex(ctx context.Context) (last uint64, ok bool) {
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

// LeaderIndex returns the leader's state index, retrying until ctx ends or the node is sealed.
func (r *Replica) LeaderIndex(ctx context.Context) (uint64, error) {
	for {
		index, err := r.store.Leases().Fence(ctx)
		if err == nil || ctx.Err() != nil || r.View() == nil {
			return index, err
		}
		clock.Sleep(ctx, 20*time.Millisecond) // there may be another leader soon
	}
}

// LeaderIndexError converts a failure to catch up with the leader into errs.Sealed or errs.NoLease.
func (r *Replica) LeaderIndexError(err error) error {
	if r.View() == nil {
		return errs.Sealed
	}
	return fmt.Errorf("%w: could not catch up with the leader: %w", errs.NoLease, err)
}
