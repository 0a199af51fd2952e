package quota

import (
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/kms/state/authstate"
)

// limiter enforces one quota, with a bucket for each source, token or application. All times are
// nanoseconds on a monotonic clock.
//
// It uses the generic cell rate algorithm (ITU-T I.371), a token bucket whose level is measured in
// time. A bucket refills as time passes, and each request removes a fixed cost. A full bucket
// allows a burst of one interval's requests. A caller therefore gets at most burst + w/cost
// requests in any window of length w.
type limiter struct {
	quota       authstate.Quota
	path        quotaPath
	cost        int64 // nanoseconds that a bucket needs to refill after one request
	capacity    int64 // nanoseconds that an empty bucket needs to refill completely
	block       int64
	bucketLimit int // maximum number of buckets

	refused atomic.Uint64

	mu       sync.Mutex // guards the fields below
	buckets  map[string]*bucket
	overflow bucket // bucket shared by new callers while the map is at bucketLimit
	sweepAt  int64  // earliest time of the next scan for idle buckets
}

// bucket tracks one caller's remaining capacity. The zero value is a full bucket.
type bucket struct {
	fullAt       int64 // when the bucket will be full if no more requests arrive
	blockedUntil int64 // all requests are refused until this time
}

// maxBuckets is the most callers that one quota tracks separately. That many buckets take about 10
// MiB.
const maxBuckets = 65_536

// sweepEvery is the minimum time between scans for idle buckets.
const sweepEvery = int64(time.Second)

// maxQuotaBurst caps the number of requests that a full bucket allows, so that the limiter's
// arithmetic cannot overflow. A node cannot serve nearly that many at once.
const maxQuotaBurst = 1e9

func newLimiter(q authstate.Quota, bucketLimit int) *limiter {
	// Round the refill time per request up to a whole nanosecond, so that the limiter never allows
	// more than q.Rate.
	cost := int64(math.Ceil(min(float64(q.Interval)/q.Rate, float64(maxQuotaTime))))
	burst := int64(math.Ceil(min(q.Rate, maxQuotaBurst)))
	return &limiter{
		quota: q, path: newQuotaPath(q.Path), cost: max(cost, 1), capacity: max(cost, 1) * burst, block: q.Block, bucketLimit: bucketLimit,
		buckets: make(map[string]*bucket),
	}
}

// bucket returns the bucket for key, creating it if necessary. l.mu must be held.
//
// The number of buckets is limited. To make room, it drops buckets that have completely refilled,
// which loses no information. If none can be dropped, it returns the shared overflow bucket.
func (l *limiter) bucket(key string, now int64) *bucket {
	if b := l.buckets[key]; b != nil {
		return b
	}
	if len(l.buckets) >= l.bucketLimit {
		l.sweep(now)
	}
	if len(l.buckets) >= l.bucketLimit {
		return &l.overflow
	}
	b := &bucket{}
	l.buckets[key] = b
	return b
}

func (l *limiter) sweep(now int64) {
	if now < l.sweepAt {
		return
	}
	l.sweepAt = now + sweepEvery
	for key, b := range l.buckets {
		if b.fullAt <= now && b.blockedUntil <= now {
			delete(l.buckets, key)
		}
	}
}

// wait returns the time until b has capacity for n requests, or 0 if it has capacity now. l.mu
// must be held.
func (l *limiter) wait(b *bucket, now, n int64) int64 {
	return max(max(b.fullAt, now)+n*l.cost-l.capacity-now, b.blockedUntil-now, 0)
}

// consume charges n requests to b. Call it only if l.wait returned 0. l.mu must be held.
func (l *limiter) consume(b *bucket, now, n int64) { b.fullAt = max(b.fullAt, now) + n*l.cost }

// startBlock blocks a client that exceeded the limit for the quota's block_interval. An existing
// block is not extended. l.mu must be held.
//
// The overflow bucket is never blocked, because one client could then lock out all who share it.
func (l *limiter) startBlock(b *bucket, now int64) {
	if b != &l.overflow && b.blockedUntil <= now && l.block > 0 {
		b.blockedUntil = now + l.block
	}
}
