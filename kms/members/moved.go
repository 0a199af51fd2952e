package members

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/config"
)

// searchInterval is the pause between two searches for nodes that have moved.
const searchInterval = time.Second

// RunAddressSearch looks for members at new addresses until ctx ends. It asks the nodes that retry_join lists, and only
// while this node has no leader or has moved itself. A node that has moved may hear from a leader that it can't dial.
func (s *Service) RunAddressSearch(ctx context.Context) {
	for len(s.cfg.Peers) > 0 && ctx.Err() == nil {
		lacksLeader := s.store.MemberList() != nil && s.store.Leaderless() >= probeAfter
		expectsLeader := !s.replica.Excluded()
		moved := s.outdatedAddress() != ""
		if moved || (lacksLeader && expectsLeader) {
			var asking sync.WaitGroup
			for _, peer := range s.cfg.Peers {
				asking.Go(func() { s.locate(ctx, peer) })
			}
			asking.Wait()
		}

		clock.Sleep(ctx, searchInterval)
	}
}

// locate asks a peer's API for its node ID and cluster address. The store verifies both before it uses them.
func (s *Service) locate(ctx context.Context, peer config.Peer) {
	asking, cancel := context.WithTimeout(ctx, askPeerTimeout)
	defer cancel()
	health, err := peer.Health(asking)
	if err != nil {
		s.log.Debug("could not ask a node for its cluster address", "api_address", peer.Address, "error", err)
		return
	}

	s.store.SuggestAddress(ctx, health.NodeID, health.ClusterAddress)
}

// outdatedAddress returns this node's address in the member list if its cluster_addr has changed since, or else "".
func (s *Service) outdatedAddress() string {
	own := s.store.MemberList().Member(s.store.Identity().NodeID)
	if own == nil || own.Removed || own.Address == s.cfg.Store.Address {
		return ""
	}
	return own.Address
}

// AddressWarning explains that this node's changed address may be why it has no leader, or returns "". The text is
// public, as the addresses in sys/leader are.
func (s *Service) AddressWarning() string {
	listed := s.outdatedAddress()
	leader, _ := s.store.Leader()
	if listed == "" || leader != "" || s.replica.Excluded() {
		return ""
	}

	return fmt.Sprintf("node %s has moved from %s to %s, and has no leader to record the new address",
		s.store.Identity().NodeID, listed, s.cfg.Store.Address)
}
