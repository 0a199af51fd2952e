package device

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/seal/detach"
)

// stopTimeout is how long Stop waits for a program that can't be killed, as when it is stuck in a driver.
const stopTimeout = 5 * time.Second

// A Set contains the devices of one node. The zero value has none. It is safe for concurrent use.
type Set struct {
	devices []*device // sorted by name

	mu      sync.Mutex         // held during Start and Stop
	cancel  context.CancelFunc // nil while the programs are stopped
	running *sync.WaitGroup
}

// A device is one configured device, and its state on this node.
type device struct {
	Config
	log  hclog.Logger
	turn Turn

	queue    queue
	listing  chan struct{} // has an element while a request for labels has a slot, or waits for one
	probeNow chan struct{} // also makes supervise check whether a replacement is due
	retryNow chan struct{}

	supervising chan struct{} // has an element while supervise runs, so that it never runs twice

	// Only supervise uses these fields.
	rejected        string    // see rejectedLogin
	awaitsSignal    bool      // the PIN was rejected, and only SIGHUP leads to another attempt
	replaceFailedAt time.Time // when a second program last failed to start; zero once any program has started

	mu            sync.Mutex
	conn          *connection     // nil unless a program has logged in
	starting      context.Context // requests wait for the first login until this is done
	endStart      context.CancelFunc
	status        Status
	health        health
	refreshWanted *refreshRequest // nil unless a request is waiting for the next start
}

// NewSet returns a set whose programs aren't running yet.
func NewSet(configs []Config, log hclog.Logger, turn Turn) *Set {
	s := &Set{}
	for _, config := range configs {
		s.devices = append(s.devices, &device{
			Config:      config,
			log:         log.With("device", config.Name),
			turn:        turn,
			queue:       queue{free: config.MaxParallel, lines: map[string][]ticket{}},
			listing:     make(chan struct{}, 1),
			health:      newHealth(),
			probeNow:    make(chan struct{}, 1),
			retryNow:    make(chan struct{}, 1),
			supervising: make(chan struct{}, 1),
			status: Status{
				Name:        config.Name,
				KeyPrefix:   config.KeyPrefix,
				MaxParallel: config.MaxParallel,
				State:       Stopped,
				Since:       time.Now(),
				Failures:    map[Cause]uint64{},
			},
		})
	}
	slices.SortFunc(s.devices, func(a, b *device) int { return cmp.Compare(a.Name, b.Name) })
	return s
}

// Start starts the programs in the background, unless they are running already.
func (s *Set) Start() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cancel != nil || len(s.devices) == 0 {
		return
	}

	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.running = new(sync.WaitGroup)
	for _, d := range s.devices {
		d.markStarting(ctx)
		s.running.Go(func() { d.supervise(ctx) })
	}
}

// Stop ends the programs, and waits for them to exit. Operations in progress fail with errs.Sealed.
func (s *Set) Stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.cancel == nil {
		return
	}

	s.cancel()
	s.cancel = nil
	for _, d := range s.devices {
		d.markStopped()
	}

	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	detach.Do(ctx, s.running.Wait)
}

// Retry makes each unavailable device try again without waiting for its backoff, and repeats a replacement that has
// just failed. The server calls it on SIGHUP.
func (s *Set) Retry() {
	for _, d := range s.devices {
		notify(d.retryNow)
	}
}

// find returns the named device, or nil.
func (s *Set) find(name string) *device {
	for _, d := range s.devices {
		if d.Name == name {
			return d
		}
	}
	return nil
}

func notify(signal chan<- struct{}) {
	select {
	case signal <- struct{}{}:
	default: // one is already pending
	}
}
