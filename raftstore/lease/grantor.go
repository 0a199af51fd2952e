package lease

import "slices"

// Leadership identifies one node's term as leader.
type Leadership struct {
	Self   string
	Term   uint64
	Gained Instant // when the node won the election; never too early, as the wait for earlier terms' leases starts here
}

// Grantor is the leader's side of the protocol. Create a new one after every election, and guard it
// with a lock. Its memory use is bounded by the number of members, regardless of the messages it
// receives.
type Grantor struct {
	leadership Leadership
	open       bool     // whether Open has enabled grants
	deposed    bool     // whether a voter has reported a later term
	alone      bool     // true if no other node can hold a lease from an earlier term
	min        uint64   // lowest state index that new leases allow serving from; never decreases
	members    []string // nodes that may hold a lease, sorted
	waiting    []arrival
	round      round
	booked     []lifeBookings
}

// arrival is a lease request that waits for the voters to confirm this node's leadership.
// Grantor.waiting and round.serves each hold at most one arrival per requesting node.
type arrival struct {
	holder  string
	request Request
	at      Instant
}

// round is one attempt to confirm leadership by asking the voters for their terms. The voters field
// is empty if no round is running.
type round struct {
	nonce  RoundNonce
	began  Instant
	voters []string // ids of the voters that were asked, sorted
	echoed []bool   // echoed[i] is true once voters[i] has confirmed the term
	serves []arrival
}

// NewGrantor returns a Grantor, which grants nothing until Open is called.
func NewGrantor(l Leadership) Grantor { return Grantor{leadership: l} }

// Open enables grants. Call it once the state machine has applied this term's first command, and
// pass that command's log index as the epoch. Lease holders must reach that index before they
// serve, so they will have applied every command of earlier leaders.
//
// If alone is true, revocation barriers do not wait for leases from earlier terms. That is safe
// only if the cluster has never had another voter or replica, and this node's Holder has dropped
// its lease since the election.
func (g *Grantor) Open(epoch uint64, alone bool) {
	g.open, g.alone = true, alone
	g.Raise(epoch)
}

// SetMembers sets the nodes that may hold a lease: voters and replicas, including the leader. A
// removed node gets no new leases, but its existing leases stay on record until they expire.
func (g *Grantor) SetMembers(members []string) {
	g.members = sorted(members)
	g.waiting = slices.DeleteFunc(g.waiting, func(a arrival) bool { return !g.member(a.holder) })
}

func (g *Grantor) member(id string) bool {
	_, ok := slices.BinarySearch(g.members, id)
	return ok
}

// Raise sets the log index that a node must reach before it serves under any future lease. Call it
// after applying a command that needs a revocation barrier. It never lowers the required index.
func (g *Grantor) Raise(index uint64) { g.min = max(g.min, index) }

// MinIndex returns the minimum index that the next grant will carry.
func (g *Grantor) MinIndex() uint64 { return g.min }

// Term returns the leader's term.
func (g *Grantor) Term() uint64 { return g.leadership.Term }

// Arrive queues a lease request, replacing any waiting request from the same holder. Take the
// holder's ID from the peer's certificate, not from the request. Read the clock for the now
// argument after receiving the request.
//
// Errors: ErrNotMember, ErrDeposed.
func (g *Grantor) Arrive(holder string, r Request, now Instant) error {
	if !g.member(holder) {
		return ErrNotMember
	}
	g.Report(holder, Report{r.Nonce.Life, r.Index})
	if g.deposed {
		return ErrDeposed
	}
	a := arrival{holder, r, now}
	if i := slices.IndexFunc(g.waiting, func(w arrival) bool { return w.holder == holder }); i >= 0 {
		g.waiting[i] = a
	} else {
		g.waiting = append(g.waiting, a)
	}
	return nil
}

// Begin starts a round to confirm leadership for all queued lease requests, and returns the voters
// to ask. Pass the voters of raft's latest configuration, committed or not. Hold the Grantor's lock
// from reading that configuration until Begin returns, so that no request arrives in between.
//
// A running round is abandoned if it has lasted RoundTimeout or the voters have changed. Its
// requests move to the new round.
//
// Begin returns false before Open, after the leader was deposed, if no request is waiting, or while
// an earlier round is still valid.
func (g *Grantor) Begin(voters []string, now Instant) (Round, bool) {
	voters = sorted(voters)
	if !g.open || g.deposed || len(voters) == 0 {
		return Round{}, false
	}
	if g.running() && now < g.round.began.after(RoundTimeout) && slices.Equal(voters, g.round.voters) {
		return Round{}, false
	}
	for _, a := range g.round.serves {
		if !slices.ContainsFunc(g.waiting, func(w arrival) bool { return w.holder == a.holder }) {
			g.waiting = append(g.waiting, a)
		}
	}
	seq := g.round.nonce.Seq
	g.round = round{nonce: RoundNonce{g.leadership.Term, seq}}
	if len(g.waiting) == 0 {
		return Round{}, false
	}
	g.round = round{RoundNonce{g.leadership.Term, seq + 1}, now, voters, make([]bool, len(voters)), g.waiting}
	g.waiting = nil
	return g.Running()
}

// Running returns the current round and the voters that have not answered. Asking a voter twice is
// harmless.
func (g *Grantor) Running() (Round, bool) {
	if !g.running() {
		return Round{}, false
	}
	r := Round{Nonce: g.round.nonce}
	for i, v := range g.round.voters {
		if !g.round.echoed[i] {
			r.Ask = append(r.Ask, v)
		}
	}
	return r, true
}

func (g *Grantor) running() bool { return len(g.round.voters) > 0 }

// Waiting reports whether any lease request is queued for the next call of Begin.
func (g *Grantor) Waiting() bool { return len(g.waiting) > 0 }

// Echo records a voter's answer to the current round. Once a majority has confirmed the leader's
// term, Echo grants the requested leases and returns the grants for sending.
//
// The leader is not counted automatically, because it may have voted for another node. It must call
// Echo for itself, with a term read after the round began. Errors: ErrStaleEcho, ErrDeposed.
func (g *Grantor) Echo(voter string, e Echo, now Instant) ([]Grant, error) {
	i, ok := slices.BinarySearch(g.round.voters, voter)
	if !ok || e.Round != g.round.nonce {
		return nil, ErrStaleEcho
	}
	if e.Term > g.leadership.Term {
		g.deposed, g.waiting, g.round = true, nil, round{}
		return nil, ErrDeposed
	}
	if e.Term < g.leadership.Term {
		return nil, ErrStaleEcho
	}
	g.round.echoed[i] = true
	heard := 0
	for _, echoed := range g.round.echoed {
		if echoed {
			heard++
		}
	}
	if 2*heard <= len(g.round.voters) {
		return nil, nil
	}
	return g.grant(now), nil
}

// grant ends the current round and returns the grants for its requests.
func (g *Grantor) grant(now Instant) []Grant {
	g.Forget(now)
	var grants []Grant
	for _, a := range g.round.serves {
		until := a.at.after(Booking)
		if now >= until || !g.member(a.holder) || !g.book(a, booking{g.min, until}) {
			continue
		}
		grants = append(grants, Grant{a.holder, a.request.Nonce, g.leadership.Term, g.min})
	}
	g.round = round{nonce: g.round.nonce}
	return grants
}

// sorted returns a sorted copy without duplicates.
func sorted(ids []string) []string {
	ids = slices.Clone(ids)
	slices.Sort(ids)
	return slices.Compact(ids)
}
