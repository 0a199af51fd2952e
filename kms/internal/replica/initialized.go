package replica

import (
	"cmp"
	"errors"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/raftstore"
)

// CheckInitialized returns nil if the cluster is initialized, errs.NotInitialized if it is not, and
// errs.NoLeader while this node cannot tell.
func (r *Replica) CheckInitialized() error {
	switch {
	case r.machine.SealRecord() != nil:
		return nil
	case !r.Replayed.Load():
	case len(r.cfg.Peers) > 0:
		return r.joining()
	default:
		return errNotInitialized
	}
	if r.removed() {
		return errRemoved
	}
	if r.refusedByPeers() {
		return errRefused
	}
	// The command of release 0.5.0 retries on the words "has just started".
	return errs.Errorf(errs.NoLeader, "the node has just started and has not replayed its log yet; try again "+
		"shortly; if this continues, check that a quorum of voters is running and can reach this node's cluster_addr")
}

var errNotInitialized = errs.Errorf(errs.NotInitialized, "%s, or let this node join an existing cluster with 'signet operator raft join'", errs.NotInitialized)

var errRemoved = errs.WithSubcode(wire.SubcodeRemoved,
	errs.Errorf(errs.NoLeader, "this node was removed from the cluster, so the other nodes reject it; "+rejoinAdvice))

// errRefused is returned by a node whose peers reject it. While it was down, either it was removed
// or the cluster was recovered without it. The node cannot tell which.
var errRefused = errs.WithSubcode(wire.SubcodeRemoved,
	errs.Errorf(errs.NoLeader, "the other nodes reject this node's certificate because it was removed, or the "+
		"cluster was recovered without it; to confirm, run 'signet operator raft list' on another node; "+rejoinAdvice))

const rejoinAdvice = "to rejoin, start this node with an empty data directory and a new join token, or with a " +
	"standing token that 'signet operator raft join-tokens' still lists for it"

// refusedByPeers reports whether this node has no leader because its peers reject it, rather than
// for lack of a quorum.
func (r *Replica) refusedByPeers() bool {
	leader, _ := r.store.Leader()
	return leader == "" && r.store.RefusedByPeers()
}

// removed reports whether this node knows that it was removed from the cluster. A node that was
// disconnected at the time may not know.
//
// Absence from the raft configuration does not prove removal, because a joining node is absent too.
// If this node is absent but knows a leader, it assumes that it is joining.
func (r *Replica) removed() bool {
	id := r.store.Identity().NodeID
	if m := r.store.MemberList().Member(id); m != nil && m.Removed {
		return true
	}
	if leader, _ := r.store.Leader(); leader != "" {
		return false
	}
	servers, err := r.store.Servers()
	return err == nil && len(servers) > 0 && !slices.ContainsFunc(servers, func(m raftstore.Server) bool { return m.NodeID == id })
}

// SetJoinError stores the reason why a join failed. The node's status shows it until a join
// succeeds.
func (r *Replica) SetJoinError(why error) { r.joinError.Store(&why) }

func (r *Replica) joining() error {
	if why := r.joinError.Load(); why != nil {
		return errs.WithSubcode(cmp.Or(errs.Subcode(*why), wire.SubcodeJoining), errs.Errorf(errs.NotInitialized,
			"this node can't join the cluster yet: %s; it retries automatically", (*why).Error()))
	}
	return errs.WithSubcode(wire.SubcodeJoining,
		errs.Errorf(errs.NotInitialized, "this node is waiting to join a cluster; try again shortly"))
}

// Initialized reports whether the cluster is initialized. It also reports true while the node has
// yet to replay its raft log, so that nobody is prompted to initialize an existing cluster.
func (r *Replica) Initialized() bool { return !errors.Is(r.CheckInitialized(), errs.NotInitialized) }
