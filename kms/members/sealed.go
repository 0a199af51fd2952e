package members

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/raftstore"
)

// membershipRequest asks a peer which membership record is current. Index is the position of the
// newest membership record in the sender's raft log.
type membershipRequest struct {
	Index uint64 `json:"index"`
}

// membershipResponse carries a raft index and the hash of the membership record that is current at
// that index. The index is never lower than the one in the request.
type membershipResponse struct {
	SHA256 []byte `json:"sha256"`
	Index  uint64 `json:"index"`
}

// confirmRetryDelay is how long a sealed node waits before retrying a failed confirmMembership.
const confirmRetryDelay = time.Second

// confirmMembership lets a sealed node learn which of the membership records in its raft log is
// current. It asks the leader. If there is no leader, or this node is the leader, it asks the other
// members in turn.
func (s *Service) confirmMembership(ctx context.Context) {
	last := s.machine.UnconfirmedIndex.Load()
	if last == 0 || s.proposer.Unsealed() || time.Since(s.loop.lastConfirmFailure) < confirmRetryDelay {
		return
	}
	membership := s.store.MemberList()
	if membership == nil {
		return
	}
	member := s.pickPeer(membership, s.store.Identity().NodeID)
	if member == "" {
		return
	}
	if err := s.queryMembership(ctx, member, last); err != nil {
		s.loop.lastConfirmFailure = time.Now()
		s.log.Debug("could not confirm the current list of cluster nodes with another node yet", "asked", member,
			"error", err)
	}
}

func (s *Service) queryMembership(ctx context.Context, member string, last uint64) error {
	body, err := json.Marshal(membershipRequest{last})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
	defer cancel()
	b, err := s.store.CallPeer(ctx, member, opMembership, body)
	if err != nil {
		return err
	}
	var resp membershipResponse
	if err := json.Unmarshal(b, &resp); err != nil {
		return err
	}
	if len(resp.SHA256) != sha256.Size || resp.Index < last {
		return errors.New("the other node responded with an outdated list of cluster nodes")
	}
	return s.machine.ConfirmMembership([sha256.Size]byte(resp.SHA256), resp.Index)
}

// handleMembership tells a sealed peer which membership record is current (opMembership). It first
// waits for this node to apply the raft index in the request.
func (s *Service) handleMembership(ctx context.Context, _ string, body []byte) ([]byte, error) {
	var in membershipRequest
	if json.Unmarshal(body, &in) != nil {
		return nil, &raftstore.PeerError{Code: errs.BadRequest.Code(), Text: errs.BadRequest.Error()}
	}
	ctx, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
	defer cancel()
	if err := s.replica.AwaitIndex(ctx, in.Index); err != nil {
		return nil, replica.PeerError(err)
	}
	sum, index, err := s.machine.MembershipHash()
	if err != nil {
		return nil, replica.PeerError(err)
	}
	return json.Marshal(membershipResponse{sum[:], index})
}
