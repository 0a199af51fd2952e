package keycache

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const (
	fetchTime    = time.Second
	demandEvery  = time.Minute
	refreshEvery = time.Hour
)

// source is a cache whose keys are the number of the fetch that got them.
type source struct {
	*Cache[int32]
	cancel  func()
	fetches atomic.Int32
	down    atomic.Bool
}

// withSource runs test on a fake clock, after the first fetch.
func withSource(t *testing.T, options Options[int32], test func(*testing.T, *source)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		s := &source{cancel: cancel}
		options.Now, options.DemandEvery = time.Now, demandEvery
		options.Fetch = func(next *State[int32]) error {
			n := s.fetches.Add(1)
			time.Sleep(fetchTime)
			next.Due = time.Now().Add(refreshEvery)
			if s.down.Load() {
				return errors.New("the issuer is down")
			}
			next.Keep(n, time.Now())
			return nil
		}
		s.Cache = New(ctx, options)
		defer s.Close()
		defer cancel()
		if s.Load().Usable(time.Now()) || !await(s.Refresh()) || s.Load().Keys != 1 {
			t.Fatalf("the first fetch: %+v", s.Load())
		}
		test(t, s)
	})
}

// await waits for the fetch, if one is running, and reports whether the caller started it.
func await(done <-chan struct{}, started bool) bool {
	if done != nil {
		<-done
	}
	return started
}

func TestCallersShareOneFetch(t *testing.T) {
	withSource(t, Options[int32]{}, func(t *testing.T, s *source) {
		seen := s.Load()
		first, _ := s.Demand(seen)
		if second, started := s.Demand(seen); first == nil || second != first || started || s.Load() != seen {
			t.Fatal("the second caller didn't join the running fetch")
		}
		if <-first; s.Load().Keys != 2 || seen.Keys != 1 {
			t.Errorf("the state is %+v, and the earlier one is %+v", s.Load(), seen)
		}
	})
}

func TestEarlyFetchesAreLimited(t *testing.T) {
	withSource(t, Options[int32]{}, func(t *testing.T, s *source) {
		outdated := s.Load()
		if await(s.Refresh()) || !await(s.Demand(outdated)) || await(s.Demand(s.Load())) {
			t.Error("want exactly one early fetch, for the first demand")
		}
		time.Sleep(demandEvery)
		if await(s.Demand(outdated)) || !await(s.Demand(s.Load())) {
			t.Error("want another early fetch, but only for a caller who has seen the current keys")
		}
	})
}

func TestKeysOutliveAnOutageForADay(t *testing.T) {
	withSource(t, Options[int32]{Automatic: true}, func(t *testing.T, s *source) {
		firstFailure := time.Now().Add(refreshEvery + fetchTime)
		s.down.Store(true)
		time.Sleep(KeepFor - time.Second)
		got := s.Load()
		if !got.Usable(time.Now()) || got.Keys != 1 || got.Err == nil || !got.Failing.Equal(firstFailure) {
			t.Errorf("during the outage: %+v", got)
		}
		if time.Sleep(time.Second); s.Load().Usable(time.Now()) {
			t.Error("the keys didn't expire")
		}
		s.down.Store(false)
		if time.Sleep(refreshEvery); !s.Load().Usable(time.Now()) || s.Load().Err != nil {
			t.Errorf("after the outage: %+v", s.Load())
		}
	})
}

func TestSlowReportDoesNotDelayNewKeys(t *testing.T) {
	slow := func(_, _ error) { time.Sleep(time.Minute) }
	withSource(t, Options[int32]{Report: slow}, func(t *testing.T, s *source) {
		s.Demand(s.Load())
		if time.Sleep(2 * fetchTime); s.Load().Keys != 2 {
			t.Error("the earlier keys are still in use")
		}
	})
}

func TestCloseWaitsForTheLastFetch(t *testing.T) {
	withSource(t, Options[int32]{Automatic: true}, func(t *testing.T, s *source) {
		s.Demand(s.Load())
		s.cancel()
		if s.Close(); s.Load().Keys != 2 {
			t.Error("Close returned during the fetch")
		}
		if time.Sleep(2 * refreshEvery); await(s.Refresh()) || s.fetches.Load() != 2 {
			t.Error("a fetch started after the context had ended")
		}
	})
}
