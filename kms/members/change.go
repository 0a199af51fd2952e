package members

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// Kinds of memberChange. The values are part of the peer protocol.
const (
	memberRemove   = "remove"
	memberPromote  = "promote"
	memberDemote   = "demote"
	memberTransfer = "lead" // transfers leadership and leaves the membership unchanged
)

// activeMember looks a node up in the latest membership. It returns nil if the node is unknown or
// was removed. The result stays valid while the caller holds changeMu.
func (s *Service) activeMember(nodeID string) *raftstore.Member {
	membership, err := s.machine.Membership()
	if err != nil {
		return nil
	}
	if m := membership.Member(nodeID); m != nil && !m.Removed {
		return m
	}
	return nil
}

// unknownMember returns the errs.NotFound for a request that names no member.
func (s *Service) unknownMember(nodeID string) error {
	if nodeID == "" {
		return fmt.Errorf("%w: server_id is missing: set it to a node ID from 'signet operator raft list'",
			errs.NotFound)
	}
	var ids []string
	if membership, err := s.machine.Membership(); err == nil {
		for _, m := range membership.Members {
			if !m.Removed && len(ids) < errs.MaxNamed {
				ids = append(ids, m.NodeID)
			}
		}
	}
	return fmt.Errorf("%w: no node %s in the cluster: specify a node ID, such as %s",
		errs.NotFound, stateerr.Quote(nodeID), strings.Join(ids, ", "))
}

// otherVoters returns the voters in raft's configuration except nodeID, and reports whether nodeID
// is a member and whether it votes.
func (s *Service) otherVoters(nodeID string) (others []string, member, votes bool, err error) {
	servers, err := s.store.Servers()
	for _, server := range servers {
		if server.NodeID == nodeID {
			member, votes = true, server.Voter
		} else if server.Voter {
			others = append(others, server.NodeID)
		}
	}
	return others, member, votes, translate.Error(err)
}

// maxVoters limits the number of voters. More would slow commits without making them safer.
const maxVoters = 7

// checkVoterLimit returns errs.BadRequest if there are already maxVoters voters besides nodeID.
func checkVoterLimit(membership *raftstore.MemberList, nodeID string) error {
	voters := 0
	for _, m := range membership.Members {
		if m.Suffrage == raftstore.Voter && !m.Removed && m.NodeID != nodeID {
			voters++
		}
	}
	if voters < maxVoters {
		return nil
	}
	return fmt.Errorf("%w: the cluster has %d voters, which is the maximum: make the node a replica, or demote a voter first", errs.BadRequest, voters)
}

// changeAsLeader carries out a membership change. An interrupted change is safe to repeat.
//
// The client that requested the change must still be authorized when the change begins. Once raft's
// configuration has changed, the change completes even if that client's token is revoked.
//
// Errors: errs.NoLeader if this node is not the leader and changed nothing; errs.NotFound;
// errs.BadRequest; and the errors common to all writes.
func (s *Service) changeAsLeader(ctx context.Context, m *memberChange) (replayed bool, err error) {
	for range maxChangeAttempts {
		if !s.proposer.Leading() {
			return false, errs.NoLeader
		}
		var done machine.Applied
		if done, err = s.changeOnce(ctx, m); !errors.Is(err, errMembersChanged) || ctx.Err() != nil {
			s.store.Leases().MembersChanged()
			return done.Replayed, err
		}
	}
	return false, err
}

// checkCaller verifies that the requester's token is still valid and still has the policies that
// allowed the change. It returns errs.Sealed or an error of State.CheckCaller.
func (s *Service) checkCaller(m *memberChange) error {
	if m.begun {
		return nil
	}
	v := s.replica.View()
	if v == nil {
		return errs.Sealed
	}
	if m.joinToken != "" && v.JoinToken(m.joinToken) == nil {
		return stateerr.ErrJoinToken
	}
	// Check the token's expiry against the local clock too. The replicated state's timestamp
	// advances only with writes, so it falls behind on an idle cluster.
	if len(m.Caller) != 0 && !access.CallerAlive(v, m.Caller, v.Clock().Now) {
		return stateerr.ErrCallerGone
	}
	return v.CheckCaller(m.Caller, m.Rights)
}

