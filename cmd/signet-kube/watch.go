//go:build linux || darwin

package main

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/singleflight"
)

const (
	readTimeout = 15 * time.Second // outlasts an election
	retryAfter  = 3 * time.Second  // between reads while they fail, unless --refresh is shorter
)

// A reading is what is known of a key. It never changes.
type reading[V any] struct {
	value V         // from the last read that succeeded
	at    time.Time // when that read began; zero if there was none
	err   error     // of the latest read
	since time.Time // when reads began to fail
}

// A watcher keeps the latest reading of a key, so that few calls of kube-apiserver wait for Signet.
type watcher[V any] struct {
	load func(context.Context) (V, error) // never runs twice at a time
	log  hclog.Logger

	flight singleflight.Group
	latest atomic.Pointer[reading[V]]
}

func newWatcher[V any](key keyName, log hclog.Logger, load func(context.Context) (V, error)) *watcher[V] {
	w := &watcher[V]{load: load, log: log}
	w.latest.Store(&reading[V]{err: fmt.Errorf("the key %s hasn't been read yet because no Signet node has responded",
		key), since: time.Now()})
	return w
}

// last returns the latest reading at once.
func (w *watcher[V]) last() *reading[V] { return w.latest.Load() }

// run reads the key again and again until ctx ends.
func (w *watcher[V]) run(ctx context.Context, every time.Duration) {
	for ctx.Err() == nil {
		wait := every
		if w.refresh(ctx).err != nil {
			wait = min(every, retryAfter)
		}
		sleep(ctx, wait)
	}
}

// fresh returns a value whose read began at most maxAge before the call. It reads the key if it has none.
func (w *watcher[V]) fresh(ctx context.Context, maxAge time.Duration) (V, error) {
	r, oldest := w.last(), time.Now().Add(-maxAge)
	for r.at.Before(oldest) { // twice if it joins a read that began too early
		if r = w.refresh(ctx); r.at.Before(oldest) && (r.err != nil || ctx.Err() != nil) {
			return r.value, cmp.Or(r.err, ctx.Err())
		}
	}
	return r.value, nil
}

// refresh reads the key, or joins a read that is under way, and returns the latest reading. The read goes
// on if ctx ends first.
func (w *watcher[V]) refresh(ctx context.Context) *reading[V] {
	done := w.flight.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), readTimeout)
		defer cancel()
		old, began := w.last(), time.Now()
		value, err := w.load(ctx)
		next := &reading[V]{value: value, at: began}
		if err != nil {
			next = &reading[V]{value: old.value, at: old.at, err: explain(err), since: cmp.Or(old.since, began)}
		}
		w.latest.Store(next)
		w.report(old, next)
		return nil, nil
	})
	select {
	case <-done:
	case <-ctx.Done():
	}
	return w.last()
}

// report logs the beginning and the end of a failure, and a change of its kind.
func (w *watcher[V]) report(old, next *reading[V]) {
	switch {
	case next.err != nil && (old.err == nil || kindOf(old.err) != kindOf(next.err)):
		w.log.Error("the key cannot be used", "error", next.err)
	case next.err == nil && old.err != nil:
		w.log.Info("the key is available")
	}
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
