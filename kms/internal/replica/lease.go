package replica

import (
	"context"
	"errors"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/raftstore"
)

// mayServe returns nil if a request may be served from this view of the state. The node must hold a
// valid lease from the leader, and the view must have reached the log index that the lease
// requires.
func (r *Replica) mayServe(v *View) error {
	if v == nil {
		return errs.Sealed
	}
	return r.store.Leases().Valid(v.Index)
}

// lagTimeout is how long a request waits for the local state to reach a required index.
const lagTimeout = 250 * time.Millisecond

// LeasedView returns the newest view of the state, if the node's serving lease allows serving from it.
// If the view is too old, it waits briefly for a newer one. It takes no view from its caller, because
// the lease vouches only for one that is loaded now; see raftstore/lease. Errors: errs.Sealed,
// errs.NoLease, errs.NoLeader.
func (r *Replica) LeasedView() (*View, error) {
	v := r.View()
	err := r.mayServe(v)
	if errors.Is(err, raftstore.ErrNoLease) && r.store.Leading() {
		r.awaitOwnLease()
		v = r.View()
		err = r.mayServe(v)
	}
	if errors.Is(err, raftstore.ErrBehind) && r.catchUpWithLease() {
		v = r.View()
		err = r.mayServe(v)
	}
	if err != nil {
		return nil, r.WhyNotServing()
	}
	return v, nil
}

// awaitOwnLease waits for one renewal of the serving lease. A new leader is briefly without a
// lease: it drops the lease granted by its predecessor, and needs a round trip to get a new lease.
func (r *Replica) awaitOwnLease() {
	ctx, cancel := context.WithTimeout(context.Background(), lagTimeout)
	defer cancel()
	_, _ = r.store.Leases().Fence(ctx) // the error is ignored because the caller checks the lease again
}

// catchUpWithLease waits briefly for the local state to reach the log index that the serving lease
// requires. It reports whether that index was reached.
func (r *Replica) catchUpWithLease() bool {
	ctx, cancel := context.WithTimeout(context.Background(), lagTimeout)
	defer cancel()
	return r.AwaitIndex(ctx, r.store.Leases().MinIndex()) == nil
}

// CheckCaughtUp returns errs.NoLease until the node has applied what it missed while it had no lease.
// A lease demands only revocations, so the node signs before that, but a write would time out.
// It also fails once the cluster has made a write that this node's log can't store.
func (r *Replica) CheckCaughtUp() error {
	fault := r.store.LogFault()
	if fault != nil && r.store.Leases().LeaderIndex() > r.StateIndex() {
		return cannotFollow(fault)
	}

	ctx, cancel := context.WithTimeout(context.Background(), lagTimeout)
	defer cancel()
	if index := r.store.Leases().ResumeIndex(); r.AwaitIndex(ctx, index) != nil {
		return errs.Errorf(errs.NoLease,
			"this node is catching up with the leader, and has applied %d of %d log entries; try again shortly",
			r.StateIndex(), index)
	}
	return nil
}

// cannotFollow returns the error for a node whose raft log has a fault. Its code makes clients try another node.
func cannotFollow(fault error) error {
	return errs.Errorf(errs.NoLease, "this node can't keep up with the cluster because %s", fault)
}

// Excluded reports whether this node knows that it was removed, or is refused by the other members.
func (r *Replica) Excluded() bool { return r.removed() || r.refusedByPeers() }

// WhyNotServing returns the error for a node that cannot serve: errs.Sealed, errs.NoLeader or
// errs.NoLease. It assumes that the node is not serving, and never returns nil.
func (r *Replica) WhyNotServing() error {
	if r.View() == nil || r.Sealing.Load() {
		return errs.Sealed
	}
	if fault := r.store.LogFault(); fault != nil {
		return cannotFollow(fault)
	}
	if leader, _ := r.store.Leader(); leader == "" {
		return r.noLeader()
	}
	if why := r.store.Leases().ClockWrong(); why != "" {
		return errs.WithSubcode(wire.SubcodeWrongClock,
			errs.Errorf(errs.NoLease, "this node can't handle requests because %s", why))
	}
	// Unauthenticated clients see this text, so it omits the underlying error. They can get the address from sys/leader anyway.
	if u := (*raftstore.Unreachable)(nil); errors.As(r.store.Leases().RenewalError(), &u) {
		return errs.Errorf(errs.NoLease, "this node can't handle requests because it cannot reach the leader, %s; "+
			"use another node, and check the network, the firewall, and the leader's cluster_addr", u.Summary())
	}
	return errs.NoLease
}

// longElection is how long the cluster may be without a leader before quorum is presumed lost. Raft
// attempts many elections in that time.
const longElection = 15 * time.Second

// unheardAfter is how long a node goes without a leader before it blames its own cluster port. It exceeds the time for which
// other voters' reports of a dead leader are remembered.
const unheardAfter = 5 * time.Second

// noLeader returns errs.NoLeader, with advice for the operator if the cause looks permanent.
func (r *Replica) noLeader() error {
	if r.removed() {
		return errRemoved
	}
	if r.refusedByPeers() {
		return errRefused
	}
	if leader := r.store.Leases().LeaderOfOthers(); leader != "" && r.store.Leaderless() >= unheardAfter {
		return errs.Errorf(errs.NoLeader, "node %s is the leader, but its heartbeats do not reach this node at %s; "+
			"use another node, and check the network, the firewall, and this node's cluster_addr",
			leader, r.cfg.Store.Address)
	}
	voters := 0
	servers, err := r.store.Servers()
	for _, server := range servers {
		if server.Voter {
			voters++
		}
	}
	since := r.store.Leaderless()
	if err != nil || voters < 2 || since < longElection {
		return errs.NoLeader
	}
	return errs.Errorf(errs.NoLeader, "this node has had no leader for %v, so the cluster has probably lost its "+
		"quorum: %d of its %d voters must be running and able to reach each other; start the stopped nodes, and "+
		"check the network; only if they are permanently lost, see 'signet operator recover --help'",
		since.Round(time.Second), voters/2+1, voters)
}

// HasPeers reports whether the cluster has ever had a member other than this node.
func (r *Replica) HasPeers() bool {
	membership := r.store.MemberList()
	if membership != nil && len(membership.Members) > 1 {
		return true
	}
	servers, err := r.store.Servers()
	return err == nil && (len(servers) > 1 || len(servers) == 1 && servers[0].NodeID != r.store.Identity().NodeID) ||
		membership != nil && len(servers) == 0
}

// RemoteLeader returns the leader's node id, or "" if this node is the leader or there is none.
func (r *Replica) RemoteLeader() string {
	if r.store.Leading() {
		return ""
	}
	leader, _ := r.store.Leader()
	if leader == r.store.Identity().NodeID {
		return ""
	}
	return leader
}
