package fairshare

import (
	"errors"
	"runtime"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

// halfCloseGrace is how long a job may wait although it was canceled. Some HTTP/1 clients close their side of the
// connection after the request and still read the response, which net/http reports as a disconnect.
const halfCloseGrace = 250 * time.Millisecond

var errTimeout = errs.Errorf(errs.Busy,
	"the request waited too long for CPU time on this node; try again shortly, or send fewer requests at a time")

// Rejected reports whether err means that a job got no slot.
func Rejected(err error) bool { return errors.Is(err, errTimeout) || errors.Is(err, errs.ClientLeft) }

// Job is the CPU-heavy work of one request. It is not safe for concurrent use. A nil Job has no limit.
type Job struct {
	Limiter  *Limiter
	Caller   Caller
	Canceled <-chan struct{} // closed when nobody wants the result anymore; may be nil
	MaxWait  time.Duration   // the longest wait for one turn; 0 means no limit, even during overload

	slot    *slot     // nil unless the job is running
	began   time.Time // when the job asked for its first turn
	hadTurn bool
}

// Acquire waits for a slot for one operation. Call release afterward, and don't wait for a disk or the network before
// that. If the job already holds a slot, the operation uses that slot, and release does nothing.
//
// Errors: errs.Busy after MaxWait, or sooner during overload, and errs.ClientLeft if the job is canceled while it
// waits.
func (j *Job) Acquire() (release func(), err error) {
	if j == nil || j.slot != nil {
		return func() {}, nil
	}
	if err := j.Continue(); err != nil {
		return nil, err
	}
	return j.Release, nil
}

// Continue is like Acquire, for a series of operations. Call it before each operation, and call Release after the
// last one. The job keeps its slot until its turn is over, and then waits for another turn.
func (j *Job) Continue() error {
	if j == nil {
		return nil
	}
	if j.slot != nil && !j.slot.turnIsOver() {
		return nil
	}
	j.Release()

	if j.began.IsZero() {
		j.began = time.Now()
	}
	s, place := j.Limiter.enter(j.Caller, waiter{
		began:     j.began,
		resumed:   j.hadTurn,
		sheddable: j.MaxWait > 0 && !j.hadTurn,
	})
	if s == nil {
		var err error
		if s, err = j.wait(place); err != nil {
			return err
		}
	}
	j.slot = s
	j.hadTurn = true

	// Go prefers goroutines that have just been woken, so a chain of jobs that wake each other would starve the
	// goroutines that network events have made runnable. See DESIGN.md.
	if time.Since(s.yielded) >= turnLength {
		used := time.Since(s.turnBegan)
		runtime.Gosched()
		s.yielded = time.Now()
		s.turnBegan = s.yielded.Add(-used) // the time of the other goroutines is not part of the turn
	}
	return nil
}

// Running reports whether the job holds a slot.
func (j *Job) Running() bool { return j != nil && j.slot != nil }

// Release gives up the job's slot, if it holds one.
func (j *Job) Release() {
	if !j.Running() {
		return
	}
	j.Limiter.release(j.slot, j.Caller)
	j.slot = nil
}

// wait returns the slot that is granted to a place in the queue. After an error, the place is no longer in the queue.
func (j *Job) wait(place *entry) (*slot, error) {
	began := time.Now()
	canceled := j.Canceled
	failure := errTimeout

	var giveUp <-chan time.Time
	if j.MaxWait > 0 {
		giveUp = time.After(j.MaxWait)
	}

	for {
		select {
		case s := <-place.granted:
			if s == nil {
				return nil, failure
			}
			return s, nil
		case <-canceled:
			j.Limiter.noteLoss(place)
			canceled = nil
			failure = errs.ClientLeft
			giveUp = time.After(halfCloseGrace - time.Since(began))
		case <-giveUp:
			if errors.Is(failure, errTimeout) {
				j.Limiter.noteLoss(place)
			}
			if s := j.Limiter.leave(place); s != nil {
				return s, nil
			}
			return nil, failure
		}
	}
}
