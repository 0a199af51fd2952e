package audit

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// Limits on recording refused, unauthenticated requests.
const (
	perSource  = 10      // rate (records per second) and burst size for one source address
	perNode    = 100     // rate (records per second) and burst size for all sources together
	maxSources = 4096    // maximum number of source addresses tracked
	maxQueue   = 1 << 20 // maximum bytes of records waiting to be written

	// These limits are in bytes per hour. A quarter of each may be used in one burst.
	bytesPerSource = 1 << 20
	bytesPerNode   = 16 << 20
)

// allowance rate-limits both records and bytes.
type allowance struct{ records, bytes *rate.Limiter }

func newAllowance(perSecond, bytesPerHour int) allowance {
	return allowance{
		records: rate.NewLimiter(rate.Limit(perSecond), perSecond),
		bytes:   rate.NewLimiter(rate.Limit(bytesPerHour)/3600, bytesPerHour/4),
	}
}

// unused reports whether both token buckets are full.
func (a allowance) unused(now time.Time) bool {
	return a.records.TokensAt(now) >= float64(a.records.Burst()) && a.bytes.TokensAt(now) >= float64(a.bytes.Burst())
}

// flood stops unauthenticated clients from filling the disk. Their requests are recorded
// individually up to a limit, and only counted beyond it.
type flood struct {
	mu         sync.Mutex
	all        allowance
	sources    map[string]allowance // source address → its rate limiters
	queue      pack                 // records waiting to be written in the background
	queued     []string             // error codes of the queued records; if the write fails, they are counted as unrecorded requests
	low        bool                 // disk space is low, so refused requests are counted instead of recorded
	count      int64                // number of requests left unrecorded since the last summary record
	since      time.Time            // time of the first unrecorded request since the last summary
	codes      tally                // number of unrecorded requests per error code
	summary    time.Time            // when the last summary record, which reports the unrecorded requests, was made
	suppressed uint64               // total number of requests left unrecorded since Open
}

func (f *flood) init() {
	f.all = newAllowance(perNode, bytesPerNode)
	f.sources = make(map[string]allowance)
}

// Refuse records a request that was refused before authentication. The from argument is the
// request's source address. The record is written asynchronously: the response need not wait for
// it, because a refusal discloses nothing of value.
//
// Each source is limited to 10 records per second and 1 MiB per hour. All sources together are
// limited to 100 records per second and 16 MiB per hour. Further requests are counted in one
// summary record per second. With less than 64 MiB of free disk space, requests are only counted,
// and the count is written once there is space again.
func (l *Log) Refuse(rec *Record, from string) {
	l.observe(rec)
	now := l.now()
	f := &l.flood
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.low || len(f.queue.buf) > maxQueue || !f.allow(from, now) {
		f.add(rec.Code, now)
		return
	}
	queue := l.appendBody(f.queue.buf, rec)
	size, source := len(queue)-len(f.queue.buf)+jsonl.MaxStamp, f.sources[from]
	if source.bytes.TokensAt(now) < float64(size) || !f.all.bytes.AllowN(now, size) {
		f.add(rec.Code, now)
		return
	}
	source.bytes.AllowN(now, size)
	f.queue.buf = queue
	f.queue.ends = append(f.queue.ends, len(f.queue.buf))
	f.queued = append(f.queued, rec.Code)
	l.journal.wakeHousekeeper()
}

// allow reports whether the per-source and node-wide rate limits permit another record. The
// per-source limit is checked first, so that one source cannot use up the node-wide limit. New
// sources are denied once maxSources are tracked. The caller must hold mu.
func (f *flood) allow(from string, now time.Time) bool {
	s, known := f.sources[from]
	if !known {
		if len(f.sources) >= maxSources {
			return false
		}
		s = newAllowance(perSource, bytesPerSource)
		f.sources[from] = s
	}
	return s.records.AllowN(now, 1) && f.all.records.AllowN(now, 1)
}

// sweep forgets sources whose token buckets have refilled, since a new entry would behave the same.
// The caller must hold mu.
func (f *flood) sweep(now time.Time) {
	for from, s := range f.sources {
		if s.unused(now) {
			delete(f.sources, from)
		}
	}
}

// add counts a suppressed request. The caller must hold mu.
func (f *flood) add(code string, now time.Time) {
	if f.count == 0 {
		f.since = now
	}
	f.count++
	f.suppressed++
	f.codes.add(code, 1)
}

// drain writes the records queued by Refuse. If the write fails, it counts them toward the next
// summary record instead.
func (l *Log) drain() {
	// Wait for a drain in progress, so that the refusals that it took are also written when this call returns.
	l.housekeeper.mu.Lock()
	defer l.housekeeper.mu.Unlock()

	f := &l.flood
	f.mu.Lock()
	queue, codes := f.queue, f.queued
	f.queue, f.queued = pack{}, nil
	f.mu.Unlock()
	if len(queue.ends) == 0 {
		return
	}
	if l.journal.append(&queue, nil, 0) != nil {
		f.mu.Lock()
		for _, code := range codes {
			f.add(code, l.now())
		}
		f.mu.Unlock()
	}
}

// summarize writes the count of suppressed requests. Unless force is set, it writes at most once
// per second and never while space is low.
func (l *Log) summarize(now time.Time, force bool) {
	f := &l.flood
	f.mu.Lock()
	f.sweep(now)
	if f.count == 0 || !force && (f.low || now.Sub(f.summary) < time.Second) {
		f.mu.Unlock()
		return
	}
	n, since, codes := f.count, f.since, f.codes
	f.count, f.codes, f.summary = 0, nil, now
	f.mu.Unlock()
	err := l.appendOwn(&Record{
		Type: TypeSummary, Operation: "audit/refused", Outcome: OutcomeRefused, Count: n,
		Detail: "refused requests that were not recorded singly, by code",
		Fields: codes.fields(since),
	})
	if err != nil {
		f.mu.Lock()
		f.count += n
		f.since = since
		for code, k := range codes {
			f.codes.add(code, k)
		}
		f.mu.Unlock()
	}
}

// LowSpace reports whether less than 64 MiB is free for the log, in which case unauthenticated
// requests should be rejected. The result is at most a second old.
func (l *Log) LowSpace() bool {
	l.flood.mu.Lock()
	defer l.flood.mu.Unlock()
	return l.flood.low
}
