package raftstore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"sync"
	"time"
)

const (
	// stallAfter is how long the log's writes may make no progress before the log counts as stalled.
	stallAfter = 5 * time.Second

	// suspectAfter is how long they may make no progress before a leadership transfer waits for them. It is shorter
	// than slowFor, because the beginning of a stall looks like a slow disk.
	suspectAfter = 2 * time.Second

	// diskPoll is how often the store looks for a fault of its log.
	diskPoll = time.Second

	// diskPatience is how long callers wait for a diskCall.
	diskPatience = time.Second
)

// LogFault returns ErrLogStalled or ErrLogDetached while this node can't store entries, and nil otherwise.
// It never waits for the disk.
func (s *Store) LogFault() error {
	switch {
	case s.logStore.detached.Load():
		return ErrLogDetached
	case s.logStore.progress.waited() >= stallAfter:
		return ErrLogStalled
	}
	return nil
}

// writeProgress tracks the log's pending write transactions, which can overlap.
type writeProgress struct {
	mu      sync.Mutex
	pending int
	since   time.Time // when a write last ended, or began on an idle log
}

func (p *writeProgress) begin() {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.pending == 0 {
		p.since = time.Now()
	}
	p.pending++
}

func (p *writeProgress) end() {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.pending--
	p.since = time.Now()
}

// waited returns how long writes have been pending without any of them ending.
func (p *writeProgress) waited() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.pending == 0 {
		return 0
	}
	return time.Since(p.since)
}

// checkAttached finds out whether the log's path still leads to the open file. The caller must hold r.file.
// An error that doesn't answer that question leaves the previous result in place.
func (r *logStore) checkAttached() error {
	found, err := os.Stat(r.path)
	switch {
	case err == nil:
		r.detached.Store(!os.SameFile(found, r.opened))
	case errors.Is(err, fs.ErrNotExist):
		r.detached.Store(true)
	}

	if r.detached.Load() {
		return ErrLogDetached
	}
	return nil
}

// watchLog reports faults of the log until ctx ends, and makes a leader that has one give way.
func (s *Store) watchLog(ctx context.Context) {
	var check diskCall[error]
	var reported error
	for pause(ctx, diskPoll) {
		_, _ = check.run(func() error { return s.logStore.read(s.logStore.checkAttached) }) // LogFault has the result

		fault := s.LogFault()
		switch {
		case errors.Is(fault, reported):
		case fault == nil:
			s.log.Info("raft log works again", "path", s.logStore.path)
		default:
			s.log.Error("raft log can't be written", "path", s.logStore.path, "error", fault)
		}
		reported = fault

		if fault != nil {
			s.giveWay(ctx)
		}
	}
}

// diskCall runs a function that may hang on the disk. Concurrent callers share one call, so a hung disk blocks only
// one goroutine.
type diskCall[T any] struct {
	mu      sync.Mutex
	running context.Context // done once the call has returned or used up diskPatience; nil between calls
	latest  T
}

// run calls f or joins the call in progress. If the call takes longer than diskPatience, run returns the result of an
// earlier call, and false.
func (c *diskCall[T]) run(f func() T) (result T, fresh bool) {
	c.mu.Lock()
	if c.running == nil {
		c.start(f)
	}
	call := c.running
	c.mu.Unlock()

	<-call.Done()

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest, c.running != call
}

// start calls f in the background. The caller must hold mu.
func (c *diskCall[T]) start(f func() T) {
	ctx, cancel := context.WithTimeout(context.Background(), diskPatience)
	c.running = ctx

	go func() {
		defer cancel()
		result := f()

		c.mu.Lock()
		defer c.mu.Unlock()
		c.latest = result
		c.running = nil
	}()
}
