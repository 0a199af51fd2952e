package main

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

// A call makes one request and checks its response. It is safe for concurrent use.
type call func(context.Context) error

// A cost is what one operation took on one server. The zero value means that it was not measured.
type cost struct {
	CPU    float64   // µs of the server's processor time per request
	Rate   float64   // requests a second
	rounds []float64 // CPU in each round
}

// addRound records the time per request in one of several equally weighted rounds.
func (c *cost) addRound(microseconds float64, rounds int) {
	c.CPU, c.rounds = c.CPU+microseconds/float64(rounds), append(c.rounds, microseconds)
}

// Ratio returns c.CPU ÷ base.CPU, with the lowest and the highest ratio of a round.
func (c cost) Ratio(base cost) string {
	if c.rounds == nil || base.rounds == nil {
		return "–"
	}
	ratios := slices.Clone(c.rounds)
	for i := range ratios {
		ratios[i] /= base.rounds[i]
	}
	return fmt.Sprintf("**%.2f** (%.2f to %.2f)", c.CPU/base.CPU, slices.Min(ratios), slices.Max(ratios))
}

// compare measures an operation on servers that take turns, so that a change in the machine's speed
// hits them alike. A server is charged for the whole round, because its garbage collection and
// background writes go on after its turn.
func (b *bench) compare(ctx context.Context, op operation, servers []*server) (map[*server]cost, error) {
	calls := make([]call, len(servers))
	for i, s := range servers {
		var err error
		if calls[i], err = op.prepare(ctx, s); err != nil {
			return nil, err
		}
		if _, _, err = load(ctx, calls[i], op.callers, b.Turn); err != nil { // warm up
			return nil, err
		}
	}
	type sample struct{ requests, seconds, cpu float64 }
	totals, costs := make([]sample, len(servers)), map[*server]cost{}
	for range b.Rounds {
		round := make([]sample, len(servers))
		cpu, err := cpuDuring(servers, func() (err error) {
			for i := 0; i < len(servers) && err == nil; i++ {
				round[i].requests, round[i].seconds, err = load(ctx, calls[i], op.callers, b.Turn)
			}
			return err
		})
		if err != nil {
			return nil, err
		}
		for i, s := range servers {
			t := &totals[i]
			*t = sample{t.requests + round[i].requests, t.seconds + round[i].seconds, t.cpu + cpu[i]}
			costs[s] = cost{t.cpu / t.requests, t.requests / t.seconds, append(costs[s].rounds, cpu[i]/round[i].requests)}
		}
	}
	return costs, nil
}

// load repeats do in each of the callers for d. The first failure ends it.
func load(ctx context.Context, do call, callers int, d time.Duration) (requests, seconds float64, err error) {
	var count atomic.Int64 // loadgen's own count leaves out each caller's first request
	run := loadgen.Run{Config: loadgen.Config{
		Workers: callers, Duration: d, MinOps: 1,
		Do:    func(ctx context.Context, _ int, _ bool) error { count.Add(1); return do(ctx) },
		Fatal: func(error) bool { return true },
	}}
	began := time.Now()
	err = run.Execute(ctx)
	return float64(count.Load()), time.Since(began).Seconds(), err
}

// cpuDuring returns the processor time, user and system, that each server uses while f runs, in µs.
func cpuDuring(servers []*server, f func() error) ([]float64, error) {
	used := make([]float64, len(servers))
	add := func(sign float64) error {
		for i, s := range servers {
			// This is the clock of clock_getcpuclockid(3). /proc/PID/stat counts in steps of 10 ms.
			var t unix.Timespec
			if err := unix.ClockGettime(int32(^s.Pid()<<3|2), &t); err != nil {
				return fmt.Errorf("reading the processor time of %s: %w", s.kind, err)
			}
			used[i] += sign * float64(t.Nano()) / 1000
		}
		return nil
	}
	if err := add(-1); err != nil {
		return nil, err
	}
	if err := f(); err != nil {
		return nil, err
	}
	return used, add(+1)
}

// memoryOf returns a field of /proc/PID/status in MiB.
func memoryOf(pid int, field string) (mib float64, err error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, value, _ := strings.Cut(string(status), field+":")
	_, err = fmt.Sscan(value, &mib)
	return mib / 1024, err
}
