package replica

import (
	"context"
	"time"

	"github.com/signet-kms/signet/kms/clock"
)

// ContactWait is enough time for a starting node to retry its join, or to elect a leader with the
// others, and to receive the first log entries.
const ContactWait = 3 * time.Second

// Await polls until done returns true, and reports whether it did. It gives up after limit, when
// ctx ends, or when the node stops.
func (r *Replica) Await(ctx context.Context, limit time.Duration, done func() bool) bool {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !done() {
		if ctx.Err() != nil || r.Closing.Load() {
			return false
		}
		clock.Sleep(ctx, 20*time.Millisecond)
	}
	return true
}

// Behind reports whether a member that responds has log entries that this node has not applied, and
// does not apply within StatusTimeout. Unlike AwaitFresh, it works on a sealed node and without a
// leader. False is no proof that the node is up to date.
func (r *Replica) Behind(ctx context.Context) bool {
	var others []string
	if membership := r.store.MemberList(); membership != nil {
		for _, m := range membership.Members {
			if m.NodeID != r.store.Identity().NodeID && !m.Removed {
				others = append(others, m.NodeID)
			}
		}
	}
	var last uint64
	for _, status := range r.Statuses(ctx, others) {
		if status != nil {
			last = max(last, status.LastIndex)
		}
	}
	return !r.Await(ctx, StatusTimeout, func() bool { return r.store.Indexes().Applied >= last })
}
