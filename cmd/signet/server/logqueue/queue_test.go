package logqueue

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// collector is an output that a test can slow down or break.
type collector struct {
	before func() error // runs at the start of each write

	mu   sync.Mutex
	text strings.Builder
}

func (c *collector) Write(line []byte) (int, error) {
	if err := c.before(); err != nil {
		return 0, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.Write(line)
}

func (c *collector) String() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.text.String()
}

func newQueue(beforeWrite func() error) (*Queue, *collector) {
	output := &collector{before: beforeWrite}
	q := New(output)
	q.SetNotice(func(dropped uint64) []byte { return fmt.Appendf(nil, "dropped %d\n", dropped) })
	return q, output
}

func delay(d time.Duration) func() error {
	return func() error {
		time.Sleep(d)
		return nil
	}
}

// writeLines writes the lines with the numbers first to last. Each has 1 KiB. Like hclog, it reuses its buffer.
func writeLines(w io.Writer, first, last int) {
	var line []byte
	for i := first; i <= last; i++ {
		line = fmt.Appendf(line[:0], "%-1023d\n", i)
		_, _ = w.Write(line)
	}
}

func lines(first, last int) string {
	var text strings.Builder
	writeLines(&text, first, last)
	return text.String()
}

func wantOutput(t *testing.T, output *collector, want string) {
	t.Helper()
	if got := output.String(); got != want {
		t.Errorf("the output is %v, want %v", strings.Fields(got), strings.Fields(want))
	}
}

func TestAWorkingOutputHasEachLineWhenWriteReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, output := newQueue(delay(10 * time.Millisecond))
		for i := 1; i <= 30; i++ {
			writeLines(q, i, i)
			wantOutput(t, output, lines(1, i))
			time.Sleep(200 * time.Millisecond)
		}
	})
}

func TestABlockedOutputLosesTheOldestLines(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		resume := make(chan struct{})
		q, output := newQueue(func() error {
			<-resume
			return nil
		})

		writeLines(q, 1, 1)
		time.Sleep(time.Minute)
		began := time.Now()
		writeLines(q, 2, 1100)
		if waited := time.Since(began); waited != 0 {
			t.Errorf("lines waited %s for an output that was already blocked", waited)
		}
		if got := q.Pending(); got != time.Minute+waitPerSecond {
			t.Errorf("Pending is %s, want 1m0.1s", got)
		}
		if got := q.Dropped(); got != 513 {
			t.Errorf("Dropped is %d, want 513", got)
		}

		close(resume)
		q.Flush()
		wantOutput(t, output, lines(1, 1)+"dropped 513\n"+lines(515, 1100))
		if got := q.Pending(); got != 0 {
			t.Errorf("Pending is %s after the output resumed", got)
		}
	})
}

func TestASlowOutputDoesNotDelayEveryLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, output := newQueue(delay(waitPerSecond - time.Millisecond))

		began := time.Now()
		writeLines(q, 1, 10)
		if waited := time.Since(began); waited > waitPerSecond {
			t.Errorf("ten lines waited %s, want at most %s", waited, waitPerSecond)
		}

		q.Flush()
		wantOutput(t, output, lines(1, 10))
	})
}

func TestRejectedLinesAreReportedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		failure := io.ErrShortWrite
		q, output := newQueue(func() error { return failure })
		writeLines(q, 1, 3)

		failure = nil
		writeLines(q, 4, 5)
		wantOutput(t, output, "dropped 3\n"+lines(4, 5))
	})
}

func TestFinishGetsTheLastLinesThroughASlowOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, output := newQueue(delay(200 * time.Millisecond))
		writeLines(q, 1, 1000)

		q.Finish()
		wantOutput(t, output, lines(1, 11)+"dropped 985\n"+lines(997, 1000))
	})
}

func TestFinishGivesUpOnABlockedOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q, _ := newQueue(func() error {
			<-t.Context().Done()
			return nil
		})
		writeLines(q, 1, 1)

		began := time.Now()
		q.Finish()
		if waited := time.Since(began); waited != 2*flushTimeout {
			t.Errorf("Finish waited %s, want 4s", waited)
		}
	})
}
