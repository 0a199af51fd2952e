package logqueue

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// capacity is the size of the queue, in bytes.
	capacity = 1 << 20

	// waitPerSecond is the total time that callers of Write may wait in one second. A timeout for each line wouldn't
	// be enough, because a slow output could then delay every line by almost that much.
	waitPerSecond = 100 * time.Millisecond

	// flushTimeout is how long Flush waits for the output.
	flushTimeout = 2 * time.Second

	// finalBytes is how much of the end of the log Finish keeps if the output is too slow for the whole queue.
	finalBytes = 4 << 10
)

// A Queue passes lines to an output that may block. It is safe for concurrent use.
type Queue struct {
	output io.Writer

	mu           sync.Mutex    // never held while writing to the output
	lines        [][]byte      // oldest first, without the line that is being written
	size         int           // the total length of lines
	drained      chan struct{} // closed once all lines are written; nil while the queue is idle
	writingSince time.Time     // when the current write began; zero while the queue is idle
	second       time.Time     // the start of the second that waited applies to
	waited       time.Duration
	dropped      uint64
	reported     uint64 // how many of the dropped lines the notices have covered
	notice       func(dropped uint64) []byte
}

// New returns a queue that writes to output. It runs a goroutine only while there are lines to write.
func New(output io.Writer) *Queue { return &Queue{output: output} }

// SetNotice sets the function that formats the line that takes the place of dropped lines.
func (q *Queue) SetNotice(notice func(dropped uint64) []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.notice = notice
}

// Write queues one line, and never fails. Unless the output is already behind, it waits briefly for the line to be
// written.
func (q *Queue) Write(line []byte) (int, error) {
	drained, patience := q.add(bytes.Clone(line))
	if patience <= 0 {
		return len(line), nil
	}

	began := time.Now()
	await(drained, patience)

	q.mu.Lock()
	defer q.mu.Unlock()
	q.waited += time.Since(began)
	return len(line), nil
}

// add queues a line, and returns how long the caller may wait for the queue to drain.
func (q *Queue) add(line []byte) (drained <-chan struct{}, patience time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()

	q.lines = append(q.lines, line)
	q.size += len(line)
	if q.size > capacity {
		q.shrink(capacity / 2) // one large gap is easier to read than many small ones
	}

	behind := q.drained != nil
	if behind {
		return nil, 0
	}

	q.drained = make(chan struct{})
	go q.drain()

	if time.Since(q.second) >= time.Second {
		q.second = time.Now()
		q.waited = 0
	}
	return q.drained, waitPerSecond - q.waited
}

// shrink drops the oldest lines until the rest fit into size bytes, but keeps the newest line. The caller holds mu.
func (q *Queue) shrink(size int) {
	for q.size > size && len(q.lines) > 1 {
		q.pop()
		q.dropped++
	}
}

// pop removes and returns the oldest line. The caller holds mu.
func (q *Queue) pop() []byte {
	line := q.lines[0]
	q.lines[0] = nil
	q.lines = q.lines[1:]
	q.size -= len(line)
	return line
}

// drain writes lines until the queue is empty.
func (q *Queue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()

	for len(q.lines) > 0 {
		line := q.pop()
		q.reportGap()
		if err := q.send(line); err != nil {
			q.dropped++
		}
	}

	close(q.drained)
	q.drained = nil
	q.writingSince = time.Time{}
}

// reportGap writes a notice if lines have been dropped since the last one. The caller holds mu.
func (q *Queue) reportGap() {
	gap := q.dropped - q.reported
	if gap == 0 || q.notice == nil {
		return
	}
	if err := q.send(q.notice(gap)); err == nil {
		q.reported += gap
	}
}

// send writes one line to the output. The caller holds mu, which send releases during the write.
func (q *Queue) send(line []byte) error {
	q.writingSince = time.Now()
	q.mu.Unlock()
	defer q.mu.Lock()

	_, err := q.output.Write(line)
	return err
}

// Flush waits until the queue is empty, for at most two seconds.
func (q *Queue) Flush() {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()

	if drained != nil {
		await(drained, flushTimeout)
	}
}

// Finish flushes the queue before the process exits. If the output is slow, Finish skips to the last lines, which
// contain any fatal error. It gives up after four seconds, because a process that never exits is never restarted.
func (q *Queue) Finish() {
	q.Flush()

	q.mu.Lock()
	q.shrink(finalBytes)
	q.mu.Unlock()

	q.Flush()
}

// Dropped returns the number of lines that didn't fit into the queue, or that the output rejected.
func (q *Queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Pending returns how long the current write to the output has taken, or 0 if there is none.
func (q *Queue) Pending() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.writingSince.IsZero() {
		return 0
	}
	return time.Since(q.writingSince)
}

func await(done <-chan struct{}, timeout time.Duration) {
	select {
	case <-done:
	case <-time.After(timeout):
	}
}