// maxChangeAttempts limits the attempts at a change that conflicts with concurrent changes.
const maxChangeAttempts = 5

var errMembersChanged = errs.Errorf(errs.Busy, "%s", stateerr.ErrMembershipChanged.Error())

func (s *Service) changeOnce(ctx context.Context, m *memberChange) (machine.Applied, error) {
	s.changeMu.Lock() // the voters must not change between the checks and the update
	defer s.changeMu.Unlock()
	if err := s.checkCaller(m); err != nil {
		return machine.Applied{}, err
	}
	kind, nodeID := m.Kind, m.NodeID
	membership, err := s.machine.Membership()
	if err != nil {
		return machine.Applied{}, err
	}
	others, member, votes, err := s.otherVoters(nodeID)
	if err != nil {
		return machine.Applied{}, err
	}
	known := membership.Member(nodeID)
	if known == nil {
		return machine.Applied{}, s.unknownMember(nodeID)
	}
	if m.silent != "" && (known.Removed || known.Incarnation != m.silent) {
		return machine.Applied{}, errs.Errorf(errs.Busy, "node %s has just been removed or replaced", nodeID)
	}
	// An operator may remove an awaited node once more, to keep its successor out.
	if known.Removed && !member && !(known.Awaited && kind == memberRemove) {
		return machine.Applied{}, fmt.Errorf("%w: no node %s in the cluster: it was already removed",
			errs.NotFound, stateerr.Quote(nodeID))
	}
	if votes && len(others) < m.minVoters {
		return machine.Applied{}, fmt.Errorf("%w: removing node %s would leave %d voters, but min_quorum is %d",
			errs.BadRequest, nodeID, len(others), m.minVoters)
	}
	if votes && kind != memberPromote {
		noMajority := s.checkMajority(ctx, others, nodeID) // this can take a while, so the requester's token is checked again afterwards
		if err := cmp.Or(s.checkCaller(m), noMajority); err != nil {
			return machine.Applied{}, err
		}
		if nodeID == s.store.Identity().NodeID {
			// The node to remove or demote is this one, the leader. Step down and let the next
			// leader make the change.
			if err := s.transferTo(ctx, ""); err != nil {
				return machine.Applied{}, err
			}
			return machine.Applied{}, errs.NoLeader
		}
	}
	next := *known
	switch kind {
	case memberRemove:
		next.Removed, next.Awaited = true, m.silent != "" && s.awaited(nodeID)
		err = s.store.Remove(ctx, nodeID)
	case memberDemote:
		next.Suffrage = raftstore.Replica
		if votes {
			err = s.store.Demote(ctx, nodeID)
		}
	case memberPromote:
		next.Suffrage = raftstore.Voter // autopilot promotes the node in raft once it has caught up
		err = checkVoterLimit(membership, nodeID)
	}
	if err != nil {
		return machine.Applied{}, translate.Error(err)
	}
	m.begun = true
	cmd, err := s.membershipCommand(membership.With(next), clusterstate.SetMembership{})
	if err != nil {
		return machine.Applied{}, err
	}
	done, err := s.proposer.ProposeFor(ctx, &state.Numbered{Proposal: m.Proposal, Once: m.Once, Command: cmd})
	if errors.Is(err, errs.Busy) {
		err = errMembersChanged
	}
	return done, err
}

// checkMajority checks that it is safe to remove or demote a voter. It returns errs.BadRequest
// unless a majority of the remaining voters respond. A cluster that lacks that majority could
// commit nothing, so the change could not even be undone.
func (s *Service) checkMajority(ctx context.Context, left []string, without string) error {
	if len(left) == 0 {
		return fmt.Errorf("%w: can't remove or demote node %s because it is the only voter: add another voter first",
			errs.BadRequest, without)
	}
	var silent []string
	for i, st := range s.replica.Statuses(ctx, left) {
		if st == nil {
			silent = append(silent, left[i])
		}
	}
	if 2*(len(left)-len(silent)) > len(left) {
		return nil
	}
	return fmt.Errorf("%w: removing or demoting %s would lose the quorum, because only %d of the %d remaining voters "+
		"respond: first restart or remove %s",
		errs.BadRequest, without, len(left)-len(silent), len(left), strings.Join(silent, ", "))
}
