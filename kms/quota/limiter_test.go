package quota

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/authstate"
)

const (
	ms  = int64(time.Millisecond)
	sec = int64(time.Second)
)

func quotaOf(name string, rate float64, interval int64) authstate.Quota {
	return authstate.Quota{Name: name, Per: authstate.QuotaPerSource, Rate: rate, Interval: interval}
}

func limiters(quotas ...authstate.Quota) []*limiter {
	var out []*limiter
	for _, q := range quotas {
		out = append(out, newLimiter(q, maxBuckets))
	}
	return out
}

// retryAt makes a request. It returns 0 if the request is admitted, or else the retry time from the
// error.
func retryAt(t testing.TB, list []*limiter, path, key string, now int64) int64 {
	t.Helper()
	err := admit(path, now, scope{list, key, "from this address"})
	if err == nil {
		return 0
	}
	e := (*errs.Limited)(nil)
	if !errors.As(err, &e) || !errors.Is(err, errs.RateLimited) || e.After <= 0 {
		t.Fatalf("got %v, want a rate limit error with a retry time", err)
	}
	if e.Seconds() < 1 || time.Duration(e.Seconds())*time.Second < e.After || time.Duration(e.Seconds()-1)*time.Second >= max(e.After, time.Second) {
		t.Fatalf("%v in seconds is %d", e.After, e.Seconds())
	}
	return now + int64(e.After)
}

// The test checks two quotas against a model that records every request. No time window may admit
// more than the burst plus the rate times the window's length. Every refusal must be justified, and
// retry times must be exact to the nanosecond.
func TestNoWindowHoldsMoreThanItsQuota(t *testing.T) {
	t.Parallel()
	for seed := range uint64(24) {
		rng := rand.New(rand.NewPCG(seed, 1))
		quotas := []authstate.Quota{
			quotaOf("a", 0.3+20*rng.Float64(), ms*(1+rng.Int64N(3000))),
			quotaOf("b", 1+200*rng.Float64(), ms*(1000+rng.Int64N(60_000))),
		}
		if seed%3 == 0 {
			quotas[rng.IntN(2)].Block = ms * rng.Int64N(5000)
		}
		list := limiters(quotas...)
		var now, admitted, promised int64
		var passed []int64
		for range 1200 {
			switch rng.IntN(5) {
			case 0: // retry immediately
			case 1:
				now += rng.Int64N(quotas[0].Interval)
			case 2:
				now += rng.Int64N(max(list[1].cost, 1))
			case 3:
				now = max(now, promised-1) // retry one nanosecond earlier than the last refusal said to
			case 4:
				now = max(now, promised)
			}
			at := retryAt(t, list, "x", "k", now)
			if at == 0 {
				if now < promised {
					t.Fatalf("seed %d: admitted at %d, before the retry time %d", seed, now, promised)
				}
				passed = append(passed, now)
				admitted++
				continue
			}
			if now >= promised && promised != 0 && len(passed) > 0 && passed[len(passed)-1] < promised {
				t.Fatalf("seed %d: refused at %d despite retry time %d and no requests in between", seed, now, promised)
			}
			promised = at
		}
		for i, q := range quotas {
			checkEveryWindow(t, fmt.Sprintf("seed %d, quota %d", seed, i), q, passed)
		}
		if admitted < 10 {
			t.Errorf("seed %d: only %d requests admitted", seed, admitted)
		}
	}
}

// checkEveryWindow checks the rate limit in every time window that starts and ends with a request.
// Other windows need no check, because they only add time without adding requests.
func checkEveryWindow(t *testing.T, name string, q authstate.Quota, passed []int64) {
	t.Helper()
	burst := math.Ceil(q.Rate)
	for i := range passed {
		for j := i; j < len(passed); j++ {
			window := float64(passed[j] - passed[i])
			if n := float64(j - i + 1); n > burst+window*q.Rate/float64(q.Interval)+1e-6 {
				t.Fatalf("%s (%v in %v): %v requests admitted in %v", name, q.Rate, time.Duration(q.Interval), n, time.Duration(window))
			}
		}
	}
}

