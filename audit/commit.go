package audit

import (
	"runtime"
	"sync"
	"time"
)

// journal turns concurrent appends into few writes. Appenders put their records
// into a shared buffer under mu; one of them, the leader of the group, writes it
// while the next group gathers, and then hands the file to that group's leader.
// There is no committer goroutine: one that meets nobody else writes at once, on
// its own stack.
type journal struct {
	file *file
	sync bool // fdatasync every group
	now  func() time.Time
	node string

	wake  chan struct{} // cap 1: the keeper has something to look at
	fatal chan error    // cap 1: the one fatal error

	flushing sync.Mutex // one flush at a time

	// mu is held for copying into memory, never across a system call.
	mu      sync.Mutex
	idle    sync.Cond // of mu: writing became false
	writing bool      // somebody owns file and spare
	buf     []byte    // lines of the group being filled, without their seqs
	n       int       // records in buf
	turn    *turn     // of the group being filled; nil when nobody has joined it
	freed   *turn     // one to use again
	spare   []byte    // the other buffer; owned by whoever is writing
	stamp   stamper
	end     mark      // of the file, as of the last release
	began   time.Time // likewise

	err      error // why appends are refused (wraps ErrUnavailable); nil when healthy
	trying   error // what err was, while recovery is writing its first group
	dead     bool  // err is for ever
	closed   error // refusal after close; nil before
	refused  int64 // requests refused since the failure began
	failedAt time.Time

	late      []lateRecord // in the order they happened
	lateBytes int
	lateLost  int64 // beyond what is kept

	stats Stats
}

// turn is what the appenders of one group wait on.
type turn struct {
	led      bool          // the group has a leader, awake or asleep
	lead     chan struct{} // cap 1: wakes a sleeping leader, who then owns the file
	done     chan struct{} // closed once err is final; nil without followers
	err      error
	first    uint64    // seq of the first record, once err is final and nil
	requests int64     // Append calls in the group
	rotation *rotation // asked for after the group; nil if none is
}

// rotation is a request to close the active segment, and its result.
type rotation struct {
	reason Reason
	active uint64 // first seq of the active segment afterwards
	err    error
}

// keepBuffer is the capacity above which a group's buffer is not used again.
const keepBuffer = 1 << 20

// append commits bodies in order and without anything between them. It fills in
// the stamps of recs, which runs parallel to bodies or is empty. A request counts
// among those refused; records of the log's own do not.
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
		j.put(p.body(i), now)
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

// rotate closes the active segment after the group being filled.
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

// await returns when the group of t is committed, by the caller or by another, with
// the seq of its first record. mu is held, and released.
func (j *journal) await(t *turn) (first uint64, err error) {
	switch {
	case t.led: // follow
		if t.done == nil {
			t.done = make(chan struct{})
		}
		done := t.done
		j.mu.Unlock()
		<-done
		return t.first, t.err
	case j.writing: // lead, once the group before is through
		t.led = true
		t.lead = make(chan struct{}, 1)
		j.mu.Unlock()
		<-t.lead
	default:
		t.led = true
		j.writing = true
		j.mu.Unlock()
	}
	return j.commit(t)
}

// refusal is why nothing may be appended; nil when it may. mu is held.
func (j *journal) refusal() error {
	if j.closed != nil {
		return j.closed
	}
	return j.err
}

// put adds one line to the group being filled. mu is held.
func (j *journal) put(body []byte, at time.Time) {
	j.n++
	j.buf = append(j.stamp.append(j.buf, at), body...)
}

// join returns the turn of the group being filled. mu is held.
func (j *journal) join(requests int64) *turn {
	if j.turn == nil {
		j.turn, j.freed = j.freed, nil
		if j.turn == nil {
			j.turn = new(turn)
		}
	}
	j.turn.requests += requests
	return j.turn
}

// gatherYields is how often a leader lets others run before it pays for a
// fdatasync (some 60 µs of CPU): those about to append then share it. It costs
// nothing when nobody is ready to run. See DESIGN.md for the measurements.
const gatherYields = 2

// commit writes the group of t, of which the caller is the leader and owns the
// file.
func (j *journal) commit(t *turn) (first uint64, err error) {
	if j.sync {
		for range gatherYields {
			runtime.Gosched()
		}
	}
	j.mu.Lock()
	b, n := j.take()
	if err = j.err; err == nil { // else the group before failed, and recovery comes first
		first, err = j.write(b, n, t.rotation)
	}
	if err != nil {
		j.refused += t.requests
		j.stats.Refused += uint64(t.requests)
	}
	j.release(b)
	t.first, t.err = first, err
	if t.done == nil { // nobody else knows t
		*t = turn{}
		j.freed = t
		j.mu.Unlock()
		return first, err
	}
	j.mu.Unlock()
	close(t.done)
	return first, err
}

// take empties the group being filled and returns its lines and how many. mu is
// held; the caller owns spare.
func (j *journal) take() (b []byte, n int) {
	b, n = j.buf, j.n
	j.buf, j.spare, j.n, j.turn = j.spare[:0], nil, 0, nil
	return b, n
}

// write commits n lines, if there are any, and rotates if that is due or asked for.
// It returns the seq of the first line, or the error that their appenders get. mu is
// held, except while the file is written; the caller owns the file.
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
	if j.dead || n == 0 { // dead: the disk failed in the background meanwhile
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

// fail makes the log refuse everything for a reason and returns the refusal.
// Records already gathered behind the failed group are refused too: their leader
// finds err set. mu is held.
func (j *journal) fail(reason error) error {
	if j.dead {
		return j.err
	}
	if j.err == nil {
		j.failedAt = j.now()
		j.nudge()
	}
	j.err = &unavailable{reason: reason}
	if isFatal(reason) {
		j.dead = true
		j.fatal <- reason
	}
	return j.err
}

// nudge lets the keeper look at once, without waiting for it.
func (j *journal) nudge() {
	select {
	case j.wake <- struct{}{}:
	default:
	}
}

// own takes the file for the keeper, unless somebody is writing: then there is
// nothing to do that the writer does not find out as well. release gives it back.
// mu is held.
func (j *journal) own() bool {
	if j.writing || j.dead || j.closed != nil {
		return false
	}
	j.writing = true
	return true
}

// release gives the file to the leader of the next group, or to nobody. b is the
// buffer written, if any. mu is held.
func (j *journal) release(b []byte) {
	j.end, j.began = j.file.end, j.file.began
	if b != nil && cap(b) <= keepBuffer {
		j.spare = b[:0]
	}
	if j.turn != nil {
		j.turn.lead <- struct{}{}
		return
	}
	j.writing = false
	j.idle.Broadcast()
}
