package loadgen

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestOperationsCounted(t *testing.T) {
	t.Parallel()
	const second = time.Second
	for name, c := range map[string]struct {
		config           Config
		latency          time.Duration
		want, unfinished uint64
	}{
		"unpaced":               {Config{Duration: 10 * second}, second, 20, 0},
		"warm-up is left out":   {Config{Duration: 10 * second, WarmUp: 5 * second}, second, 20, 0},
		"paced":                 {Config{Duration: 10 * second, Interval: 2 * second}, second, 5, 0},
		"MinOps extends a run":  {Config{Duration: second, MinOps: 3}, time.Minute, 6, 0},
		"past the grace period": {Config{Duration: second, Grace: second}, time.Minute, 0, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := Run{Config: c.config}
			r.Workers = 2
			r.Do = func(ctx context.Context, _ int, _ bool) error { return Sleep(ctx, c.latency) }
			if err := r.Execute(t.Context()); err != nil || r.Latency.Count() != c.want || r.Errors["unfinished"] != c.unfinished {
				t.Errorf("%s: %d operations, want %d; errors %v, %v", name, r.Latency.Count(), c.want, r.Errors, err)
			}
		})
	}
}
