package replica

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/internal/config"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// Replica holds this node's copy of the replicated state, and decides whether the node may serve
// requests from it. It is safe for concurrent use.
type Replica struct {
	Replayed      atomic.Bool   // whether the raft log has been replayed since startup
	ServingPeriod atomic.Uint64 // number of times this process has unsealed, or 0 while the node is sealed
	Sealing       atomic.Bool   // set when the node is about to seal; blocks new proposals
	Closing       atomic.Bool   // set when the node is about to stop; writes then do not wait for a leader

	CompareClocks func(now time.Time) raftstore.ClockReport // the store's comparison, which tests replace

	cfg     config.Config
	log     hclog.Logger
	audit   *audit.Log
	store   *raftstore.Store
	machine *machine.Machine

	published   atomic.Pointer[publishedView] // the view that new requests use; nil while the node is sealed
	viewChanged broadcast
	waiters     sync.Map              // proposal ID of a forwarded write → chan localOutcome for its result
	joinError   atomic.Pointer[error] // why the last attempt to join failed
	redefined   atomic.Uint64         // index of the latest command that may have changed a definition or the feature level
	metrics     clusterMetrics
	stalls      stallWatch

	clockMonitor clockMonitor

	onView    []func(prev, next *View)
	onState   []func(*state.State)
	onCommand []func(*state.Numbered, any)
	onSeal    []func()
	handlers  map[string]PeerHandler // peer request type → handler
}

// Open opens the raft store, which may be empty, and replays its log into a state machine that is
// still sealed. The caller must close [Replica.Store]. Errors are those of raftstore.Open.
func Open(cfg config.Config, log hclog.Logger) (*Replica, error) {
	r := &Replica{cfg: cfg, log: log, metrics: newClusterMetrics(), handlers: map[string]PeerHandler{}}
	cfg.Store.Level = machine.BuildLevel()
	cfg.Store.AcceptClockJumps = cfg.Dev // a restart, which otherwise confirms a jump, would lose its data
	early := &membershipRelay{}
	r.machine = machine.New(r.publish, early.receive, r.onApplied)
	store, err := raftstore.Open(cfg.Store, r.machine)
	if err != nil {
		return nil, err
	}
	r.store, r.CompareClocks = store, store.Leases().CompareClocks
	early.connect(r.applyMembership)
	r.catchUp(context.Background())
	// If this build is too old for the stored data, fail now, before the node appears ready.
	if err := store.Err(); errors.Is(err, raftstore.ErrLevel) {
		return nil, errors.Join(err, store.Close())
	}
	return r, nil
}

// Store returns the raft store.
func (r *Replica) Store() *raftstore.Store { return r.store }

// Machine returns the state machine.
func (r *Replica) Machine() *machine.Machine { return r.machine }

// onApplied is called by the state machine for each command that it applies or refuses.
func (r *Replica) onApplied(index uint64, n *state.Numbered, done machine.Applied, refusal error) {
	if state.NeedsBarrier(n.Command, done.Result) && (refusal != nil || !state.OnlyAdds(n.Command, done.Result, done.State)) {
		r.store.Leases().Raise(index)
		if !state.OnlyRevokesCredentials(n.Command) {
			r.redefined.Store(index)
		}
	}
	if refusal == nil && state.KindOf(n.Command) == state.KindSetClusterLevel {
		r.redefined.Store(index) // a node that is still at the old level reports no missing policies
	}
	if refusal == nil {
		for _, hook := range r.onCommand {
			hook(n, done.Result)
		}
	}
	if refusal == stateerr.ErrOvertaken {
		return // the command came from a deposed leader and will be resent, so this result is not final
	}
	if w, waits := r.waiters.Load(string(n.Proposal)); waits {
		select {
		case w.(chan localOutcome) <- localOutcome{done, refusal}:
		default: // the channel is full, so an earlier copy of this command has already delivered its result
		}
	}
}

// applyMembership tells the raft store that the cluster's member list has changed.
func (r *Replica) applyMembership(membership *raftstore.MemberList) {
	if err := r.store.SetMemberList(membership); err != nil {
		r.log.Error("could not save the list of cluster nodes; this node may not find the other nodes after a restart",
			"error", err)
	}
	r.store.Leases().MembersChanged()
}

// membershipRelay passes member lists from the state machine to the raft store. While the store is
// still opening, it keeps the latest list for later delivery.
type membershipRelay struct {
	mu   sync.Mutex
	last *raftstore.MemberList
	to   func(*raftstore.MemberList)
}

func (e *membershipRelay) receive(r *raftstore.MemberList) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.to != nil {
		e.to(r)
		return
	}
	e.last = r
}

func (e *membershipRelay) connect(to func(*raftstore.MemberList)) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.to = to; e.last != nil {
		to(e.last)
	}
}

// catchUpTime is how long Open waits for a single-node cluster to elect itself and replay its log.
// A node with peers does not wait, because there may be no leader until the other nodes start.
const catchUpTime = 5 * time.Second

// catchUp waits at startup for a single node to replay its raft log, and then sets r.Replayed. That
// flag lets CheckInitialized tell an uninitialized node from one that has not loaded its data yet.
func (r *Replica) catchUp(ctx context.Context) {
	if !r.store.Bootstrapped() {
		r.Replayed.Store(true)
		return
	}
	if r.HasPeers() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, catchUpTime)
	defer cancel()
	if r.store.WaitLeader(ctx) == nil && r.store.Barrier(ctx) == nil {
		r.Replayed.Store(true)
		return
	}
	r.log.Warn("still waiting to replay the Raft log; this node can't handle requests until then")
}
