package audit

import (
	"sync"
	"time"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// journal implements group commit. Concurrent appenders form a group by adding their records to a
// shared buffer. A new goroutine writes the buffer while the next group forms, and then passes
// ownership of the file to that group's goroutine. Appenders never touch the disk, so that the
// watchdog can release them if it hangs.
type journal struct {
	file *file
	sync bool // whether each write is followed by fdatasync
	now  func() time.Time
	node string

	// inline makes an appender that finds the file idle write its own group. Only tests set it,
	// to keep all system calls on one thread.
	inline bool

	wake  chan struct{} // wakes the housekeeper goroutine; capacity 1
	fatal chan error    // receives the first fatal error; capacity 1

	flushing sync.Mutex // serializes calls of journal.flush

	// mu guards the fields below. It is never held across a system call.
	mu      sync.Mutex
	idle    sync.Cond    // signalled when j.writing becomes false
	writing bool         // true while a goroutine has exclusive use of j.file and j.spare
	buf     []byte       // lines waiting to be written, still without sequence numbers
	n       int          // number of records in buf
	pending *commitGroup // the group that will be written next; nil until an appender joins it
	current *commitGroup // the group being written, as long as its appenders wait for it
	spare   []byte       // buffer that replaces buf when a write starts; owned by the writing goroutine
	stamp   jsonl.Stamper
	end     mark      // copy of file.end that can be read under mu during a write; updated by release
	began   time.Time // copy of file.began that can be read under mu during a write; updated by release

	busyTicks int  // ticks of the watchdog since the file's current use began
	withheld  Span // records that stayed in the log although their appenders got ErrStalled

	err        error // why appends are refused (wraps ErrUnavailable); nil when healthy
	recovering error // the failure being recovered from; set only during the recovery's first write
	dead       bool  // true if the failure in j.err is permanent
	closed     error // error that appends return once the journal is closed; nil until then
	refused    int64 // number of requests refused since the log became unwritable
	failedAt   time.Time

	late      []lateRecord // records that AppendLate buffered during a failure, oldest first
	lateBytes int
	lateLost  int64 // number of records that AppendLate had to drop

	stats Stats
}

// commitGroup is the state shared by the appenders whose records are written together.
type commitGroup struct {
	done     chan struct{} // closed by finish; the group doesn't change afterward
	err      error
	first    uint64   // seq of the first record; 0 until the records are committed
	requests int64    // number of Append calls in the group
	rotation rotation // rotation to perform after this group is written, if it has a reason
}

// rotation is a request to rotate the active segment, and its result.
type rotation struct {
	reason Reason
	active uint64 // first seq of the segment that is active after the rotation
	err    error
}

// keepBuffer is the capacity, in bytes, above which a buffer is discarded instead of reused.
const keepBuffer = 1 << 20

// append commits a pack of encoded records consecutively. If the caller also passes the unencoded
// records, append fills in their Seq, Time and Node fields.
//
// The last argument is the number of requests to count as refused if the append fails. It is 0 for
// records that the log generates itself.
func (j *journal) append(p *pack, recs []*Record, requests int64) error {
	j.mu.Lock()
	if err := j.refusal(); err != nil {
		j.refused += requests
		j.stats.Refused += uint64(requests)
		j.mu.Unlock()
		return err
	}
	now, before := j.now(), j.n
	for i := range p.ends {
		j.addLine(p.body(i), now)
	}
	first, err := j.await(j.join(requests))
	if err != nil {
		return err
	}
	for i, r := range recs {
		r.Seq, r.Time, r.Node = first+uint64(before+i), now.UTC().Round(0), j.node
	}
	return nil
}

// rotate starts a new segment after the pending group is written.
func (j *journal) rotate(reason Reason) (active uint64, err error) {
	j.mu.Lock()
	if err := j.refusal(); err != nil {
		j.mu.Unlock()
		return 0, err
	}
	t := j.join(0)
	r := &t.rotation
	if r.reason == "" {
		r.reason = reason
	}
	if _, err := j.await(t); err != nil {
		return 0, err
	}
	if r.err != nil {
		return 0, &unavailable{reason: r.err}
	}
	return r.active, nil
}

// await waits until the pending group t is committed, and returns the seq of its first record. The
// caller must hold mu, which await releases.
func (j *journal) await(t *commitGroup) (first uint64, err error) {
	idle := !j.writing
	j.writing = true
	j.mu.Unlock()

	switch {
	case idle && j.inline:
		j.commit()
	case idle:
		go j.commit()
	}

	<-t.done
	return t.first, t.err
}

// refusal returns the reason appends are refused, or nil. The caller must hold mu.
func (j *journal) refusal() error {
	if j.closed != nil {
		return j.closed
	}
	return j.err
}

// addLine adds a line to the pending group. The caller must hold mu.
func (j *journal) addLine(body []byte, at time.Time) {
	j.n++
	j.buf = append(j.stamp.Append(j.buf, at), body...)
}

// join returns the pending group, creating it if necessary. The caller must hold mu.
func (j *journal) join(requests int64) *commitGroup {
	if j.pending == nil {
		j.pending = &commitGroup{done: make(chan struct{})}
	}
	j.pending.requests += requests
	return j.pending
}

// commit writes the pending group. The caller must own the file.
func (j *journal) commit() {
	j.mu.Lock()
	defer j.mu.Unlock()

	j.current = j.pending
	b, n := j.takePending()
	err := j.err
	if err == nil {
		err = j.write(b, n)
	}

	j.release(b)
	if j.current != nil {
		j.finish(j.current, err)
		j.current = nil
	}
}

// finish gives the appenders of t their result. The caller must hold mu.
func (j *journal) finish(t *commitGroup, err error) {
	if err != nil {
		j.refused += t.requests
		j.stats.Refused += uint64(t.requests)
	}
	t.err = err
	close(t.done)
}

// takePending removes the records that wait for the next write, and returns their lines and count.
// The caller holds mu. No write may be in progress, because its buffer (j.spare) is reused.
func (j *journal) takePending() (b []byte, n int) {
	b, n = j.buf, j.n
	j.buf, j.spare, j.n, j.pending = j.spare[:0], nil, 0, nil
	return b, n
}

// write commits a buffer of zero or more lines, which belong to j.current if that is set. It also
// rotates the log afterwards if a rotation is due or requested. An error applies to every append in
// the group. The caller must own the file and hold mu, which is released during I/O.
func (j *journal) write(b []byte, n int) (err error) {
	awaited := j.current != nil
	var first uint64

	j.mu.Unlock()
	if n > 0 {
		first, err = j.file.commit(b, j.sync, j.checkAwaited)
	} else {
		err = j.file.inspect()
	}
	if err != nil {
		j.file.noteAppended(err)
	}
	j.mu.Lock()

	if err != nil || j.dead { // a background sync may have failed in the meantime
		return j.fail(err)
	}

	if n > 0 {
		j.noteCommitted(n)
		switch {
		case j.current != nil:
			j.current.first = first
		case awaited: // the watchdog gave up when it was too late to roll the records back
			j.withheld = Span{first, first + uint64(n) - 1}
		}
	}
	return j.rotateAfterWrite()
}

// noteCommitted publishes a write of n records. The caller must own the file and hold mu.
func (j *journal) noteCommitted(n int) {
	j.end = j.file.end
	j.stats.Records += uint64(n)
	j.stats.Groups++
	if j.sync {
		j.stats.Syncs++
	} else {
		j.stats.Unsynced += uint64(n)
	}
}

// rotateAfterWrite is the last step of write. It returns only fatal errors.
func (j *journal) rotateAfterWrite() error {
	var r rotation
	if j.current != nil {
		r = j.current.rotation
	}

	j.mu.Unlock()
	r.err = j.file.rotateIfDue(r.reason)
	r.active = j.file.end.segment
	j.mu.Lock()

	if j.current != nil {
		j.current.rotation = r
	}
	if isFatal(r.err) || j.dead {
		return j.fail(r.err)
	}
	return nil
}

// fail marks the log unavailable and returns the error to give appenders. The group that is waiting
// to be written fails too, because commit checks j.err first. The caller must hold mu.
func (j *journal) fail(reason error) error {
	if j.dead {
		return j.err
	}
	if j.err == nil {
		j.failedAt = j.now()
		j.wakeHousekeeper()
	}
	j.err = &unavailable{reason: reason}
	if isFatal(reason) {
		j.dead = true
		j.fatal <- reason
	}
	return j.err
}

// wakeHousekeeper wakes the housekeeper without blocking.
func (j *journal) wakeHousekeeper() {
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// tryAcquire tries to take exclusive use of the file, which lasts until release is called. It
// returns false if a write is in progress, or if the journal is closed or has failed permanently.
// The caller must hold mu.
func (j *journal) tryAcquire() bool {
	if j.writing || j.dead || j.closed != nil {
		return false
	}
	j.writing = true
	return true
}

// release passes the file to a goroutine that writes the next group, or marks the journal idle. It
// takes the buffer just written, if any, for reuse. The caller must hold mu.
func (j *journal) release(b []byte) {
	j.end, j.began = j.file.end, j.file.began
	j.busyTicks = 0
	if b != nil && cap(b) <= keepBuffer {
		j.spare = b[:0]
	}
	if j.pending != nil {
		go j.commit()
		return
	}
	j.writing = false
	j.idle.Broadcast()
}
