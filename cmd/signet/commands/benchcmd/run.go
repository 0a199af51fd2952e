package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

// newBenchRun returns a run that repeats the given operation. If the user's token lacks permission
// to verify the results, the run calls warn a single time.
func newBenchRun(work benchWork, o benchOptions, warn func(string)) *loadgen.Run {
	checks := &checker{check: work.check, warn: warn}
	cfg := loadgen.Config{
		Workers: o.concurrency, Duration: o.duration, Grace: 5 * time.Second,
		Code:  errorCode,
		Fatal: func(err error) bool { return errors.Is(err, errWrongAnswer) },
		Do: func(ctx context.Context, _ int, verify bool) error {
			results, err := work.do(ctx)
			if err == nil && verify && work.check != nil {
				err = checks.verify(ctx, results)
			}
			if _, ok := errors.AsType[*client.NetworkError](err); ok {
				_ = loadgen.Sleep(ctx, 10*time.Millisecond) // do not spin on refused connections
			}
			return err
		},
	}
	if o.rate > 0 {
		cfg.Interval = time.Duration(float64(time.Second) / o.rate)
	}
	return &loadgen.Run{Config: cfg}
}

const uncheckedWarning = "the results aren't checked, because your token isn't allowed to verify or decrypt them"

// isDenied reports whether the token is known to lack the update capability on path. Finding that out by trying
// would record policy denials, which fire an alert.
func isDenied(ctx context.Context, cl *client.Client, path string) bool {
	granted, err := cl.Sys().Capabilities(ctx, path)
	return err == nil && !slices.Contains(granted[path], "update") && !slices.Contains(granted[path], "root")
}

// A checker verifies each worker's first results. It stops at the first denial, which a token can still get if it
// isn't allowed to look up its capabilities.
type checker struct {
	check func(ctx context.Context, results []string) error
	warn  func(string)

	first  sync.Once // the other workers wait for the first check, and then run theirs in parallel
	denied atomic.Bool
}

func (c *checker) verify(ctx context.Context, results []string) (err error) {
	wasFirst := false
	c.first.Do(func() {
		wasFirst = true
		err = c.try(ctx, results)
	})
	if wasFirst || c.denied.Load() {
		return err
	}
	return c.try(ctx, results)
}

func (c *checker) try(ctx context.Context, results []string) error {
	err := c.check(ctx, results)
	if errors.Is(err, client.ErrPermissionDenied) {
		if !c.denied.Swap(true) {
			c.warn(uncheckedWarning)
		}
		return nil
	}
	if err != nil && !errors.Is(err, errWrongAnswer) && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("check the first response: %w", err)
	}
	return err
}
