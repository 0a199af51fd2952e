package client

import (
	"context"
	"slices"
	"sync"
	"time"
)

// The limits of a queue; DESIGN.md gives the reasons.
const (
	directCalls  = 4                    // a call waits only if at least this many are in flight
	maxQueueWait = 2 * time.Millisecond // and never longer than this
)

// coalescer decides when calls are sent, and which of them share a request. It has no goroutine of
// its own, except one for each batch in flight.
type coalescer struct {
	maxWait time.Duration
	permits permits

	mu    sync.Mutex        // guards lanes, and all that they and their members refer to
	lanes map[laneKey]*lane // only lanes that have a call
}

func newCoalescer() *coalescer {
	return &coalescer{maxWait: maxQueueWait, lanes: map[laneKey]*lane{}}
}

// laneKey holds everything that the calls of a batch must have in common.
type laneKey struct {
	destination
	common string
}

// batchSender sends one batch, and returns a share for each item.
type batchSender func(ctx context.Context, items [][]byte) []share

// lane holds the calls that may share a batch.
type lane struct {
	key   laneKey
	send  batchSender
	queue []*member
	timer *time.Timer // ends the wait of queue[0]; nil if the queue is empty

	// inFlight counts calls, not requests, and each until its goroutine has taken the answer. The
	// first callers to return from a batch therefore wait for the others instead of going alone.
	inFlight int
}

// member is one attempt of a call in a lane.
type member struct {
	ctx    context.Context
	lane   *lane
	item   []byte
	answer chan share // receives at most one value, and has room for it
	flight *flight    // nil while the member is queued
}

// flight is a request that has left the queue. No member is ever added to it, so every call is sent
// after it began, and sees the writes and revocations that were acknowledged before.
type flight struct {
	members int                // those that have not left
	cancel  context.CancelFunc // nil unless the request is a batch
}

// join queues a call for a batch of at most limit items. The caller must call leave.
func (q *coalescer) join(ctx context.Context, key laneKey, item []byte, limit int, send batchSender) *member {
	m := &member{ctx: ctx, item: item, answer: make(chan share, 1)}
	q.mu.Lock()
	defer q.mu.Unlock()
	l := q.lanes[key]
	if l == nil {
		l = &lane{key: key, send: send}
		q.lanes[key] = l
	}
	m.lane, l.queue = l, append(l.queue, m)
	if len(l.queue) >= limit || l.due() {
		l.flush()
	} else if l.timer == nil {
		l.timer = time.AfterFunc(q.maxWait, func() {
			q.mu.Lock()
			defer q.mu.Unlock()
			l.flush() // if Stop came too late, this sends the next queue early, which is harmless
		})
	}
	return m
}

// leave ends a member's attempt. A batch is canceled when its last member leaves.
func (q *coalescer) leave(m *member) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l := m.lane
	if f := m.flight; f == nil {
		l.queue = slices.DeleteFunc(l.queue, func(other *member) bool { return other == m })
	} else {
		l.inFlight--
		if f.members--; f.members == 0 && f.cancel != nil {
			f.cancel()
		}
	}
	if len(l.queue) == 0 || l.due() {
		l.flush()
	}
	if l.inFlight == 0 {
		delete(q.lanes, l.key)
	}
}

// due reports whether the queue should be sent now. Steady callers settle into two batches, so that
// the server signs one while the program prepares the other.
func (l *lane) due() bool { return l.inFlight < directCalls || len(l.queue) >= l.inFlight }

// flush empties the queue and sends its calls. A single call is told to send its own request.
func (l *lane) flush() {
	if l.timer != nil {
		l.timer.Stop()
		l.timer = nil
	}
	if len(l.queue) == 0 {
		return
	}
	f := &flight{members: len(l.queue)}
	for _, m := range l.queue {
		m.flight = f
	}
	l.inFlight += len(l.queue)
	// A member whose context has ended is about to leave, and must not be sent.
	live := slices.DeleteFunc(l.queue, func(m *member) bool { return m.ctx.Err() != nil })
	l.queue = nil
	switch len(live) {
	case 0:
	case 1:
		live[0].answer <- share{}
	default:
		var ctx context.Context
		ctx, f.cancel = context.WithCancel(context.Background())
		go deliver(ctx, l.send, live)
	}
}

// deliver sends a batch and gives each member its share.
func deliver(ctx context.Context, send batchSender, members []*member) {
	items := make([][]byte, len(members))
	for i, m := range members {
		items[i] = m.item
	}
	for i, s := range send(ctx, items) {
		members[i].answer <- s
	}
}
