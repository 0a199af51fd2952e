package replica

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
)

// MayBeStale reports whether this node's state can lag behind the cluster's. That is possible
// whenever the cluster has other members.
func (r *Replica) MayBeStale() bool {
	membership := r.store.MemberList()
	return membership != nil && len(membership.Members) > 1
}

const (
	// FenceTimeout is how long a node waits to catch up with the leader. That can take two lease requests and two appends,
	// so about seven round trips.
	FenceTimeout = 4 * time.Second

	// freshTimeout bounds the wait in AwaitFresh for an index that the client named, or on a node that has no lease.
	freshTimeout = time.Second
)

// AwaitFresh waits until the local state has reached the given log index. If latest is true, it
// also waits until this node has caught up with the leader. Errors: errs.Sealed, errs.NoLease,
// errs.IndexUnknown.
func (r *Replica) AwaitFresh(ctx context.Context, index uint64, latest bool) error {
	timeout := freshTimeout
	if latest && r.store.Leases().Held() {
		timeout = FenceTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if latest {
		leaderIndex, err := r.LeaderIndex(ctx)
		if err != nil {
			return r.LeaderIndexError(err)
		}
		index = max(index, leaderIndex)
	} else {
		// Wait briefly for replication to reach index. That is usually enough, and saves asking the
		// leader whether index exists.
		soon, cancel := context.WithTimeout(ctx, lagTimeout)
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
		return errs.Errorf(errs.NoLease, "this node has applied the log up to index %d, but the request needs index "+
			"%d; try again shortly, or use another node", r.StateIndex(), index)
	}
	return nil
}

// indexMayExist reports whether the cluster may have reached the given raft index. It returns false
// only if the leader has just confirmed its leadership and its raft log ends before that index. The
// log is checked because it can hold acknowledged writes that the leader has not applied yet.
func (r *Replica) indexMayExist(ctx context.Context, index uint64) bool {
	for {
		leaderIndex, err := r.LeaderIndex(ctx)
		if err != nil || leaderIndex >= index {
			return true // the leader has reached index, or could not be asked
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

// LeaderIndex returns the last log index that the leader has applied to its state. It retries until
// ctx ends or this node is sealed.
func (r *Replica) LeaderIndex(ctx context.Context) (uint64, error) {
	for {
		index, err := r.store.Leases().Fence(ctx)
		if err == nil || ctx.Err() != nil || r.View() == nil {
			return index, err
		}
		clock.Sleep(ctx, 20*time.Millisecond) // wait before retrying, since a new leader may be elected soon
	}
}

// LeaderIndexError converts a failure to catch up with the leader into errs.Sealed or errs.NoLease.
func (r *Replica) LeaderIndexError(err error) error {
	if r.View() == nil {
		return errs.Sealed
	}
	return fmt.Errorf("%w: could not catch up with the leader: %w", errs.NoLease, err)
}
