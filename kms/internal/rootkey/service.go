package rootkey

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/kms/internal/node"
)

// Peer requests of this package.
const (
	opSwitch = "rekey"        // asks the leader to commit a rekey
	opExpect = "rekey-expect" // gives an unsealed member the next root key
	opWanted = "rekey-wanted" // asks the sender of opSwitch whether it still waits for the response
	opReport = "rekey-report" // asks a member for its wire.RekeyNode
)

// Service replaces the root key. It is safe for concurrent use.
type Service struct {
	node       *node.Node
	oldBackups func(clusterID string, generation uint32) ([]string, error)

	purged   atomic.Uint64 // mark of the last purge that this process completed; see raftstore.Store.Purge
	attempts sync.Map      // set of the switchRequest.Attempt values that this node waits for
}

// New returns the service of a node that has not been unsealed yet. oldBackups lists the node's
// backup files that predate a generation of shares, oldest first.
func New(n *node.Node, oldBackups func(clusterID string, generation uint32) ([]string, error)) *Service {
	s := &Service{node: n, oldBackups: oldBackups}
	n.Replica.HandlePeer(opSwitch, s.handleSwitch)
	n.Replica.HandlePeer(opExpect, s.handleExpect)
	n.Replica.HandlePeer(opWanted, s.handleWanted)
	n.Replica.HandlePeer(opReport, s.handleReport)
	return s
}

// members returns the ids of all current members, including this node.
func (s *Service) members() (ids []string) {
	self := s.node.Store.Identity().NodeID
	if list := s.node.Store.MemberList(); list != nil {
		for _, m := range list.Members {
			if !m.Removed && m.NodeID != self {
				ids = append(ids, m.NodeID)
			}
		}
	}
	ids = append(ids, self)
	slices.Sort(ids)
	return ids
}

// peerTimeout is how long a member has to answer opExpect, opWanted or opReport.
const peerTimeout = 2 * time.Second

// resendTimeout is how long a member has to answer a second opExpect.
const resendTimeout = 4 * time.Second

// askAll sends a request to the given members at once. A response is nil if the request failed.
func (s *Service) askAll(ctx context.Context, timeout time.Duration, ids []string, op string, body []byte) [][]byte {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	responses := make([][]byte, len(ids))
	var wg sync.WaitGroup
	for i, id := range ids {
		wg.Go(func() {
			ask := s.node.Store.CallPeer
			if id == s.node.Store.Identity().NodeID {
				ask = s.node.Replica.AnswerPeer
			}
			var err error
			if responses[i], err = ask(ctx, id, op, body); err != nil {
				s.node.Log.Debug("a node didn't respond to a rekey request", "node", id, "request", op, "error", err)
			}
		})
	}
	wg.Wait()
	return responses
}
