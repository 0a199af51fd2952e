package lease

// maxSent is the number of unanswered lease requests that a Holder remembers. It is enough for all
// regular renewals within one lease duration, plus a few extra requests.
const maxSent = 8

// Holder is the side of the lease protocol that requests and holds a read lease. It is not safe for
// concurrent use.
type Holder struct {
	life  Life
	seq   uint64 // sequence number of the last lease request sent to the leader
	term  uint64 // highest raft term in which a leader granted this node a lease; never decreases
	floor uint64 // lowest state index that the node may serve from; raised by Grant
	lease Lease
	sent  []sent // unanswered requests, oldest first
}

type sent struct {
	seq uint64
	at  Instant // local time just before the request was sent
}

// NewHolder returns a Holder that has no lease yet.
func NewHolder(life Life) Holder { return Holder{life: life} }

// Request returns the next lease request to send to the leader.
//
// The request doubles as a [Report], so the node must already be serving from the given log
// index. The lease is counted from the now argument, so read the clock before sending the
// request. The wall argument is the node's wall clock in Unix nanoseconds.
func (h *Holder) Request(index uint64, now Instant, wall int64) Request {
	if len(h.sent) == maxSent {
		h.sent = h.sent[1:]
	}
	h.seq++
	h.sent = append(h.sent[:len(h.sent):len(h.sent)], sent{h.seq, now})
	return Request{Nonce: Nonce{h.life, h.seq}, Index: index, Wall: wall}
}

// Report returns a message telling the leader that the node already serves from the given log index.
func (h *Holder) Report(index uint64) Report { return Report{Life: h.life, Index: index} }

// Grant accepts a lease from the leader. The lease's duration is counted from when it was
// requested. Errors: ErrUnknownNonce, ErrLowerTerm, ErrLate.
func (h *Holder) Grant(g Grant, now Instant) error {
	if g.Nonce.Life != h.life {
		return ErrUnknownNonce
	}
	i := 0
	for i < len(h.sent) && h.sent[i].seq != g.Nonce.Seq {
		i++
	}
	if i == len(h.sent) {
		return ErrUnknownNonce
	}
	if g.Term < h.term {
		return ErrLowerTerm
	}
	from := h.sent[i].at
	if now < from || now >= from.after(Duration) {
		return ErrLate
	}
	// Forget this request and all older ones. A lease runs from the time its request was sent, so a
	// late grant for an older request could only shorten it.
	h.sent = h.sent[i+1:]
	h.term, h.floor = g.Term, max(h.floor, g.MinIndex)
	h.lease = Lease{term: g.Term, from: from, until: from.after(Duration)}
	return nil
}

// Drop discards the lease and all outstanding requests, so that a grant in flight cannot restore
// the lease. It does not reset h.term or h.floor.
func (h *Holder) Drop() {
	h.lease, h.sent = Lease{}, nil
}

// Lease returns a copy of the current lease, for passing to Cell.Publish.
func (h *Holder) Lease() Lease {
	l := h.lease
	l.min = h.floor
	return l
}

// Term returns the highest term in which this Holder was granted a lease.
func (h *Holder) Term() uint64 { return h.term }
