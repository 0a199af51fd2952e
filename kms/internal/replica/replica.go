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

// Replica is this node's copy of the replicated state, and its right to serve from it. It is
// safe for concurrent use.
type Replica struct {
	Replayed      atomic.Bool   // the log was replayed at startup; see CheckInitialized
	ServingPeriod atomic.Uint64 // counts unseals; 0 while sealed
	Sealing       atomic.Bool   // the node is about to seal, and proposes nothing more
	Closing       atomic.Bool   // the node is about to stop, and waits for no election

	cfg     config.Config
	log     hclog.Logger
	audit   *audit.Log
	store   *raftstore.Store
	machine *machine.Machine

	view        atomic.Pointer[View] // nil while sealed
	viewChanged broadcast
	waiters     sync.Map               // proposal id → chan localOutcome, for forwarded proposals
	joinError   atomic.Pointer[string] // why the last attempt to join failed
	metrics     clusterMetrics

	clockMonitor clockMonitor
	clockJumped  atomic.Bool          // the clock jumped and has not yet been compared with the voters' clocks
	clockOffset  func() time.Duration // on the leader, how far its clock is behind the voters' clocks

	onView    []func(prev, next *View)
	onState   []func(*state.State)
	onCommand []func(*state.Numbered, any)
	onSeal    []func()
	handlers  map[string]PeerHandler // operation → handler
}

// Open opens the store, which may be empty, and replays its log into a sealed machine. The
// caller closes the store. Errors are those of raftstore.Open.
func Open(cfg config.Config, log hclog.Logger) (*Replica, error) {
	r := &Replica{cfg: cfg, log: log, metrics: newClusterMetrics(), handlers: map[string]PeerHandler{}}
	cfg.Store.Level = state.Level
	early := &membershipRelay{}
	r.machine = machine.New(r.publish, early.receive, r.onApplied)
	store, err := raftstore.Open(cfg.Store, r.machine)
	if err != nil {
		return nil, err
	}
	r.store, r.clockOffset = store, store.Leases().ClockOffset
	early.connect(r.applyMembership)
	r.catchUp(context.Background())
	if err := store.Err(); errors.Is(err, raftstore.ErrLevel) { // this build is too old; fail before the node looks ready
		return nil, errors.Join(err, store.Close())
	}
	return r, nil
}

// Store returns the raft store.
func (r *Replica) Store() *raftstore.Store { return r.store }

// Machine returns the state machine.
func (r *Replica) Machine() *machine.Machine { return r.machine }

// onApplied is the machine's callback for each applied command.
func (r *Replica) onApplied(index uint64, n *state.Numbered, done machine.Applied, refusal error) {
	if state.BarrierClass(n.Command.Kind()) {
		r.store.Leases().Raise(index)
	}
	if refusal == nil {
		for _, hook := range r.onCommand {
			hook(n, done.Result)
		}
	}
	if refusal == stateerr.ErrOvertaken {
		return // no outcome yet: the same proposal is sent to the next leader
	}
	if w, waits := r.waiters.Load(string(n.Proposal)); waits {
		select {
		case w.(chan localOutcome) <- localOutcome{done, refusal}:
		default: // a duplicate of a command whose outcome was already delivered
		}
	}
}

// applyMembership passes a newly active membership to the store.
func (r *Replica) applyMembership(membership *raftstore.MemberList) {
	if err := r.store.SetMemberList(membership); err != nil {
		r.log.Error("could not save the membership; this node may not find its peers after a restart", "error", err)
	}
	r.store.Leases().MembersChanged()
}

// membershipRelay holds back the latest membership reported while the store is still opening.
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

// catchUp waits for the log to be replayed at startup. Until then an existing cluster must not look
// uninitialized; see CheckInitialized.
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
	r.log.Warn("the log is not replayed yet; this node answers when it is")
}
