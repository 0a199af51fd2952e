package replica

import (
	"errors"
	"slices"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/raftstore"
)

// CheckInitialized says whether the cluster was made: errs.NotInitialized when it was not,
// errs.NoLeader while that cannot be known yet.
func (r *Replica) CheckInitialized() error {
	switch {
	case r.machine.SealRecord() != nil:
		return nil
	case !r.Replayed.Load():
	case r.cfg.Joins:
		return r.joining()
	default:
		return errs.NotInitialized
	}
	if r.removed() {
		return errRemoved
	}
	if r.refusedByPeers() {
		return errRefused
	}
	return errs.Errorf(errs.NoLeader, "the node has just started and does not know its log yet; try again shortly")
}

var errRemoved = errs.Errorf(errs.NoLeader, "this node was removed from the cluster, for good: the others refuse it; give it an empty data directory, and it can join as a new one")

// errRefused is for a node that was dead when that happened: nobody can tell it which.
var errRefused = errs.Errorf(errs.NoLeader, "the other members refuse this node's certificate: it was removed, or the cluster was recovered without it; look at 'signet operator raft list' there, and give this node an empty data directory, with which it can join as a new one")

// refusedByPeers says that it is not the lack of a majority that keeps this node from
// having a leader.
func (r *Replica) refusedByPeers() bool {
	leader, _ := r.store.Leader()
	return leader == "" && r.store.RefusedByPeers()
}

// removed says whether this node was a member and is none any more, as far as it heard:
// a removed node is hung up on, and may have missed it. One that joins has a leader.
func (r *Replica) removed() bool {
	id := r.store.Identity().NodeID
	if m := r.store.Roster().Member(id); m != nil && m.Removed {
		return true
	}
	if leader, _ := r.store.Leader(); leader != "" {
		return false
	}
	servers, err := r.store.Servers()
	return err == nil && len(servers) > 0 && !slices.ContainsFunc(servers, func(m raftstore.Server) bool { return m.NodeID == id })
}

// NotAdmitted notes why a node that waits to join a cluster was not admitted. Its
// status says it, until it is.
func (r *Replica) NotAdmitted(why error) {
	text := why.Error()
	r.notAdmitted.Store(&text)
}

func (r *Replica) joining() error {
	if why := r.notAdmitted.Load(); why != nil {
		return errs.Errorf(errs.NotInitialized, "this node waits to join a cluster, and is not admitted: %s", *why)
	}
	return errs.Errorf(errs.NotInitialized, "this node waits to join a cluster")
}

// Initialized says whether the cluster was made. A node that cannot know it yet
// says yes: it has data, and nobody must be led to make a second cluster on it.
func (r *Replica) Initialized() bool { return !errors.Is(r.CheckInitialized(), errs.NotInitialized) }
