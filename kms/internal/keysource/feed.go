package keysource

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	refreshEvery = time.Hour
	retryEvery   = time.Minute      // after a failure
	demandEvery  = 30 * time.Second // between the fetches that requests cause
	keepFor      = 24 * time.Hour   // keys that cannot be fetched again
	maxWaiting   = 256              // requests that wait for one feed
)

var (
	errCrowded = fmt.Errorf("%d requests are waiting for them already", maxWaiting)
	errNotYet  = errors.New("the first fetch has not finished")
)

// held is what a feed knows. It is immutable.
type held struct {
	keys     []key
	provider *Provider
	fetched  time.Time // of keys; zero before the first success
	tried    time.Time // end of the latest fetch; zero before the first
	err      error     // of the latest fetch
	failing  time.Time // since when err has not been nil
}

// usable reports whether the keys and the provider may be used.
func (h *held) usable(now time.Time) bool { return !h.fetched.IsZero() && now.Sub(h.fetched) < keepFor }

// feed keeps the keys of one remote up to date.
type feed struct {
	remote
	held    atomic.Pointer[held]
	waiting atomic.Int32

	mu       sync.Mutex    // never held during I/O
	running  chan struct{} // closed when the current fetch ends; nil if there is none
	demanded time.Time     // when a request last caused a fetch
}

// start begins a fetch if one is due, and returns the channel of the running one, or nil. A request
// passes what it found wanting as seen, and the schedule passes nil.
func (s *Source) start(f *feed, seen *held) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	h, now := f.held.Load(), s.now()
	switch age := now.Sub(h.tried); {
	case f.running != nil || s.ctx.Err() != nil:
		return f.running
	case h.tried.IsZero():
	case seen == h && now.Sub(f.demanded) >= demandEvery:
		f.demanded = now
	case seen != nil || age < retryEvery || h.err == nil && age < refreshEvery:
		return nil
	}
	done := make(chan struct{})
	f.running = done
	go func() {
		next := s.fetch(f, *h)
		f.mu.Lock()
		defer f.mu.Unlock()
		f.held.Store(next)
		f.running = nil
		close(done)
	}()
	return done
}

// fetch returns what follows h. It runs on the source's context, so a client that hangs up ends nobody
// else's wait.
func (s *Source) fetch(f *feed, h held) *held {
	keys, provider, err := f.fetch(s.ctx)
	h.tried = s.now()
	if err == nil { // a set without a usable key counts too: the issuer has withdrawn the old ones
		h.keys, h.provider, h.fetched = keys, provider, h.tried
		if err = checkUsable(keys); err != nil {
			err = fmt.Errorf("JWKS: %w", err)
		}
	}
	if h.err == nil {
		h.failing = h.tried
	}
	h.err = err
	return &h
}

// await waits for a fetch. done may be nil.
func (f *feed) await(ctx context.Context, done <-chan struct{}) error {
	if done == nil {
		return nil
	}
	defer f.waiting.Add(-1)
	if f.waiting.Add(1) > maxWaiting {
		return errCrowded
	}
	select {
	case <-done:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