// A caller that honors the retry time, or keeps to the allowed rate, is never refused.
func TestCompliantCallerIsNeverRefused(t *testing.T) {
	t.Parallel()
	for _, q := range []authstate.Quota{quotaOf("a", 10, sec), quotaOf("b", 0.5, sec), quotaOf("c", 1, 24*3600*sec), quotaOf("d", 7, 3*ms), quotaOf("e", maxQuotaBurst, ms)} {
		list := limiters(q)
		now := int64(0)
		for range int64(min(math.Ceil(q.Rate), 1000)) {
			if retryAt(t, list, "x", "k", now) != 0 {
				t.Fatalf("%s: a full bucket holds less than an interval's requests", q.Name)
			}
		}
		for range 1000 {
			if at := retryAt(t, list, "x", "k", now+list[0].cost-1); q.Rate <= 1000 && at != now+list[0].cost {
				t.Fatalf("%s: request one nanosecond early: retry time %d, want %d", q.Name, at, now+list[0].cost)
			}
			now += list[0].cost
			if retryAt(t, list, "x", "k", now) != 0 {
				t.Fatalf("%s: refused at the allowed pace", q.Name)
			}
		}
	}
}

// A request refused by one quota does not count against another.
func TestRefusedRequestConsumesNoQuota(t *testing.T) {
	t.Parallel()
	list := limiters(quotaOf("narrow", 1, sec), quotaOf("wide", 5, 3600*sec))
	for range 100 {
		_ = retryAt(t, list, "x", "k", 0) // all at time 0, so "narrow" (one per second) admits only the first
	}
	for i := int64(1); i < 5; i++ {
		if retryAt(t, list, "x", "k", i*sec) != 0 {
			t.Fatalf("refused requests counted against the wide quota: request %d", i+1)
		}
	}
	err := admit("x", 5*sec, scope{list, "k", "from this address"})
	if err == nil || !strings.Contains(err.Error(), "wide") {
		t.Fatalf("sixth request within an hour: %v", err)
	}
}

// If several quotas refuse a request, the error reports the one with the longest wait.
func TestLongestRetryTimeIsReported(t *testing.T) {
	t.Parallel()
	for _, names := range [][2]string{{"a", "b"}, {"b", "a"}} {
		list := limiters(quotaOf(names[0], 1, sec), quotaOf(names[1], 1, 3600*sec))
		if names[0] == "b" {
			list[0], list[1] = list[1], list[0]
		}
		_ = retryAt(t, list, "x", "k", 0)
		if at := retryAt(t, list, "x", "k", 0); at != 3600*sec {
			t.Errorf("quotas of 1/s and 1/h: retry after %v, want 1h", time.Duration(at))
		}
		if err := admit("x", 0, scope{list, "k", ""}); !strings.Contains(err.Error(), "the rate limit "+names[1]+" ") {
			t.Errorf("the error names the wrong quota: %v", err)
		}
	}
}

func TestBlockInterval(t *testing.T) {
	t.Parallel()
	q := quotaOf("q", 10, sec)
	q.Block = 60 * sec
	list := limiters(q)
	for range 10 {
		if retryAt(t, list, "x", "k", 0) != 0 {
			t.Fatal("refused below the limit")
		}
	}
	if at := retryAt(t, list, "x", "k", 0); at != 60*sec {
		t.Fatalf("blocked until %v", time.Duration(at))
	}
	for _, now := range []int64{1, sec, 59 * sec, 60*sec - 1} {
		if at := retryAt(t, list, "x", "k", now); at != 60*sec {
			t.Fatalf("at %v: blocked until %v; retries must not extend the block", time.Duration(now), time.Duration(at))
		}
	}
	if retryAt(t, list, "x", "other", sec) != 0 {
		t.Fatal("another source was blocked too")
	}
	if retryAt(t, list, "x", "k", 60*sec) != 0 {
		t.Fatal("still blocked afterwards")
	}
}

