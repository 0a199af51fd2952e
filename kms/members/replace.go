package members

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/random"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore"
)

const (
	minSilence = 2 * pollInterval // floor under autopilot's last_contact_threshold, so that one missed poll is never enough
	lastCall   = 2 * time.Second  // how long a predecessor has to answer, just before it is removed
)

// removePredecessor removes the member whose id a holder of the standing token t claims, provided that
// it is silent. It runs on the leader.
func (s *Service) removePredecessor(ctx context.Context, o node.Origin, t *clusterstate.JoinToken, old *raftstore.Member) error {
	c, err := s.node.Begin(o)
	if err == nil {
		err = s.checkSilent(ctx, old, max(minSilence, time.Duration(c.View.AutopilotNow().LastContact)))
	}
	if err != nil {
		s.node.Reject(o, nil, err)
		return err
	}
	c.Caller = joinCaller(t)
	change := &memberChange{NodeID: old.NodeID, silent: old.Incarnation, joinToken: t.ID}
	if err := s.removeSilent(ctx, c, change, "it does not answer, and a node with its id and other data asks to join"); err != nil {
		return err
	}
	s.log.Warn("removed an unreachable node so that its replacement can join",
		"node", old.NodeID, "join_token", t.ID, "remote", o.Remote)
	return nil
}

// checkSilent returns errs.BadRequest unless a member has answered none of this leader's polls for the
// given time, and does not answer now.
func (s *Service) checkSilent(ctx context.Context, m *raftstore.Member, silence time.Duration) error {
	polled := s.autopilot.published.Load()
	if polled == nil { // the leader polls only after it has committed the removals of a quorum recovery
		return errs.Errorf(errs.NoLeader,
			"the new leader hasn't checked the other nodes' health yet; try again shortly")
	}
	_, inRaft, _, err := s.otherVoters(m.NodeID)
	if err != nil {
		return err
	}

	// The leader polls only the members in Raft's configuration. Any other was left by an interrupted join or removal.
	silent := !inRaft || silentFor(*polled, m, silence)

	ctx, cancel := context.WithTimeout(ctx, lastCall)
	defer cancel()
	if silent && s.replica.StatusOf(ctx, m.NodeID, false) == nil {
		return nil
	}
	return errs.Errorf(errs.BadRequest, "node %s is already in the cluster with a different data directory, and can "+
		"be replaced only after it has been unreachable for %v; stop the old node, and wait", m.NodeID, silence)
}

// silentFor reports whether the polls show that m hasn't responded for the given time. A member that hasn't been
// polled yet isn't silent.
func silentFor(polled []memberHealth, m *raftstore.Member, silence time.Duration) bool {
	return slices.ContainsFunc(polled, func(h memberHealth) bool {
		sameNode := h.NodeID == m.NodeID && h.Incarnation == m.Incarnation
		return sameNode && h.Status == nil && h.LastContact >= silence
	})
}

// removeSilent removes a member on the leader's own judgement, with the audit records of RemoveMember.
func (s *Service) removeSilent(ctx context.Context, c *node.Call, m *memberChange, reason string) error {
	a, err := s.node.Admit(c, node.Operation{Name: "sys/storage/raft/remove-peer", Need: policy.Update | policy.Sudo})
	if err != nil {
		return err
	}
	a.Note("node_id", m.NodeID)
	a.Note("reason", reason)
	m.Kind, m.Proposal = memberRemove, random.ProposalID()
	if err := translate.Error(a.Intent(hex.EncodeToString(m.Proposal))); err != nil {
		return err
	}
	_, err = s.changeAsLeader(ctx, m)
	err = translate.Error(err)
	_ = s.node.Record(a, err) // ignore an audit error: the removal cannot be undone, and the write is retried later
	return err
}
