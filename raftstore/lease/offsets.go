package lease

import (
	"math"
	"slices"
	"time"
)

// Agree reports whether a majority of the voters have clocks within the given distance of each
// other. The median of all voters then lies in that majority's range, whatever the other clocks
// say.
func Agree(offsets []time.Duration, voters int, within time.Duration) bool {
	majority := voters/2 + 1
	s := slices.Clone(offsets)
	slices.Sort(s)
	for i := majority - 1; i < len(s); i++ {
		if difference(int64(s[i]), int64(s[i-majority+1])) <= within {
			return true
		}
	}
	return false
}

// Median returns the median of the offsets (the mean of the middle two for an even count), or 0 if
// there are none. It does not modify the slice.
func Median(offsets []time.Duration) time.Duration {
	if len(offsets) == 0 {
		return 0
	}
	s := slices.Clone(offsets)
	slices.Sort(s)
	low, high := s[(len(s)-1)/2], s[len(s)/2]
	return low/2 + high/2 + (low%2+high%2)/2
}

// difference returns a-b, saturating on overflow.
func difference(a, b int64) time.Duration {
	d := a - b
	switch {
	case b > 0 && d > a:
		return math.MinInt64
	case b < 0 && d < a:
		return math.MaxInt64
	}
	return time.Duration(d)
}
