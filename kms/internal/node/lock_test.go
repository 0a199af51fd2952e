package node

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

// A key lock stays exclusive when waiters are canceled, and is freed once it has no users.
func TestKeyLockIsExclusive(t *testing.T) {
	t.Parallel()
	var l keyLocks
	var all sync.WaitGroup
	// Counts of successful and canceled lock attempts for each key. The lock under test guards got,
	// and mu guards gaveUp.
	var got, gaveUp [2]int
	var mu sync.Mutex
	for g := range 8 {
		all.Go(func() {
			for i := range 300 {
				key := (g + i) % 2
				ctx, cancel := context.WithCancel(t.Context())
				if rand.IntN(2) == 0 {
					go func() { time.Sleep(time.Duration(rand.IntN(50)) * time.Microsecond); cancel() }()
				}
				unlock, err := l.lock(ctx, string(rune('a'+key)))
				switch {
				case err == nil:
					got[key]++ // this is a data race if two goroutines hold the lock at once
					if rand.IntN(4) == 0 {
						time.Sleep(20 * time.Microsecond)
					}
					unlock()
				case errors.Is(err, errs.Busy):
					mu.Lock()
					gaveUp[key]++
					mu.Unlock()
				default:
					t.Error(err)
				}
				cancel()
			}
		})
	}
	all.Wait()
	if sum := got[0] + got[1] + gaveUp[0] + gaveUp[1]; sum != 8*300 || got[0] == 0 || gaveUp[0] == 0 {
		t.Errorf("acquired %v times, canceled %v times", got, gaveUp)
	}
	if len(l.held) != 0 {
		t.Errorf("%d locks leaked", len(l.held))
	}
}

// A second caller blocks until the lock is released.
func TestKeyLockBlocksUntilReleased(t *testing.T) {
	t.Parallel()
	var l keyLocks
	first, err := l.lock(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := l.lock(ended, "a"); !errors.Is(err, errs.Busy) {
		t.Fatalf("%v, want %v", err, errs.Busy)
	}
	other, err := l.lock(ended, "b") // a free lock is acquired even with a canceled context
	if err != nil {
		t.Fatal(err)
	}
	other()
	second := make(chan func())
	go func() {
		unlock, err := l.lock(t.Context(), "a")
		if err != nil {
			t.Error(err)
		}
		second <- unlock
	}()
	for waits := 0; waits < 2; time.Sleep(time.Millisecond) {
		l.mu.Lock()
		waits = l.held["a"].users
		l.mu.Unlock()
	}
	select {
	case <-second:
		t.Fatal("the lock has two holders")
	default:
	}
	first()
	(<-second)()
	if len(l.held) != 0 {
		t.Errorf("%d locks leaked", len(l.held))
	}
}
