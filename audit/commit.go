package audit

import (
	"runtime"
	"sync"
	"time"
)

// journal implements group commit. Appenders add their records to a shared buffer under mu. One of
// them, the group's leader, writes the buffer while the next group fills, then passes the file to
// the next leader. There is no committer goroutine, so an uncontended append writes immediately.
type journal struct {
	file *file
	sync bool // fdatasync every group
	now  func() time.Time
	node string

	wake  chan struct{} // cap 1: wakes the housekeeper
	fatal chan error    // cap 1: receives the first fatal error

	flushing sync.Mutex // one flush at a time

	// mu is held for copying into memory, never across a system call.
	mu      sync.Mutex
	idle    sync.Cond    // signalled when writing becomes false
	writing bool         // a goroutine has exclusive use of j.file and j.spare
	buf     []byte       // lines of the pending group, without seqs
	n       int          // records in buf
	pending *commitGroup // the pending group; nil until an appender joins
	freed   *commitGroup // a finished group, kept for reuse
	spare   []byte       // second buffer, owned by the current writer
	stamp   stamper
	end     mark      // copy of file.end, updated by journal.release
	began   time.Time // copy of file.began, updated by journal.release

	err        error // why appends are refused (wraps ErrUnavailable); nil when healthy
	recovering error // previous value of err while recovery writes its first group
	dead       bool  // err is permanent
	closed     error // returned by appends after close; nil until then
	refused    int64 // requests refused since the failure began
	failedAt   time.Time

	late      []lateRecord // records that AppendLate buffered during a failure, oldest first
	lateBytes int
	lateLost  int64 // late records that had to be dropped

	stats Stats
}

// commitGroup is the state shared by the appenders whose records are written together.
type commitGroup struct {
	hasLeader  bool          // an appender has taken on writing this group
	wakeLeader chan struct{} // cap 1: passes the file to the waiting leader
	done       chan struct{} // closed once err is final; nil if no appender waits for the leader
	err        error
	first      uint64    // seq of the first record; valid after a successful commit
	requests   int64     // Append calls in the group
	rotation   *rotation // rotation requested after this group, or nil
}

// rotation is a request to rotate the active segment, and its result.
type rotation struct {
	reason Reason
	active uint64 // first seq of the active segment afterwards
	err    error
}

// keepBuffer is the largest capacity at which a group's buffer is reused.
const keepBuffer = 1 << 20

// append commits the encoded records in p consecutively and sets Seq, Time and Node in recs. recs
// holds either the same records as p or none. A failure adds the requests argument to the count of
// refused requests. The log passes 0 for its own records.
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
	case t.hasLeader: // wait for the leader
		if t.done == nil {
			t.done = make(chan struct{})
		}
		done := t.done
		j.mu.Unlock()
		<-done
		return t.first, t.err
	case j.writing: // become the leader and wait for the previous group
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
	j.buf = append(j.stamp.append(j.buf, at), body...)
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

// gatherYields is how many times a group's leader yields so that more appenders can join the group.
// They then share one fdatasync, which costs about 60 µs of CPU. Yielding is free if no other
// goroutine is runnable. See DESIGN.md for measurements.
const gatherYields = 2

// commit writes group t. The caller must be its leader and own the file.
func (j *journal) commit(t *commitGroup) (first uint64, err error) {
	if j.sync {
		for range gatherYields {
			runtime.Gosched()
		}
	}
	j.mu.Lock()
	b, n := j.takePending()
	if err = j.err; err == nil { // after a failed group, nothing is written until recovery has run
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

// takePending empties the pending group and returns its lines and their count. The caller must hold
// mu and own spare.
func (j *journal) takePending() (b []byte, n int) {
	b, n = j.buf, j.n
	j.buf, j.spare, j.n, j.pending = j.spare[:0], nil, 0, nil
	return b, n
}

// write commits n lines (possibly none), then rotates if a rotation is due or requested. It returns
// the seq of the first line, or the error to give the appenders. The caller must own the file and
// hold mu, which is released during I/O.
func (j *journal) write(b []byte, n int, asked *rotation) (first uint64, err error) {
	if asked == nil {
		asked = new(rotation)
	}
	j.mu.Unlock()
	begin := time.Now()
	if n > 0 {
		first, err = j.file.commit(b, j.sync)
	} else {
		err = j.file.inspect()
	}
	took := time.Since(begin)
	if err == nil {
		asked.err = j.file.rotateIfDue(asked.reason)
		if asked.active = j.file.end.segment; isFatal(asked.err) {
			err = asked.err
		}
	}
	j.mu.Lock()
	if err != nil {
		return 0, j.fail(err)
	}
	if j.dead || n == 0 { // j.dead is set here if a background sync failed during the write
		return 0, j.err
	}
	j.stats.Records += uint64(n)
	j.stats.Groups++
	if j.sync {
		j.stats.Syncs++
		j.stats.LastSync = took
	} else {
		j.stats.Unsynced += uint64(n)
	}
	return first, nil
}

// fail marks the log unavailable and returns the error to give appenders. The pending group fails
// too, because its leader will find err set. The caller must hold mu.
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

// tryAcquire gives the housekeeper ownership of the file until it calls release. It fails if a
// write is in progress. The housekeeper can then skip checking the file, because every write does
// so. The caller must hold mu.
func (j *journal) tryAcquire() bool {
	if j.writing || j.dead || j.closed != nil {
		return false
	}
	j.writing = true
	return true
}

// release passes the file to the next group's leader, or marks the journal idle. b is the buffer
// just written, if any. The caller must hold mu.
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
