package raftstore

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// leaseLeader is the leader's lease state for one term.
type leaseLeader struct {
	leases *Leases
	self   string
	term   uint64

	mu         sync.Mutex // guards the fields below; lock Leases.mu first if both are needed
	grantor    lease.Grantor
	waiters    map[lease.Nonce]chan lease.Grant
	reports    map[string]*reportRequests // holder → report requests in flight
	waits      []*barrierWait             // pending revocation barriers, sorted by index
	complaints map[string]heardComplaint  // member → its latest complaint
}

// barrierWait is one pending call of Leases.Barrier.
type barrierWait struct {
	index uint64
	done  chan struct{} // closed when the barrier is done or err is set
	err   error
}

// StartGranting starts granting serving leases. Call it once the leader has applied the first command of its term. The epoch
// argument is that command's raft index.
//
// Read the term from LeadingTerm before proposing that command. If leadership was lost since, even briefly, another leader may
// have committed later entries, and the call fails with ErrNotLeader.
//
// Pass alone=true if this node was the cluster's only member at all times before that command. No other node can then have
// changed the state, so this node needs no lease until a member is added.
func (l *Leases) StartGranting(term, epoch uint64, alone bool) error {
	gained := bootTime() // stands in for the election time; being late only lengthens the wait for earlier leaders' leases to expire
	if now, leads := l.store.LeadingTerm(); !leads || now != term {
		return ErrNotLeader
	}
	g := &leaseLeader{
		leases: l, self: l.store.identity.NodeID, term: term, waiters: map[lease.Nonce]chan lease.Grant{},
		reports: map[string]*reportRequests{}, complaints: map[string]heardComplaint{},
		grantor: lease.NewGrantor(lease.Leadership{Self: l.store.identity.NodeID, Term: term, Gained: gained}),
	}
	members, _, err := g.members()
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.life == 0 {
		return ErrNoLease
	}
	l.holder.Drop() // drop any lease from a previous leader
	l.publish()
	g.grantor.SetMembers(members)
	g.grantor.Open(epoch, alone)
	l.clocks.restart(l.readClock())
	l.leader = g
	l.sole.Store(alone && len(members) == 1)
	clockUsable := l.jumpProblem(l.store.opts.Now()) == ""
	if alone && clockUsable { // there has never been another leader, so only this node's clock was used
		l.lastClock.Store(l.ownClock(term))
	}
	l.renewSoon()
	return nil
}

// StopGranting stops granting leases. Pending revocation barriers finish normally.
func (l *Leases) StopGranting() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leader = nil
	l.sole.Store(false)
}

func (l *Leases) currentLeader() *leaseLeader {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leader
}

// Raise makes every later lease require that its holder has applied the given raft index. Call it after applying each command
// that needs a revocation barrier.
func (l *Leases) Raise(index uint64) {
	if g := l.currentLeader(); g != nil {
		g.mu.Lock()
		g.grantor.Raise(index)
		g.mu.Unlock()
	}
}

// MembersChanged makes the leader reload the cluster configuration.
func (l *Leases) MembersChanged() {
	if g := l.currentLeader(); g != nil {
		g.mu.Lock()
		defer g.mu.Unlock()
		// Read the members under g.mu, so that a concurrent call cannot store an older list later.
		if members, _, err := g.members(); err == nil {
			g.grantor.SetMembers(members)
		}
	}
}

// members returns the nodes that may hold a lease and the voters among them, according to raft's
// latest configuration.
func (g *leaseLeader) members() (all, voters []string, err error) {
	servers, err := g.leases.store.Servers()
	for _, s := range servers {
		all = append(all, s.NodeID)
		if s.Voter {
			voters = append(voters, s.NodeID)
		}
	}
	return all, voters, err
}

// handleRequest serves a lease request on the leader. It waits until a majority of the voters has
// confirmed the leadership. The from argument is the sender's authenticated node id.
func (l *Leases) handleRequest(ctx context.Context, from string, r lease.Request) (leaseResponse, error) {
	g := l.currentLeader()
	if term, leads := l.store.LeadingTerm(); g == nil || !leads || term != g.term {
		return leaseResponse{}, &PeerError{"not_leader", "this node is not the leader or is not serving yet"}
	}
	index := l.index()
	answer := make(chan lease.Grant, 1)
	g.mu.Lock()
	err := g.grantor.Arrive(from, r, bootTime())
	if err == nil {
		g.waiters[r.Nonce] = answer
	}
	g.mu.Unlock()
	if err != nil {
		return leaseResponse{}, &PeerError{codeNoLease, err.Error()}
	}
	defer func() {
		g.mu.Lock()
		delete(g.waiters, r.Nonce)
		g.mu.Unlock()
	}()
	g.beginRound()
	select {
	case grant := <-answer:
		// The echoes that led to the grant have also delivered the clocks of a quorum.
		now := l.store.opts.Now()
		if err := l.CompareClocks(now).leaseRefusal(from); err != nil {
			return leaseResponse{}, err
		}
		return leaseResponse{grant, index, now.UnixNano()}, nil
	case <-ctx.Done():
		return leaseResponse{}, &PeerError{codeNoLease, "the leader couldn't reach a quorum of voters in time"}
	}
}

