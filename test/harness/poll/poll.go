// Package poll lets a test wait for something that happens in the background, such as an election.
//
// It imports only the standard library, so the tests of any package or nested module can use it.
package poll

import (
	"testing"
	"time"
)

// Timeout is how long [Eventually] and [Succeeds] wait. It is long, because many tests share few cores.
const Timeout = 3 * time.Minute

// The pause between two attempts is a tenth of the time that has passed, within these bounds. A quick event is then
// noticed quickly, and a long wait uses little CPU time.
const (
	shortestPause = 5 * time.Millisecond
	longestPause  = 50 * time.Millisecond
)

// Within calls done until it returns true, and reports whether that happened before the limit passed.
// It calls done at least once.
func Within(limit time.Duration, done func() bool) bool {
	start := time.Now()
	for !done() {
		elapsed := time.Since(start)
		if elapsed > limit {
			return false
		}

		time.Sleep(min(max(elapsed/10, shortestPause), longestPause))
	}
	return true
}

// Eventually waits until done returns true, and stops the test after [Timeout]. what completes the phrase "waiting
// until."
func Eventually(t testing.TB, what string, done func() bool) {
	t.Helper()
	if !Within(Timeout, done) {
		t.Fatalf("timed out waiting until %s", what)
	}
}

// Succeeds waits until check returns nil. After [Timeout], it stops the test with the last error.
func Succeeds(t testing.TB, check func() error) {
	t.Helper()
	var err error
	passed := Within(Timeout, func() bool {
		err = check()
		return err == nil
	})
	if !passed {
		t.Fatalf("timed out: %v", err)
	}
}
