package detach

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestAnAbandonedCallCountsUntilItReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limit := NewLimit(1)
		thaw := make(chan struct{})
		runs := 0
		call := func() (int, error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			return Call(ctx, limit, func() (int, error) {
				<-thaw
				runs++
				return runs, io.EOF
			})
		}

		if _, err := call(); !errors.Is(err, ErrBlocked) {
			t.Errorf("first call: got %v, want ErrBlocked", err)
		}
		if _, err := call(); !errors.Is(err, ErrNotStarted) {
			t.Errorf("second call: got %v, want ErrNotStarted", err)
		}

		close(thaw)
		got, err := call()
		if !errors.Is(err, io.EOF) {
			t.Errorf("third call: got %v, want the work's own error", err)
		}
		if got != 2 {
			t.Errorf("the work ran %d times, want 2", got)
		}
	})
}

func TestTheGracePeriodBeginsWhenTheContextIsDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		extended, release := WithGrace(ctx, time.Second)
		defer release()

		<-extended.Done()
		if got := time.Since(began); got != time.Minute+time.Second {
			t.Errorf("the context was done after %s, want 1m1s", got)
		}
	})
}
