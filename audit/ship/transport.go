package ship

import (
	"context"
	"time"
)

// event is a record that is ready to be sent.
type event struct {
	mark
	time                     time.Time
	node, operation, outcome string
	recordType, key          string
	body                     []byte // a JSON object in ASCII
}

// transport carries events to one receiver. After an error the worker calls reset, and continues
// after the last confirmed mark.
type transport interface {
	// send writes events in order, and returns how many the receiver has acknowledged. The count
	// matters only with an error.
	send(ctx context.Context, events []event) (int, error)

	// confirm returns the newest mark known to be delivered, or an older one. It is called after
	// every send and while the log is idle. final is set on the last call before a stop.
	confirm(ctx context.Context, sent mark, final bool) (mark, error)

	// reset closes connections and files, and forgets unconfirmed events.
	reset()
}

// window delays confirmation by one full period, for receivers that acknowledge nothing.
type window struct {
	began   time.Time // start of the current period
	earlier mark      // last mark sent before it
}

// advance begins a new period and returns the mark that has outlasted the old one.
func (w *window) advance(sent mark) mark {
	confirmed := w.earlier
	*w = window{time.Now(), sent}
	return confirmed
}
