package alarm

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	spikeFactor = 3         // a spike is this many times the busiest window
	peakDays    = 8         // includes the same day of last week
	acceptAfter = time.Hour // a spike that lasts this long becomes the usual level
)

// peaks maps a day to the most tokens that the cluster issued in one window of it.
type peaks map[int64]int64

// merge keeps the higher count of each day, for the days nearest to today. Days are displaced
// instead of expiring, so that neither a holiday nor a wrong clock empties the map.
func (p peaks) merge(other peaks, today int64) {
	for day, count := range other {
		p[day] = max(p[day], count)
	}
	days := slices.SortedFunc(maps.Keys(p), func(a, b int64) int {
		return cmp.Or(cmp.Compare(max(a-today, today-a), max(b-today, today-b)), cmp.Compare(a, b))
	})
	for _, day := range days[min(len(days), peakDays):] {
		delete(p, day)
	}
}

// baseline learns how many tokens are usual. A count is learned after one or two windows, so that
// the start of a spike does not raise its own threshold.
type baseline struct {
	peaks             peaks
	current, previous int64     // highest counts of the two periods that are not learned yet
	began             time.Time // start of the current period
	spikeBegan        time.Time
	spikeSeen         time.Time
}

// threshold returns the count that is a spike, or 0 while nothing is learned.
func (b *baseline) threshold(floor int64) (count int64) {
	for _, peak := range b.peaks {
		count = max(count, floor, spikeFactor*peak)
	}
	return count
}

// learn takes the cluster's count in the window that ends now, and whether the alarm is raised.
func (b *baseline) learn(now time.Time, count int64, spike bool) {
	if spike {
		if now.Sub(b.spikeSeen) >= window {
			b.spikeBegan = now
		}
		b.spikeSeen = now
	}
	if now.Sub(b.spikeSeen) < window && now.Sub(b.spikeBegan) < acceptAfter {
		b.current, b.previous = 0, 0 // one spike must not hide the next
		return
	}
	if b.current == 0 && b.previous == 0 {
		b.began = now
	}
	b.current = max(b.current, count)
	if now.Sub(b.began) >= window {
		if b.previous > 0 {
			b.peaks.merge(peaks{dayOf(now): b.previous}, dayOf(now))
		}
		b.current, b.previous, b.began = 0, b.current, now
	}
}

// allPeaks returns a copy of the peaks by subject. The caller holds mu.
func (s *Service) allPeaks() map[string]peaks {
	out := map[string]peaks{}
	for subject, b := range s.baselines {
		out[subject] = maps.Clone(b.peaks)
	}
	return out
}

func (s *Service) mergePeaks(other map[string]peaks) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for subject, b := range s.baselines {
		b.peaks.merge(other[subject], dayOf(s.now()))
	}
}
