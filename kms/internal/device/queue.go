package device

import (
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

const (
	// maxWaiting bounds the requests that wait for one device, so that it can't tie up all of the node's connections.
	// One caller gets at most half of the places that the others have left.
	maxWaiting = 512

	// maxSlotWait is how long a request waits for a slot.
	maxSlotWait = time.Second

	// halfCloseGrace is how long a canceled request keeps waiting. Some HTTP/1 clients close their side of the
	// connection and still read the response, which net/http reports as a disconnect.
	halfCloseGrace = 250 * time.Millisecond
)

// Wait says how a request waits for a slot. Once it has one, nothing cancels its operation.
type Wait struct {
	Caller   string          // callers take turns; adoptions and other administrative requests share the empty name
	Canceled <-chan struct{} // closed when the client disconnects; may be nil
	Patient  bool            // the request can't be retried, so it also waits for one timeout of the device
}

// A ticket is a place in the queue. It is closed when its request gets a slot.
type ticket chan struct{}

// A queue hands out a device's slots to the waiting callers in turn.
type queue struct {
	mu      sync.Mutex
	free    int                 // 0 while any request is waiting
	waiting int                 // the number of tickets in lines
	lines   map[string][]ticket // caller → its tickets, oldest first
	turns   []string            // the callers in lines, in the order of their next turns
}

// join takes a free slot, in which case the ticket is nil, or else a place in the queue.
func (q *queue) join(caller string) (_ ticket, admitted bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.free > 0 {
		q.free--
		return nil, true
	}

	line := q.lines[caller]
	if len(line) >= maxWaiting-q.waiting {
		return nil, false
	}
	if len(line) == 0 {
		q.turns = append(q.turns, caller)
	}

	t := make(ticket)
	q.lines[caller] = append(line, t)
	q.waiting++
	return t, true
}

// leave gives up a place, and reports false if the request has got a slot in the meantime.
func (q *queue) leave(caller string, t ticket) bool {
	q.mu.Lock()
	defer q.mu.Unlock()

	position := slices.Index(q.lines[caller], t)
	if position < 0 {
		return false
	}

	q.waiting--
	q.lines[caller] = slices.Delete(q.lines[caller], position, position+1)
	if len(q.lines[caller]) == 0 {
		delete(q.lines, caller)
		q.turns = slices.DeleteFunc(q.turns, func(other string) bool { return other == caller })
	}
	return true
}

// release passes a slot to the caller whose turn it is.
func (q *queue) release() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.waiting == 0 {
		q.free++
		return
	}

	caller := q.turns[0]
	q.turns = q.turns[1:]
	line := q.lines[caller]
	close(line[0])
	q.waiting--

	if len(line) == 1 {
		delete(q.lines, caller)
		return
	}
	q.lines[caller] = line[1:]
	q.turns = append(q.turns, caller)
}

func (q *queue) counts() (free, waiting int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.free, q.waiting
}

// acquireSlot waits until the device may be given another operation. Errors: errs.Busy, errs.ClientLeft.
func (d *device) acquireSlot(w Wait) error {
	t, admitted := d.queue.join(w.Caller)
	if !admitted {
		return d.overloaded()
	}
	if t == nil {
		return nil
	}

	limit := maxSlotWait
	if w.Patient {
		limit += d.Timeout
	}
	expired := time.After(limit)

	var left <-chan time.Time
	for {
		select {
		case <-t:
			return nil
		case <-expired:
			if d.queue.leave(w.Caller, t) {
				return d.overloaded()
			}
		case <-w.Canceled:
			w.Canceled = nil
			left = time.After(halfCloseGrace)
		case <-left:
			if d.queue.leave(w.Caller, t) {
				return errs.ClientLeft
			}
		}
	}
}

func (d *device) overloaded() error {
	d.countOverload()
	return busy(d.Name)
}

func busy(device string) error {
	return errs.Errorf(errs.Busy, "the device %q is busy, so no signature was released; try again shortly", device)
}
