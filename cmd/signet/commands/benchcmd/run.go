package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/signet/loadgen"
)

// newBenchRun returns a run that repeats the given operation. If the user's token lacks permission
// to verify the results, the run calls warn a single time.
func newBenchRun(work benchWork, o benchOptions, warn func(string)) *loadgen.Run {
	warnUnchecked := sync.OnceFunc(func() {
		warn("the results aren't checked, because your token isn't allowed to verify or decrypt them")
	})
	cfg := loadgen.Config{
		Workers: o.concurrency, Duration: o.duration, Grace: 5 * time.Second,
		Code:  errorCode,
		Fatal: func(err error) bool { return errors.Is(err, errWrongAnswer) },
		Do: func(ctx context.Context, _ int, verify bool) error {
			results, err := work.do(ctx)
			if err == nil && verify && work.check != nil {
				err = work.verify(ctx, results, warnUnchecked)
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

// verify checks a worker's first results. If the token lacks permission for the check, verify calls
// onDenied and accepts the results unchecked.
func (w benchWork) verify(ctx context.Context, results []string, onDenied func()) error {
	err := w.check(ctx, results)
	if errors.Is(err, client.ErrPermissionDenied) {
		onDenied()
		return nil
	}
	if err != nil && !errors.Is(err, errWrongAnswer) && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("check the first response: %w", err)
	}
	return err
}
