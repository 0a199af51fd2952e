package ship

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/seal/detach"
)

// Options configures New.
type Options struct {
	Audit  audit.Options // the options of the open log; Dir, Mode, GID, Logger and Now are used
	Sinks  []Sink
	Stdout *os.File // default: os.Stdout

	poll  time.Duration // interval between looks at an idle log, and the first back-off
	flush time.Duration // how long Close lets sinks deliver
}

// Shipper runs the sinks of one log.
type Shipper struct {
	o       Options
	log     *audit.Log
	dir     *os.Root // follows the directory if it is moved, as the log does
	workers []*worker

	stopping chan struct{}
	final    uint64 // last seq to flush; set before stopping is closed
	cancel   context.CancelFunc
	running  sync.WaitGroup
	closed   sync.Once
}

// New prepares the sinks. It contacts no receiver. An unknown kind is an error.
func New(log *audit.Log, o Options) (*Shipper, error) {
	o.Stdout, o.Audit.Mode = cmp.Or(o.Stdout, os.Stdout), cmp.Or(o.Audit.Mode, 0o600)
	o.poll, o.flush = cmp.Or(o.poll, 250*time.Millisecond), cmp.Or(o.flush, 2*time.Second)
	if o.Audit.Logger == nil {
		o.Audit.Logger = hclog.NewNullLogger()
	}
	if o.Audit.Now == nil {
		o.Audit.Now = time.Now
	}
	dir, err := os.OpenRoot(o.Audit.Dir)
	if err != nil {
		return nil, fmt.Errorf("audit directory: %w", err)
	}
	s := &Shipper{o: o, log: log, dir: dir, stopping: make(chan struct{})}
	for _, sink := range o.Sinks {
		k, err := findKind(sink.Kind)
		if err != nil {
			return nil, errors.Join(err, dir.Close())
		}
		s.workers = append(s.workers, newWorker(s, sink.withDefaults(), k))
	}
	return s, nil
}

// Start begins delivery. Call it at most once, before Close.
func (s *Shipper) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	for _, w := range s.workers {
		s.running.Go(func() { w.run(ctx) })
	}
}

// Close gives the sinks two seconds to deliver the remaining records, and saves their cursors. Call
// it before closing the log. Records that are left are sent after the next start.
func (s *Shipper) Close() {
	s.closed.Do(func() {
		defer s.dir.Close()
		if s.cancel == nil || len(s.workers) == 0 {
			return
		}
		defer s.cancel()

		// A write to a hung volume or terminal can't be interrupted.
		patience, cancel := context.WithTimeout(context.Background(), s.o.flush+3*time.Second)
		defer cancel()
		detach.Do(patience, s.finish)
	})
}

// finish tells the sinks to deliver the remaining records, and waits for them to stop.
func (s *Shipper) finish() {
	s.final = s.syncLog()
	close(s.stopping)

	defer time.AfterFunc(s.o.flush, s.cancel).Stop()
	s.running.Wait()
}

// syncLog syncs the active segment and returns the last durable seq. With audit.DurabilityOS the
// final records could otherwise not be shipped before the next start.
func (s *Shipper) syncLog() uint64 {
	if last := s.log.Committed(); last > s.log.Synced() {
		if f, err := s.dir.Open("audit.log"); err == nil {
			defer f.Close()
			if f.Sync() == nil {
				return last
			}
		}
	}
	return s.log.Synced()
}

// limit returns the last seq that may be shipped. Unsynced records must wait, because their seqs
// are used again after a power failure.
func (s *Shipper) limit() (seq uint64, stopping bool) {
	select {
	case <-s.stopping:
		return s.final, true
	default:
		return s.log.Synced(), false
	}
}
