package keysource

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestBudgetCountsOnlyWaitsForFetches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		budget := NewBudget(2 * time.Second)
		for i, want := range []error{nil, context.DeadlineExceeded, context.DeadlineExceeded} {
			time.Sleep(time.Minute)

			done := make(chan struct{})
			time.AfterFunc(1500*time.Millisecond, func() { close(done) })
			if err := budget.await(t.Context(), &feed{}, done); !errors.Is(err, want) {
				t.Errorf("fetch %d: got %v, want %v", i, err, want)
			}
		}
	})
}
