package members

import (
	"context"
	"encoding/json"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/raftstore"
)

// probeAfter is how long a node goes without a leader before it probes its peers.
const probeAfter = 2 * time.Second

// reannounceAfter is how often a node without a leader repeats addresses that a peer has accepted. Peers of 0.5.0 commit
// every announcement.
const reannounceAfter = time.Minute

// announceOrProbe keeps this follower's membership up to date. It tells the leader when the
// follower's addresses have changed.
//
// When no leader is known, it may instead probe a peer to find out whether this node was removed
// from the cluster. Non-voters rely on that probe, because they send no vote requests that could be
// refused.
//
// A node without a leader also announces addresses that seem unchanged. Its member list never gets a wrong address that it
// announced earlier, because the leader cannot reach it there.
func (s *Service) announceOrProbe(ctx context.Context) {
	membership := s.store.MemberList()
	if membership == nil || s.store.Leading() {
		return
	}
	own, want := membership.Member(s.store.Identity().NodeID), s.replica.SelfMember("")
	if own == nil {
		return
	}
	moved := own.Address != want.Address || own.APIAddress != want.APIAddress
	if known, _ := s.store.Leader(); !moved && (known != "" || s.store.Leaderless() < probeAfter) {
		return
	}
	if time.Since(s.loop.lastAnnounce) < time.Second {
		return
	}
	s.loop.lastAnnounce = time.Now()
	peer := s.pickPeer(membership, own.NodeID)
	if peer == "" {
		return
	}
	if !moved && time.Since(s.loop.lastAccepted) < reannounceAfter {
		callCtx, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
		defer cancel()
		_ = s.replica.StatusOf(callCtx, peer, false)
		return
	}
	body, err := json.Marshal(announcement{want.Address, want.APIAddress})
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
		defer cancel()
		_, err = s.store.CallPeer(ctx, peer, opAnnounce, body)
	}
	if err != nil {
		s.log.Debug("could not send this node's addresses to the leader yet", "error", err)
		return
	}
	s.loop.lastAccepted = time.Now()
}

// pickPeer chooses a peer to contact: the leader if known, or else each other member in turn. The
// fallback matters for a node whose address has changed. The leader still dials the old address, so
// the node may never learn who leads.
func (s *Service) pickPeer(membership *raftstore.MemberList, own string) string {
	if peer := s.replica.RemoteLeader(); peer != "" {
		return peer
	}
	var others []string
	for _, m := range membership.Members {
		if m.NodeID != own && !m.Removed && m.Address != "" {
			others = append(others, m.NodeID)
		}
	}
	if len(others) == 0 {
		return ""
	}
	s.loop.peerCursor++
	return others[s.loop.peerCursor%len(others)]
}

type announcement struct {
	Address    string `json:"cluster_addr"`
	APIAddress string `json:"api_addr"`
}

func (s *Service) handleAnnounce(ctx context.Context, from string, body []byte) ([]byte, error) {
	var in announcement
	if json.Unmarshal(body, &in) != nil || raftstore.CheckAddress(in.Address) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: "invalid cluster address"}
	}
	if err := CheckAPIAddress(in.APIAddress); err != nil {
		return nil, replica.PeerError(err)
	}
	membership, err := s.machine.Membership()
	if err != nil {
		return nil, err
	}
	m := membership.Member(from)
	if m == nil || m.Removed {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: "the sending node isn't a member of the " +
			"cluster"}
	}
	if m.Address == in.Address && m.APIAddress == in.APIAddress {
		_, err := s.replica.LeasedView() // without a lease, this node's member list may be outdated too
		return nil, err
	}
	moved := *m
	moved.Address, moved.APIAddress = in.Address, in.APIAddress
	return nil, s.updateMembership(ctx, "cluster/address", membership.With(moved), clusterstate.SetMembership{})
}
