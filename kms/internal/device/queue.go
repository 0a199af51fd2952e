package device

import (
	"time"

	"github.com/signet-kms/signet/kms/errs"
)

const (
	// maxWaiting bounds the requests that wait for one device, so that it can't tie up all of the node's connections.
	maxWaiting = 256

	// maxSlotWait is how long a request waits for a slot.
	maxSlotWait = time.Second

	// halfCloseGrace is how long a canceled request keeps waiting. Some HTTP/1 clients close their side of the
	// connection and still read the response, which net/http reports as a disconnect.
	halfCloseGrace = 250 * time.Millisecond
)

// Wait says how a request waits for a slot. Once it has one, nothing cancels its operation.
type Wait struct {
	Canceled <-chan struct{} // closed when the client disconnects; may be nil
	Patient  bool            // the request can't be retried, so it also waits for one timeout of the device
}

// acquireSlot waits until the device may be given another operation. Errors: errs.Busy, errs.ClientLeft.
func (d *device) acquireSlot(w Wait) error {
	select {
	case d.slots <- struct{}{}:
		return nil
	default:
	}

	waiting := d.waiting.Add(1)
	defer d.waiting.Add(-1)
	if waiting > maxWaiting {
		return d.overloaded()
	}

	limit := maxSlotWait
	if w.Patient {
		limit += d.Timeout
	}
	expired := time.After(limit)

	var left <-chan time.Time
	for {
		select {
		case d.slots <- struct{}{}:
			return nil
		case <-expired:
			return d.overloaded()
		case <-w.Canceled:
			w.Canceled = nil
			left = time.After(halfCloseGrace)
		case <-left:
			return errs.ClientLeft
		}
	}
}

func (d *device) releaseSlot() { <-d.slots }

func (d *device) overloaded() error {
	d.countOverload()
	return errs.Errorf(errs.Busy, "the device %q is busy, so no signature was released; try again shortly", d.Name)
}
