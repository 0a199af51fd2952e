package lease

import "slices"

// This file defines the model that explore_test.go and walk_test.go run. The model has nodes with
// the real Holder and Grantor, an idealized raft, and a network that delays, duplicates, reorders
// and drops messages. The world type holds one state of the model.

// rules selects protocol rules to break. The zero value is the correct protocol.
type rules struct {
	noRound    bool // the leader grants leases without confirming its term with the voters
	joinRound  bool // a lease request relies on a confirmation round that began before it arrived
	noSlack    bool // the leader allows no margin for clock drift in lease expiry
	noWait     bool // a new leader does not wait for older leases
	lowerTerms bool // a holder accepts grants from lower terms
	once       bool // the lease is not rechecked before responding
	staleMin   bool // a lease requires its holder to have applied only the term's first command, not the latest one
	selfEcho   bool // the leader counts itself toward the majority without rechecking its term
	anyLife    bool // a node's reported index still counts after the node restarts
	keptView   bool // the recheck before responding uses the view that the request began with, not the newest
	laterTerm  bool // a deposed leader finishes revocation barriers for its successor's commands
	noEpoch    bool // a leader grants before its term's first command is applied
	anyEcho    bool // voters' answers to earlier rounds count for the current round
	oldVoters  bool // confirmation rounds ignore changes to the set of voters since the election
}

// scope holds the bounds of a search: the number of nodes, and how often each event may happen.
type scope struct {
	name      string
	voters    int
	nodes     int
	asks      int   // maximum number of lease requests per node
	elections int   // maximum number of elections after the initial one
	commands  int   // maximum number of commands, not counting the first of each term
	changes   int   // maximum number of promotions and demotions
	crashes   int   // maximum number of node restarts
	ticks     int   // maximum number of times that the clocks advance
	slots     bool  // whether to model client requests
	reports   bool  // whether nodes also report their index outside of lease requests
	steps     []int // possible clock advances, in tenths of a second
	rates     [][]int
	only      []int // nodes that request leases; nil means all
	targets   []int // nodes that lease requests may be sent to; nil means all
	elects    []int // nodes that can be elected; nil means all voters
	early     bool  // whether lease requests may go to nodes that are not the leader yet
	alone     bool  // whether a leader assumes it was always the only member, and so does not wait for older leases
	free      bool  // whether to disable pruning (world.settle and the removal of obsolete messages)
	wide      bool  // whether the scope is too large to search exhaustively in a normal run
}

const (
	slow = 10 // a clock rate of 1.0, in tenths
	fast = 11 // a clock rate of 1.1, the fastest that the protocol tolerates
)

type msgKind uint8

const (
	msgAsk msgKind = iota
	msgRound
	msgEcho
	msgGrant
	msgReport
)

// msg is a message in flight. It may be delivered at any time, or never.
type msg struct {
	kind     msgKind
	from, to int8
	nonce    Nonce
	round    RoundNonce
	term     uint64
	index    uint64
}

type node struct {
	clock   Instant
	term    uint64  // raft term; survives a crash
	log     []entry // raft log; survives a crash; log[i] has index i+1
	commit  int     // commit index
	applied int
	lives   int
	told    int // highest index that the node has sent in a Report message
	peak    uint64
	holder  Holder
	leads   bool // whether the node acts as a leader; may be true on several nodes at once
	epoch   int
	voters  uint64 // bit set of the voters when this node was elected
	grantor Grantor
	match   []int // as leader: each follower's match index
	asked   int
	slot    int // state index seen by the client request in progress, or -1
	stale   int // highest index at which the node has been while it lacked a command whose barrier was done; 0 if none
}

// entry is a raft log entry. It includes the set of voters as of that entry.
type entry struct {
	term   uint64
	voters uint64 // bit set of nodes
}

func last(log []entry) entry { return log[len(log)-1] }

type world struct {
	*scope
	rules
	nodes    []node
	msgs     []msg
	returned int // highest log index whose revocation barrier has finished
	used     struct{ elections, commands, changes, crashes, ticks int }
	bad      string // the violated invariant, if any
}

func ids(n int) []string { return []string{"a", "b", "c", "d", "e"}[:n] }

func number(id string) int { return int(id[0] - 'a') }

