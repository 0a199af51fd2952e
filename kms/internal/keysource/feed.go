package keysource

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client/keycache"
)

const (
	refreshEvery = time.Hour
	retryEvery   = time.Minute      // after a failure
	demandEvery  = 30 * time.Second // between the fetches that requests cause
	maxWaiting   = 256              // requests that wait for one feed
)

var (
	errCrowded = fmt.Errorf("%d requests are already waiting for the keys", maxWaiting)
	errNotYet  = errors.New("the first fetch has not finished")
)

// published is what one fetch returns.
type published struct {
	keys     []key
	provider *Provider // nil without discovery
}

// held is the state of a feed.
type held = keycache.State[published]

// feed keeps the keys of one remote up to date.
type feed struct {
	remote
	*keycache.Cache[published]
	waiting atomic.Int32
}

// newFeed returns a feed that fetches under ctx, so that one client's disconnect cannot fail a fetch for which
// others wait.
func newFeed(ctx context.Context, r remote, now func() time.Time) *feed {
	fetch := func(next *held) error {
		keys, provider, err := r.fetch(ctx)
		next.Due = now().Add(retryEvery)
		if err != nil {
			return err
		}
		next.Keep(published{keys, provider}, now()) // even without a usable key: the issuer has withdrawn the old ones
		if err := checkUsable(keys); err != nil {
			return fmt.Errorf("JWKS: %w", err)
		}
		next.Due = now().Add(refreshEvery)
		return nil
	}
	return &feed{remote: r, Cache: keycache.New(ctx, keycache.Options[published]{Fetch: fetch, Now: now, DemandEvery: demandEvery})}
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
