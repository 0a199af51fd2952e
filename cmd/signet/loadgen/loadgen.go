// Package loadgen is the load generator behind signet bench and scripts/support/benchmark. It calls one
// function from many workers, optionally at a fixed rate, and records latencies and errors.
//
// It knows nothing about HTTP or Signet: the caller supplies the operation. A worker's operations
// are not counted until one of its responses has been verified.
package loadgen

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Config describes the load to generate. The Workers and Do fields are required.
type Config struct {
	Workers  int
	WarmUp   time.Duration // length of the warm-up, which has no rate limit and records only failures
	Duration time.Duration // length of the measurement
	Interval time.Duration // time between operation starts, across all workers; 0 means no rate limit

	// MinOps is the number of operations that each worker attempts even if Duration has passed.
	// It keeps a short run on a busy machine from measuring nothing.
	MinOps int
	// Grace is how long operations may run past Duration before they are canceled. Zero means no
	// limit.
	Grace time.Duration

	// Do performs one operation. If verify is true, Do must check the response in full. Each worker
	// passes verify=true until its first success, and that success is not counted.
	Do func(ctx context.Context, worker int, verify bool) error
	// Fatal reports whether an error from Do aborts the run. Other errors are only counted.
	Fatal func(error) bool
	// Code returns the key under which an error is counted in [Run.Errors].
	Code func(error) string
	// OnStart is called right before the measurement, while no operation is in flight.
	OnStart func()
	// OnProgress is called once a second during the measurement.
	OnProgress func()
}

// A Run executes a Config once and holds the results. The OnProgress callback may read the fields
// Began, Latency and Failed. The other results are valid once Execute has returned.
type Run struct {
	Config

	Began   time.Time
	Elapsed time.Duration // time from Began until the last worker finished
	Latency Histogram     // latencies of the successful operations
	Failed  atomic.Uint64

	verified []bool       // for each worker, whether one of its responses has been verified
	nextSlot atomic.Int64 // number of the next operation; operation n is due at Began + n*Interval
	cancel   func()

	mu         sync.Mutex        // guards the fields below while workers run
	Errors     map[string]uint64 // error code → number of failures
	FirstError error
	fatal      error
}

// Execute generates the load and waits for all workers. It begins with one trial operation per
// worker. It returns an error if every trial fails, or if Do ever returns a fatal error. Canceling
// ctx after the trials ends the run early and is not an error.
func (r *Run) Execute(ctx context.Context) error {
	ctx, r.cancel = context.WithCancel(ctx)
	defer r.cancel()
	r.Errors, r.verified = map[string]uint64{}, make([]bool, r.Workers)

	r.runWorkers(nil, func(worker int) { r.attempt(ctx, worker, time.Time{}) })
	switch {
	case r.fatal != nil:
		return r.fatal
	case ctx.Err() != nil:
		return ctx.Err()
	case !slices.Contains(r.verified, true):
		return r.FirstError
	}

	warm := time.Now().Add(r.WarmUp)
	r.runWorkers(nil, func(worker int) {
		for ctx.Err() == nil && time.Now().Before(warm) {
			r.attempt(ctx, worker, time.Time{})
		}
	})

	if r.OnStart != nil {
		r.OnStart()
	}
	r.Began = time.Now()
	if r.Grace > 0 {
		defer time.AfterFunc(r.Duration+r.Grace, r.cancel).Stop()
	}
	finished := r.runWorkers(r.OnProgress, func(worker int) {
		for n := 0; ctx.Err() == nil; n++ {
			due, ok := r.awaitSlot(ctx, n < r.MinOps)
			if !ok {
				return
			}
			r.attempt(ctx, worker, due)
		}
	})
	r.Elapsed = finished.Sub(r.Began)
	return r.fatal
}

// runWorkers calls work in one goroutine per worker and returns the time at which the last one
// finished. Meanwhile it calls progress, if set, once a second.
func (r *Run) runWorkers(progress func(), work func(worker int)) time.Time {
	var workers sync.WaitGroup
	for i := range r.Workers {
		workers.Go(func() { work(i) })
	}
	done := make(chan time.Time)
	go func() {
		workers.Wait()
		done <- time.Now()
	}()
	for tick := time.Tick(time.Second); ; {
		select {
		case finished := <-done:
			return finished
		case <-tick:
			if progress != nil {
				progress()
			}
		}
	}
}

// awaitSlot waits until the next operation is due, and returns the start time for measuring its
// latency. A late operation is measured from its scheduled start, so that the latency includes any
// delay caused by a stalled server.
//
// It returns false when the run is over. Passing required=true lets the operation start even after
// r.Duration.
func (r *Run) awaitSlot(ctx context.Context, required bool) (due time.Time, ok bool) {
	now := time.Now()
	due = now
	if r.Interval > 0 {
		due = r.Began.Add(time.Duration(r.nextSlot.Add(1)-1) * r.Interval)
	}
	if !required && max(now.Sub(r.Began), due.Sub(r.Began)) >= r.Duration {
		return now, false
	}
	if due.After(now) {
		err := Sleep(ctx, due.Sub(now))
		return time.Now(), err == nil
	}
	return due, true
}

// attempt performs one operation and records its outcome. Latency is measured from the due
// argument. During warm-up, due is the zero time and no latency is recorded.
func (r *Run) attempt(ctx context.Context, worker int, due time.Time) {
	err := r.Do(ctx, worker, !r.verified[worker])
	switch {
	case err == nil && !r.verified[worker]:
		r.verified[worker] = true
	case err == nil:
		if !due.IsZero() {
			r.Latency.add(time.Since(due))
		}
	case r.Fatal != nil && r.Fatal(err):
		r.abort(err)
	case errors.Is(err, context.Canceled):
		// The run ended and canceled this operation. Count it as a failure only if it was due to
		// start more than r.Grace ago.
		if r.Grace > 0 && !due.IsZero() && time.Since(due) > r.Grace {
			r.countError("unfinished", err)
		}
	case r.Code != nil:
		r.countError(r.Code(err), err)
	default:
		r.countError("error", err)
	}
}

func (r *Run) abort(err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.fatal == nil {
		r.fatal = err
	}
	r.cancel()
}

func (r *Run) countError(code string, err error) {
	r.Failed.Add(1)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Errors[code]++
	if r.FirstError == nil {
		r.FirstError = err
	}
}

// Sleep waits for d. If ctx is done first, it returns context.Cause(ctx).
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}