// When the bucket map is full, new callers replace idle ones. If no caller is idle, the new callers
// share one bucket.
func TestBucketsAreBounded(t *testing.T) {
	t.Parallel()
	l := newLimiter(quotaOf("q", 2, sec), 100)
	list := []*limiter{l}
	for i := range 100 {
		if retryAt(t, list, "x", fmt.Sprint("old", i), 0) != 0 {
			t.Fatal("refused below the limit")
		}
	}
	admitted := 0
	for i := range 10_000 {
		if retryAt(t, list, "x", fmt.Sprint("new", i), 1) == 0 {
			admitted++
		}
	}
	if admitted != 2 || len(l.buckets) != 100 {
		t.Fatalf("admitted %d new callers with %d buckets, want 2 and 100", admitted, len(l.buckets))
	}
	if retryAt(t, list, "x", "old7", 1) != 0 {
		t.Fatal("new callers used up an existing caller's bucket")
	}
	// After two seconds, every bucket has refilled and can be dropped.
	if retryAt(t, list, "x", "late", 2*sec) != 0 || len(l.buckets) > 2 {
		t.Fatalf("%d buckets; idle ones should have been dropped", len(l.buckets))
	}
	if len(l.buckets) != 1 {
		t.Fatal("refilled buckets were not dropped")
	}
	// The bucket of a caller who is still blocked for exceeding the limit is kept, even after it
	// has refilled.
	blocking := quotaOf("b", 1, ms)
	blocking.Block = 3600 * sec
	b := newLimiter(blocking, 1)
	_ = retryAt(t, []*limiter{b}, "x", "bad", 0)
	_ = retryAt(t, []*limiter{b}, "x", "bad", 0)
	_ = retryAt(t, []*limiter{b}, "x", "good", 2*sec)
	if retryAt(t, []*limiter{b}, "x", "bad", 4*sec) != 3600*sec {
		t.Fatal("a request from another address ended the block")
	}
}

// While the clock stands still, the number of concurrent requests admitted is exactly the burst
// size.
func TestLimiterUnderRace(t *testing.T) {
	t.Parallel()
	list := limiters(quotaOf("a", 50, sec), quotaOf("b", 70, sec))
	var wg sync.WaitGroup
	var mu sync.Mutex
	admitted := 0
	for range 8 {
		wg.Go(func() {
			for range 100 {
				if admit("x", 0, scope{list, "k", "from this address"}) == nil {
					mu.Lock()
					admitted++
					mu.Unlock()
				}
			}
		})
	}
	wg.Wait()
	if admitted != 50 || list[0].buckets["k"].fullAt != 50*list[0].cost || list[1].buckets["k"].fullAt != 50*list[1].cost {
		t.Fatalf("%d requests admitted, want 50 counted by both quotas", admitted)
	}
}

// Callers that do not fit in the bucket map share the overflow bucket. One of them exceeding the
// quota must not block that bucket for the rest.
func TestTheSharedBucketIsNeverBlocked(t *testing.T) {
	t.Parallel()
	l := newLimiter(authstate.Quota{Name: "q", Per: authstate.QuotaPerSource, Rate: 1, Interval: int64(time.Second), Block: int64(time.Hour)}, 1)
	now := int64(time.Hour)
	own := l.bucket("first", now)
	l.consume(own, now, 1)
	shared := l.bucket("second", now)
	if shared == own || shared != &l.overflow {
		t.Fatal("the table is not full")
	}
	l.consume(shared, now, 1)
	l.startBlock(shared, now)
	if wait := l.wait(shared, now, 1); wait > int64(time.Second) {
		t.Errorf("the shared bucket waits %s", time.Duration(wait))
	}
	l.startBlock(own, now)
	if wait := l.wait(own, now, 1); wait != int64(time.Hour) {
		t.Errorf("the dedicated bucket waits %s", time.Duration(wait))
	}
}