// beginRound asks the voters to confirm this leader's term, if lease requests are waiting and a new
// round may start.
func (g *leaseLeader) beginRound() {
	g.mu.Lock()
	// Read the voters under the lock, so that no lease request can arrive between this read and
	// Begin.
	_, voters, err := g.members()
	if err != nil {
		g.mu.Unlock()
		return
	}
	round, began := g.grantor.Begin(voters, bootTime())
	g.mu.Unlock()
	if !began {
		return
	}
	for _, voter := range round.Ask {
		if voter == g.self {
			g.handleEcho(voter, lease.Echo{Round: round.Nonce, Term: g.leases.store.Term()})
			continue
		}
		go func() {
			ctx, cancel := context.WithTimeout(context.Background(), lease.RoundTimeout)
			defer cancel()
			var echo echoResponse
			if g.leases.callPeer(ctx, voter, opEcho, round.Nonce, &echo) == nil {
				g.handleEcho(voter, echo.Echo)
				g.hear(voter, echo.Complaint)
			}
		}()
	}
}

// handleEcho records a voter's term. Once a majority has confirmed the leader's term, it grants the
// waiting lease requests.
func (g *leaseLeader) handleEcho(voter string, e lease.Echo) {
	g.mu.Lock()
	grants, err := g.grantor.Echo(voter, e, bootTime())
	for _, grant := range grants {
		if waiter := g.waiters[grant.Nonce]; waiter != nil {
			waiter <- grant // never blocks: the channel is buffered and gets only one grant
			delete(g.waiters, grant.Nonce)
		}
	}
	again := len(grants) > 0 && g.grantor.Waiting()
	g.mu.Unlock()
	if err == nil && again {
		g.beginRound()
	}
}

// errNotLeading is returned by Barrier on a node that is not granting leases.
var errNotLeading = errors.New("this node is not the leader, so it cannot confirm that the change has taken effect " +
	"on every node")

// Barrier is the revocation barrier. It waits until no node can serve from a state older than
// index, and returns how long that took. The command at index must date from this term or an
// earlier one, and this node must have applied it.
//
// If ctx ends first, the change may not be in force everywhere yet. Barrier also fails on a deposed
// leader, which knows nothing about its successor's leases.
func (l *Leases) Barrier(ctx context.Context, index uint64) (time.Duration, error) {
	g := l.currentLeader()
	if g == nil {
		return 0, errNotLeading
	}
	// Check that this node is still the leader in the same term. Otherwise a later leader may have written the entry.
	if term, leads := l.store.LeadingTerm(); !leads || term != g.term {
		return 0, errNotLeading
	}
	began := time.Now()
	w := &barrierWait{index: index, done: make(chan struct{})}
	l.mu.Lock()
	own := lease.Report{}
	if l.life != 0 {
		own = l.holder.Report(l.index())
	}
	l.mu.Unlock()
	g.mu.Lock()
	g.grantor.Report(g.self, own)
	g.grantor.Raise(index)
	g.waits = append(g.waits, w)
	slices.SortStableFunc(g.waits, func(a, b *barrierWait) int { return cmp.Compare(a.index, b.index) })
	wait := g.finishBarriers()
	g.mu.Unlock()
	select {
	case <-w.done: // the barrier finished immediately, as it does on a single node
		return time.Since(began), w.err
	default:
	}
	defer g.removeWait(w)
	t := time.NewTimer(wait)
	defer t.Stop()
	for {
		select {
		case <-w.done:
			return time.Since(began), w.err
		case <-t.C:
			g.mu.Lock()
			wait := g.finishBarriers()
			g.mu.Unlock()
			t.Reset(wait)
		case <-ctx.Done():
			return time.Since(began), ctx.Err()
		}
	}
}

// finishBarriers completes revocation barriers in index order, stopping at the first one that is blocked. It asks the lease
// holders that block it to report their progress. It returns how long to wait before the next call. mu must be held.
func (g *leaseLeader) finishBarriers() time.Duration {
	now := bootTime()
	for len(g.waits) > 0 {
		w := g.waits[0]
		wait, err := g.grantor.Barrier(lease.Command{Term: g.grantor.Term(), Index: w.index}, now)
		if err == nil && !wait.Done {
			for _, holder := range wait.Pending {
				g.requestReport(holder, g.waits[len(g.waits)-1].index) // ask for the highest index, so that one report serves all barriers
			}
			return time.Duration(wait.Until-now) + time.Millisecond
		}
		w.err = err
		close(w.done)
		g.waits = g.waits[1:]
	}
	return lease.Booking // no barrier is waiting, so any delay until the next check will do
}

// removeWait unregisters a barrier whose caller has returned.
func (g *leaseLeader) removeWait(w *barrierWait) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waits = slices.DeleteFunc(g.waits, func(other *barrierWait) bool { return other == w })
}