// newWorld returns the model's initial state. Node "a" has long been the leader, and all nodes have
// applied its first command.
func newWorld(s *scope, r rules) *world {
	w := &world{scope: s, rules: r, returned: 1}
	for i := range s.nodes {
		n := node{clock: 100_000_000_000, term: 1, log: []entry{{1, 1<<s.voters - 1}}, commit: 1, applied: 1, told: 1, slot: -1}
		n.holder = NewHolder(life0(i, 0))
		w.nodes = append(w.nodes, n)
	}
	w.lead(0, 1)
	a := &w.nodes[0]
	a.grantor.leadership.Gained = a.clock - Instant(Booking)
	a.grantor.Open(1, s.alone)
	return w
}

func life0(node, lives int) Life { return Life(node*100 + lives + 1) }

// lead makes node i the leader of term. The node's log must already end with the term's first
// command.
func (w *world) lead(i int, term uint64) {
	n := &w.nodes[i]
	n.leads, n.epoch = true, len(n.log)
	n.grantor = NewGrantor(Leadership{Self: ids(w.scope.nodes)[i], Term: term, Gained: n.clock})
	n.grantor.SetMembers(ids(w.scope.nodes))
	n.voters = last(n.log).voters
	n.match = make([]int, w.scope.nodes)
	n.match[i] = len(n.log)
	if w.alone {
		n.holder.Drop()
	}
	if w.noWait {
		n.grantor.alone = true
	}
	if w.noEpoch {
		n.grantor.open = true
	}
}

func (w *world) clone() *world {
	c := *w
	c.nodes = slices.Clone(w.nodes)
	c.msgs = slices.Clone(w.msgs)
	for i := range c.nodes {
		n := &c.nodes[i]
		n.holder.sent = slices.Clone(n.holder.sent)
		if !n.leads {
			continue
		}
		n.match = slices.Clone(n.match)
		g := &n.grantor
		g.waiting = slices.Clone(g.waiting)
		g.round.echoed = slices.Clone(g.round.echoed)
		g.round.serves = slices.Clone(g.round.serves)
		g.booked = slices.Clone(g.booked)
		for j := range g.booked {
			g.booked[j].leases = slices.Clone(g.booked[j].leases)
		}
	}
	return &c
}

// normalize removes state that can no longer have an effect, so that equivalent worlds are equal.
func (w *world) normalize() {
	for i := range w.nodes {
		n := &w.nodes[i]
		n.holder.sent = slices.DeleteFunc(n.holder.sent, func(s sent) bool { return n.clock >= s.at.after(Duration) })
		if n.leads {
			n.grantor.Forget(n.clock)
		}
	}
	if w.free {
		w.msgs = w.msgs[max(len(w.msgs)-40, 0):] // the network drops all but the newest 40 messages
		return
	}
	w.msgs = slices.DeleteFunc(w.msgs, w.obsolete)
	slices.SortFunc(w.msgs, compareMsg)
	w.msgs = slices.Compact(w.msgs)
}

// obsolete reports whether delivering m would change nothing.
func (w *world) obsolete(m msg) bool {
	to := &w.nodes[m.to]
	switch m.kind {
	case msgAsk:
		return !w.early && !to.leads || to.leads && to.grantor.deposed || !w.outstanding(int(m.from), m.nonce)
	case msgGrant:
		return !w.outstanding(int(m.to), m.nonce)
	case msgRound:
		from := &w.nodes[m.from]
		return !w.anyEcho && (!from.leads || !from.grantor.running() || from.grantor.round.nonce != m.round)
	case msgEcho:
		return !to.leads || to.grantor.deposed || !w.anyEcho && (!to.grantor.running() || to.grantor.round.nonce != m.round)
	}
	return !to.leads || to.grantor.deposed && len(to.grantor.booked) == 0
}

func (w *world) outstanding(i int, n Nonce) bool {
	h := &w.nodes[i].holder
	return n.Life == h.life && slices.ContainsFunc(h.sent, func(s sent) bool { return s.seq == n.Seq })
}

func compareMsg(a, b msg) int {
	x, y := a.key(), b.key()
	return slices.Compare(x[:], y[:])
}

func (m msg) key() [9]uint64 {
	return [9]uint64{uint64(m.kind), uint64(m.from), uint64(m.to), uint64(m.nonce.Life), m.nonce.Seq,
		m.round.Term, m.round.Seq, m.term, m.index}
}
