package outbound

import (
	"context"
	"slices"
	"sync"
)

// Caller identifies the client on whose behalf a request is sent. The zero value is the node itself.
type Caller struct {
	Source        string // the client's address; see node.Origin.Source
	Authenticated bool   // the client has presented a valid credential, as in a renewal
}

// queue shares a Client's connections and its pending requests among callers. No caller has a fixed limit, because
// one address may be a proxy with many clients behind it. A caller can use everything until another one needs a share.
//
// Authenticated and unauthenticated callers each have MaxPending places. The zero value is an empty queue.
type queue struct {
	mu      sync.Mutex
	tickets []*ticket // the pending requests, oldest first
}

// ticket is a request that is running or waiting for a connection.
type ticket struct {
	Caller
	host    string
	running bool
	turn    chan error // receives nil when the request may run, or ErrBusy if it has lost its place
}

// enter adds a request. The caller must call wait, and then leave.
func (q *queue) enter(from Caller, host string) *ticket {
	q.mu.Lock()
	defer q.mu.Unlock()
	t := &ticket{Caller: from, host: host, turn: make(chan error, 1)}
	if !q.makeRoom(from) {
		t.turn <- ErrBusy
		return t
	}
	q.tickets = append(q.tickets, t)
	q.startNext(host)
	return t
}

// wait returns nil when the request may run. Errors: ErrBusy, and that of ctx.
func (t *ticket) wait(ctx context.Context) error {
	select {
	case err := <-t.turn:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// leave removes a request, whether or not it ran.
func (q *queue) leave(t *ticket) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.remove(t); t.running {
		q.startNext(t.host)
	}
}

func (q *queue) remove(t *ticket) {
	q.tickets = slices.DeleteFunc(q.tickets, func(other *ticket) bool { return other == t })
}

// makeRoom reports whether there is a place for another request of from. If all places are taken, it rejects the
// newest waiting request of the caller that has the most, unless that would leave that caller with fewer than from.
func (q *queue) makeRoom(from Caller) bool {
	pending, total := map[Caller]int{}, 0
	for _, t := range q.tickets {
		if t.Authenticated == from.Authenticated {
			pending[t.Caller]++
			total++
		}
	}
	if total < MaxPending {
		return true
	}
	var loser *ticket
	most := pending[from] + 1
	for _, t := range slices.Backward(q.tickets) {
		if !t.running && pending[t.Caller] > most {
			loser, most = t, pending[t.Caller]
		}
	}
	if loser == nil {
		return false
	}
	q.remove(loser)
	loser.turn <- ErrBusy
	return true
}

// startNext starts one waiting request if a connection to host is free. It first chooses between authenticated and
// unauthenticated callers, and then among those, each time by who has the fewest connections. The oldest request wins a tie.
func (q *queue) startNext(host string) {
	ofKind, ofCaller := map[bool]int{}, map[Caller]int{}
	for _, t := range q.tickets {
		if t.running && t.host == host {
			ofKind[t.Authenticated]++
			ofCaller[t.Caller]++
		}
	}
	if ofKind[true]+ofKind[false] >= maxConnections {
		return
	}
	load := func(t *ticket) int { return ofKind[t.Authenticated]*maxConnections + ofCaller[t.Caller] }
	var next *ticket
	for _, t := range q.tickets {
		if !t.running && t.host == host && (next == nil || load(t) < load(next)) {
			next = t
		}
	}
	if next != nil {
		next.running = true
		next.turn <- nil
	}
}
