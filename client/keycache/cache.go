package keycache

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// KeepFor is how long keys remain usable after the last successful fetch.
const KeepFor = 24 * time.Hour

// State is the result of the fetches so far. A State that Load has returned never changes.
type State[K any] struct {
	Keys    K
	Expires time.Time // when Keys become unusable; zero if there are none
	Due     time.Time // when the next regular fetch may start; zero until the first fetch has ended
	Err     error     // the error of the latest fetch
	Failing time.Time // when Err last changed from nil to an error
}

// Usable reports whether Keys may be used at the given time.
func (s *State[K]) Usable(now time.Time) bool { return now.Before(s.Expires) }

// Keep stores keys that were fetched at the given time.
func (s *State[K]) Keep(keys K, now time.Time) { s.Keys, s.Expires = keys, now.Add(KeepFor) }

// Options configure a Cache.
type Options[K any] struct {
	// Fetch updates a copy of the current state. It must set Due, and it calls Keep if it gets keys. Its
	// result becomes Err. It must return soon after the cache's context ends.
	Fetch func(next *State[K]) error

	// Report, which may be nil, gets the errors of the previous and of the latest fetch. It runs after the
	// new state has taken effect, so that a slow logger can't keep a withdrawn key in use.
	Report func(previous, latest error)

	Now         func() time.Time
	DemandEvery time.Duration // the minimum time between two fetches that Demand starts early
	Automatic   bool          // if true, a timer calls Refresh whenever a fetch is due
}

// Cache has the keys from one URL. It is safe for concurrent use.
type Cache[K any] struct {
	options Options[K]
	ctx     context.Context
	state   atomic.Pointer[State[K]] // never nil; stored only under mu

	mu       sync.Mutex    // never held during a fetch
	running  chan struct{} // closed when the current fetch ends; nil if there is none
	demanded time.Time     // when Demand last started a fetch early
	timer    *time.Timer   // nil unless the cache is automatic and has fetched
}

// New returns an empty cache, which starts no fetch after ctx ends. Even an automatic cache needs a first
// call of Refresh.
func New[K any](ctx context.Context, options Options[K]) *Cache[K] {
	c := &Cache[K]{options: options, ctx: ctx}
	c.state.Store(&State[K]{})
	return c
}

// Load returns the current state.
func (c *Cache[K]) Load() *State[K] { return c.state.Load() }

// Refresh starts a fetch if one is due and none is running. done is closed when the running fetch ends, and
// is nil if there is none. started reports whether this call started the fetch.
func (c *Cache[K]) Refresh() (done <-chan struct{}, started bool) { return c.Demand(nil) }

// Demand is like Refresh, for a caller who did not find a key in the state seen. It starts a fetch if that
// state is still current and DemandEvery allows it, whether or not a fetch is due.
func (c *Cache[K]) Demand(seen *State[K]) (done <-chan struct{}, started bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch state, now := c.Load(), c.options.Now(); {
	case c.running != nil || c.ctx.Err() != nil:
		return c.running, false
	case state.Due.IsZero(), seen == nil && !now.Before(state.Due):
	case seen == state && now.Sub(c.demanded) >= c.options.DemandEvery:
		c.demanded = now
	default:
		return nil, false
	}
	c.running = make(chan struct{})
	go c.fetch(*c.Load())
	return c.running, true
}

// fetch runs one fetch and publishes its result.
func (c *Cache[K]) fetch(next State[K]) {
	err := c.options.Fetch(&next)
	if next.Err == nil && err != nil {
		next.Failing = c.options.Now()
	}
	previous := next.Err
	next.Err = err
	if c.options.Report != nil {
		c.mu.Lock()
		c.state.Store(&next)
		c.mu.Unlock()
		c.options.Report(previous, err)
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	c.state.Store(&next)
	close(c.running)
	c.running = nil
	if c.timer != nil {
		c.timer.Stop()
	}
	if c.options.Automatic && c.ctx.Err() == nil {
		c.timer = time.AfterFunc(next.Due.Sub(c.options.Now()), func() { c.Refresh() })
	}
}

// Close stops the timer and waits for the running fetch. Cancel the cache's context first.
func (c *Cache[K]) Close() {
	c.mu.Lock()
	running := c.running
	if c.timer != nil {
		c.timer.Stop()
	}
	c.mu.Unlock()
	if running != nil {
		<-running
	}
}
