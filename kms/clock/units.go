package clock

import (
	"context"
	"time"
)

// CeilSeconds rounds nanoseconds up to whole seconds, so that a token with half a second left does
// not look expired.
func CeilSeconds(nanos int64) int64 {
	return (nanos + int64(time.Second) - 1) / int64(time.Second)
}

// Format formats Unix nanoseconds as RFC 3339 in UTC.
func Format(nanos int64) string { return time.Unix(0, nanos).UTC().Format(time.RFC3339) }

// Sleep waits until d has passed or ctx ends.
func Sleep(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}

// Seconds converts a number of seconds to a time.Duration.
func Seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
