package audit

import (
	"sync"
	"time"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// journal implements group commit. Concurrent appenders form a group by adding their records to a
// shared buffer. One appender, the group's leader, writes the buffer while the next group forms.
// That leader then passes ownership of the file to the next group's leader. There is no committer
// goroutine, so an uncontended append writes immediately.
type journal struct {
	file *file
	sync bool // whether each write is followed by fdatasync
	now  func() time.Time
	node string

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
	freed   *commitGroup // a finished group, kept for reuse
	spare   []byte       // buffer that replaces buf when a write starts; owned by the writing goroutine
	stamp   jsonl.Stamper
	end     mark      // copy of file.end that can be read under mu during a write; updated by release
	began   time.Time // copy of file.began that can be read under mu during a write; updated by release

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
	hasLeader  bool          // true once one appender, the group's leader, has taken on writing for all
	wakeLeader chan struct{} // tells the waiting leader that it now owns the file; capacity 1
	done       chan struct{} // closed when the commit has ended; nil if the leader is the only appender
	err        error
	first      uint64    // seq of the first record; valid after a successful commit
	requests   int64     // number of Append calls in the group
	rotation   *rotation // rotation to perform after this group is written, or nil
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
	if t.rotation == nil {
		t.rotation = &rotation{reason: reason}
	}
	r := t.rotation
	if _, err := j.await(t); err != nil {
		return 0, err
	}
	if r.err != nil {
		return 0, &unavailable{reason: r.err}
	}
	return r.active, nil
}

// await waits until group t is committed, by this goroutine or another, and returns the seq of its
// first record. The caller must hold mu, which await releases.
func (j *journal) await(t *commitGroup) (first uint64, err error) {
	switch {
	case t.hasLeader: // another goroutine will write t, so wait for it
		if t.done == nil {
			t.done = make(chan struct{})
		}
		done := t.done
		j.mu.Unlock()
		<-done
		return t.first, t.err
	case j.writing: // another goroutine is using the file: wait for it, then write group t ourselves
		t.hasLeader = true
		t.wakeLeader = make(chan struct{}, 1)
		j.mu.Unlock()
		<-t.wakeLeader
	default:
		t.hasLeader = true
		j.writing = true
		j.mu.Unlock()
	}
	return j.commit(t)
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
		j.pending, j.freed = j.freed, nil
		if j.pending == nil {
			j.pending = new(commitGroup)
		}
	}
	j.pending.requests += requests
	return j.pending
}

// commit writes group t. The caller must be its leader and own the file.
func (j *journal) commit(t *commitGroup) (first uint64, err error) {
	j.mu.Lock()
	b, n := j.takePending()
	if err = j.err; err == nil { // the log is healthy, so the group may be written
		first, err = j.write(b, n, t.rotation)
	}
	if err != nil {
		j.refused += t.requests
		j.stats.Refused += uint64(t.requests)
	}
	j.release(b)
	t.first, t.err = first, err
	if t.done == nil { // no other appender waits on t, so it can be reused
		*t = commitGroup{}
		j.freed = t
		j.mu.Unlock()
		return first, err
	}
	j.mu.Unlock()
	close(t.done)
	return first, err
}

// takePending removes the records that wait for the next write, and returns their lines and count.
// The caller holds mu. No write may be in progress, because its buffer (j.spare) is reused.
func (j *journal) takePending() (b []byte, n int) {
	b, n = j.buf, j.n
	j.buf, j.spare, j.n, j.pending = j.spare[:0], nil, 0, nil
	return b, n
}

// write commits a buffer of zero or more lines and returns the first line's sequence number. It
// also rotates the log afterwards if a rotation is due or requested. An error applies to every
// append in the group. The caller must own the file and hold mu, which is released during I/O.
func (j *journal) write(b []byte, n int, asked *rotation) (first uint64, err error) {
	if asked == nil {
		asked = new(rotation)
	}
	j.mu.Unlock()
	if n > 0 {
		first, err = j.file.commit(b, j.sync)
	} else {
		err = j.file.inspect()
	}
	if err == nil {
		asked.err = j.file.rotateIfDue(asked.reason)
		if asked.active = j.file.end.segment; isFatal(asked.err) {
			err = asked.err
		}
	} else {
		j.file.noteAppended(err)
	}
	j.mu.Lock()
	if err != nil {
		return 0, j.fail(err)
	}
	if j.dead || n == 0 { // a background sync failed in the meantime, or there was nothing to write
		return 0, j.err
	}
	j.stats.Records += uint64(n)
	j.stats.Groups++
	if j.sync {
		j.stats.Syncs++
	} else {
		j.stats.Unsynced += uint64(n)
	}
	return first, nil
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

// release passes the file to the next group's leader, or marks the journal idle. It takes the
// buffer just written, if any, for reuse. The caller must hold mu.
func (j *journal) release(b []byte) {
	j.end, j.began = j.file.end, j.file.began
	if b != nil && cap(b) <= keepBuffer {
		j.spare = b[:0]
	}
	if j.pending != nil {
		j.pending.wakeLeader <- struct{}{}
		return
	}
	j.writing = false
	j.idle.Broadcast()
}
