package members

import (
	"context"
	"encoding/json"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// leaderMissed is how long a node without a leader waits before it asks the others for a
// sign of life.
const leaderMissed = 2 * time.Second

// follow does what a follower owes: it says where it is to be reached, when that is
// not what the roster has. Without a leader it asks the others for a sign of life: a
// replica calls nobody for a vote, and would not hear that the others refuse it. See
// refusedByPeers.
func (s *Service) follow(ctx context.Context) {
	roster := s.store.MemberList()
	if roster == nil || s.store.Leading() {
		return
	}
	own, want := roster.Member(s.store.Identity().NodeID), s.replica.SelfMember("")
	if own == nil {
		return
	}
	moved := own.Address != want.Address || own.APIAddress != want.APIAddress
	if known, _ := s.store.Leader(); !moved && (known != "" || s.store.Leaderless() < leaderMissed) {
		return
	}
	if time.Since(s.promotion.announced) < time.Second {
		return
	}
	s.promotion.announced = time.Now()
	leader := s.whomToTell(roster, own.NodeID)
	if leader == "" {
		return
	}
	if !moved {
		asking, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
		defer cancel()
		_ = s.replica.StatusOf(asking, leader, false)
		return
	}
	body, err := json.Marshal(announcement{want.Address, want.APIAddress})
	if err == nil {
		ctx, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
		defer cancel()
		_, err = s.store.CallPeer(ctx, leader, opAnnounce, body)
	}
	if err != nil {
		s.log.Debug("could not tell the leader this node's addresses yet", "error", err)
	}
}

// whomToTell is the leader, or each other member in turn while this node knows none:
// the leader may be looking for it under the old address, so that nothing of it ever
// arrives here.
func (s *Service) whomToTell(roster *raftstore.MemberList, own string) string {
	if leader := s.replica.RemoteLeader(); leader != "" {
		return leader
	}
	var others []string
	for _, m := range roster.Members {
		if m.NodeID != own && !m.Removed && m.Address != "" {
			others = append(others, m.NodeID)
		}
	}
	if len(others) == 0 {
		return ""
	}
	s.promotion.told++
	return others[s.promotion.told%len(others)]
}

type announcement struct {
	Address    string `json:"cluster_addr"`
	APIAddress string `json:"api_addr"`
}

func (s *Service) answerAnnounce(ctx context.Context, from string, body []byte) ([]byte, error) {
	var in announcement
	if json.Unmarshal(body, &in) != nil || raftstore.CheckAddress(in.Address) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: "no address of a cluster port"}
	}
	if err := CheckAPIAddress(in.APIAddress); err != nil {
		return nil, replica.PeerError(err)
	}
	roster, err := s.machine.Membership()
	if err != nil {
		return nil, err
	}
	m := roster.Member(from)
	if m == nil || m.Removed {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: "not a member"}
	}
	moved := *m
	moved.Address, moved.APIAddress = in.Address, in.APIAddress
	return nil, s.changeRoster(ctx, "cluster/address", roster.With(moved), state.SetMembership{})
}
