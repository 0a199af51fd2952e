package keysource

import (
	"context"
	"time"
)

// Budget limits how long the tokens of one request wait for fetches in total. Unlike a deadline, it doesn't count the
// time that they wait for the CPU. It is not safe for concurrent use. A nil Budget has no limit.
type Budget struct {
	left time.Duration
}

// NewBudget returns a Budget that allows the given waiting time.
func NewBudget(total time.Duration) *Budget { return &Budget{left: total} }

// await waits for a fetch of f, and deducts the time from the budget.
func (b *Budget) await(ctx context.Context, f *feed, done <-chan struct{}) error {
	if b == nil {
		return f.await(ctx, done)
	}

	ctx, cancel := context.WithTimeout(ctx, b.left)
	defer cancel()

	began := time.Now()
	err := f.await(ctx, done)
	b.left -= time.Since(began)
	return err
}
