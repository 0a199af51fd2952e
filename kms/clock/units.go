package clock

import (
	"context"
	"time"
)

// CeilSeconds rounds a time left up to whole seconds: a token with half a second
// left has not expired.
func CeilSeconds(nanos int64) int64 {
	return (nanos + int64(time.Second) - 1) / int64(time.Second)
}

func Format(nanos int64) string { return time.Unix(0, nanos).UTC().Format(time.RFC3339) }

func Sleep(ctx context.Context, d time.Duration) {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-ctx.Done():
	}
}

// Seconds is a duration of the state, which counts in seconds.
func Seconds(n int64) time.Duration { return time.Duration(n) * time.Second }
