package raftstore

import (
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// logLeaders logs one line for each term in which this node learns of a leader.
func logLeaders(log hclog.Logger, r *raft.Raft) {
	var loggedTerm atomic.Uint64
	report := func(leader raft.ServerID) {
		if leader == "" {
			return
		}
		term := r.CurrentTerm()
		previous := loggedTerm.Swap(term)
		if term != previous {
			log.Info("new leader", "leader", string(leader), "term", term)
		}
	}

	r.RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if change, ok := o.Data.(raft.LeaderObservation); ok {
			report(change.LeaderID)
		}
		return false
	}))

	_, leader := r.LeaderWithID() // a heartbeat may have arrived before the observer was registered
	report(leader)
}

// logMemberChanges logs one line for each node that differs between two member lists. If before is nil, this node
// has just joined, so only its own entry is news.
func logMemberChanges(log hclog.Logger, self string, before, after *MemberList) {
	for _, m := range after.Members {
		if before == nil && m.NodeID != self {
			continue
		}

		old := before.Member(m.NodeID)
		wasMember := old != nil && !old.Removed
		switch {
		case m.Removed:
			if wasMember {
				log.Info("node removed from the cluster", "node", m.NodeID)
			}
		case !wasMember || old.Incarnation != m.Incarnation:
			log.Info("node added to the cluster", "node", m.NodeID, "role", m.Suffrage, "address", m.Address)
		case old.Suffrage != m.Suffrage:
			log.Info("node role changed", "node", m.NodeID, "role", m.Suffrage)
		case old.Address != m.Address || old.APIAddress != m.APIAddress:
			log.Info("node address changed", "node", m.NodeID, "address", m.Address, "api_address", m.APIAddress)
		}
	}
}
