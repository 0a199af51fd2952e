package main

import (
	"slices"
	"time"
)

// spread holds the median, minimum and maximum of some values. It is zero if there are none.
type spread struct {
	Median float64 `json:"median"`
	Min    float64 `json:"min"`
	Max    float64 `json:"max"`
}

// spreadOf returns the spread of values. For an even count, the median is the mean of the middle
// two.
func spreadOf(values []float64) spread {
	if len(values) == 0 {
		return spread{}
	}
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return spread{Median: (sorted[(n-1)/2] + sorted[n/2]) / 2, Min: sorted[0], Max: sorted[n-1]}
}

// spreadBy returns the spread of f applied to each value.
func spreadBy[T any](values []T, f func(T) float64) spread {
	out := make([]float64, len(values))
	for i, v := range values {
		out[i] = f(v)
	}
	return spreadOf(out)
}

// quantile returns the nearest-rank quantile q (0 to 1) in microseconds, or 0 if sorted is empty.
func quantile(sorted []time.Duration, q float64) float64 {
	if len(sorted) == 0 {
		return 0
	}
	i := int(q*float64(len(sorted))+0.5) - 1
	return micros(sorted[min(max(i, 0), len(sorted)-1)])
}

func micros(d time.Duration) float64 { return float64(d) / float64(time.Microsecond) }
