package keysource

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/signet-kms/signet/kms/clock"
)

// Holder is what a node keeps for one version of an issuer's settings: a Source, and whatever goes with it.
type Holder interface {
	Refresh()
	Failure() *Failure
	Close()
}

// Pool has a Holder for each version of some settings. K is a pointer into the replicated state, so a
// write of the settings drops the keys. A Pool is safe for concurrent use.
type Pool[K comparable, H Holder] struct {
	Open    func(K) H           // must not wait for the network
	Current func() map[K]string // the settings in use, each with its name; a sealed node has none

	held sync.Map // K → func() H
}

// Get returns the holder for the settings, which it opens if there is none.
func (p *Pool[K, H]) Get(settings K) H {
	get, ok := p.held.Load(settings)
	if !ok {
		get, _ = p.held.LoadOrStore(settings, sync.OnceValue(func() H { return p.Open(settings) }))
	}
	return get.(func() H)()
}

// Len returns the number of holders.
func (p *Pool[K, H]) Len() int { return len(maps.Collect(p.held.Range)) }

// Run keeps the keys of all current settings fresh until ctx ends, so that a node has them before its first
// request and before an issuer's outage. It closes the holders whose settings have gone.
func (p *Pool[K, H]) Run(ctx context.Context) {
	for stopped := false; !stopped; {
		clock.Sleep(ctx, 2*time.Second)
		stopped = ctx.Err() != nil
		// Collect first: what a request adds for settings that are newer than current must not be dropped.
		held := maps.Collect(p.held.Range)
		var current map[K]string
		if !stopped {
			current = p.Current()
		}
		for settings, get := range held {
			if current[settings.(K)] == "" {
				p.held.Delete(settings)
				get.(func() H)().Close()
			}
		}
		for settings := range current {
			p.Get(settings).Refresh()
		}
	}
}

// KeyFailures returns the current settings whose keys this node cannot fetch, by name.
func (p *Pool[K, H]) KeyFailures() map[string]*Failure {
	found := map[string]*Failure{}
	for settings, name := range p.Current() {
		if failure := p.Get(settings).Failure(); failure != nil {
			found[name] = failure
		}
	}
	return found
}

// Opened is a Source, or the reason why this node cannot use its settings, as when the node's configuration
// forbids loopback. It is a Holder in both cases.
type Opened struct {
	Keys *Source // nil if Err is set
	Err  error
	At   time.Time
}

// Open wraps the results of [New].
func Open(keys *Source, err error) Opened { return Opened{keys, err, clock.Now()} }

// Refresh is [Source.Refresh].
func (o Opened) Refresh() {
	if o.Err == nil {
		o.Keys.Refresh()
	}
}

// Failure is [Source.Failure], or describes Err.
func (o Opened) Failure() *Failure {
	if o.Err != nil {
		return &Failure{Err: o.Err, Since: o.At}
	}
	return o.Keys.Failure()
}

// Close is [Source.Close].
func (o Opened) Close() {
	if o.Err == nil {
		o.Keys.Close()
	}
}
