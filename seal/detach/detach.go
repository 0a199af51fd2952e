package detach

import (
	"context"
	"errors"
	"fmt"
	"time"
)

var (
	// ErrBlocked means that the caller stopped waiting before the work returned.
	ErrBlocked = errors.New("the call is blocked")

	// ErrNotStarted is an ErrBlocked for work that will never run, because earlier calls filled the limit.
	ErrNotStarted = fmt.Errorf("%w by earlier calls", ErrBlocked)
)

// A Limit bounds the number of calls that run at the same time, including abandoned ones.
type Limit struct{ slots chan struct{} }

// NewLimit returns a limit that allows the given number of calls.
func NewLimit(calls int) Limit { return Limit{slots: make(chan struct{}, calls)} }

// Call runs work in another goroutine as soon as the limit allows, and returns its results. If ctx is done first, Call
// returns [ErrBlocked].
func Call[T any](ctx context.Context, limit Limit, work func() (T, error)) (T, error) {
	var zero T
	select {
	case limit.slots <- struct{}{}:
	case <-ctx.Done():
		return zero, ErrNotStarted
	}

	var result T
	var err error
	finished := Do(ctx, func() {
		defer func() { <-limit.slots }()
		result, err = work()
	})
	if !finished {
		return zero, ErrBlocked
	}
	return result, err
}

// Do runs work in another goroutine, and reports whether it finished before ctx was done. It has no limit, so use it
// only for work that runs once, such as a step of shutdown.
func Do(ctx context.Context, work func()) (finished bool) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		work()
	}()

	select {
	case <-done:
		return true
	case <-ctx.Done():
		return false
	}
}

// WithGrace returns a context that is done a grace period after ctx is. Work that watches ctx then has time to finish
// by itself before it is abandoned.
func WithGrace(ctx context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	extended, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return extended, func() {
		stop()
		cancel()
	}
}
