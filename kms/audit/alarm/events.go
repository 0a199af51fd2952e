package alarm

import (
	"sync"
	"time"
)

const (
	window      = 5 * time.Minute // time over which events are counted
	buckets     = 30              // steps in which the window slides
	maxSubjects = 64              // subjects of one alarm that are counted separately

	// Limits on naming the subjects beyond maxSubjects.
	maxNamed          = 32   // of one alarm in one round
	maxNamedPerRemote = 8    // of those, from one address
	maxRemembered     = 4096 // beyond this, a subject may be named twice
)

// events counts this node's events in a sliding window.
type events struct {
	mu       sync.Mutex
	counters map[key]*counter
	subjects map[string]int   // alarm name → number of its counters
	totals   map[string]int64 // alarm name → events since the start
	bucket   int              // index of the current bucket
	began    time.Time        // start of the current bucket
}

type counter struct {
	buckets [buckets]int64
	sum     int64
	sample  sample
	votes   int64 // lead of the sample's caller in a Boyer-Moore majority vote

	// For subjectOthers only.
	named     map[string]bool // subjects that have been among the newcomers
	newcomers []newcomer      // since the last round
	unnamed   int             // events of further new subjects since the last round
}

// newcomer is the first event of a subject that is counted under subjectOthers. Each raises that alarm
// again, or a caller who fills all places could hide the subjects that come after it.
type newcomer struct {
	subject string
	request sample
}

func (c *counter) noteNewcomer(subject string, request sample) {
	if c.named[subject] {
		return
	}
	sameRemote := 0
	for _, other := range c.newcomers {
		if other.request.remote == request.remote {
			sameRemote++
		}
	}
	if len(c.newcomers) >= maxNamed || sameRemote >= maxNamedPerRemote {
		c.unnamed++
		return
	}
	if c.named == nil || len(c.named) >= maxRemembered {
		c.named = map[string]bool{}
	}
	c.named[subject], c.newcomers = true, append(c.newcomers, newcomer{subject, request})
}

func newEvents(now time.Time) *events {
	return &events{counters: map[key]*counter{}, subjects: map[string]int{}, totals: map[string]int64{}, began: now}
}

// add counts n events of one request. A caller that causes most events ends up as the sample.
func (e *events) add(k key, n int64, request sample) {
	e.mu.Lock()
	defer e.mu.Unlock()
	c, subject := e.counters[k], k.Subject
	if c == nil && e.subjects[k.Alarm] >= maxSubjects {
		k.Subject = subjectOthers
		c = e.counters[k]
	}
	if c == nil {
		c = &counter{}
		e.counters[k] = c
		e.subjects[k.Alarm]++
	}
	if k.Subject != subject {
		c.noteNewcomer(subject, request)
	}
	e.totals[k.Alarm] += n
	c.buckets[e.bucket] += n
	c.sum += n
	if request.remote == c.sample.remote && request.accessor == c.sample.accessor {
		c.sample, c.votes = request, c.votes+n
	} else if c.votes -= n; c.votes < 0 {
		c.sample, c.votes = request, -c.votes
	}
}

// advance slides the window, by the monotonic clock, and drops the counters that become empty.
func (e *events) advance(now time.Time) {
	e.mu.Lock()
	defer e.mu.Unlock()
	steps := now.Sub(e.began) / (window / buckets)
	e.began = e.began.Add(steps * (window / buckets))
	for range min(steps, buckets) {
		e.bucket = (e.bucket + 1) % buckets
		for k, c := range e.counters {
			c.sum -= c.buckets[e.bucket]
			c.buckets[e.bucket], c.votes = 0, min(c.votes, c.sum)
			if c.sum == 0 {
				delete(e.counters, k)
				e.subjects[k.Alarm]--
			}
		}
	}
}

func (e *events) snapshot() map[key]counter { return e.copyCounters(false) }

// nextRound is like snapshot, but returns each newcomer only once.
func (e *events) nextRound() map[key]counter { return e.copyCounters(true) }

func (e *events) copyCounters(endRound bool) map[key]counter {
	e.mu.Lock()
	defer e.mu.Unlock()
	out := make(map[key]counter, len(e.counters))
	for k, c := range e.counters {
		if out[k] = *c; endRound {
			c.newcomers, c.unnamed = nil, 0
		}
	}
	return out
}

func (e *events) total(alarm string) int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.totals[alarm]
}
