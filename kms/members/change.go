package members

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/access"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// The changes of one member, as they are named in requests between members.
const (
	memberRemove  = "remove"
	memberPromote = "promote"
	memberDemote  = "demote"
	memberLead    = "lead" // the member is to lead; no change of the roster
)

// memberNow returns a member as the newest roster has it; nil if there is none, or if it was
// removed. It stays so while the caller holds changing.
func (s *Service) memberNow(nodeID string) *raftstore.Member {
	roster, err := s.machine.Membership()
	if err != nil {
		return nil
	}
	if m := roster.Member(nodeID); m != nil && !m.Removed {
		return m
	}
	return nil
}

// votersBut lists the voters other than one node, and says what that node is.
func (s *Service) votersBut(nodeID string) (others []string, member, votes bool, err error) {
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

// maxVoters bounds the voters: more make no decision safer, and each of them slower.
const maxVoters = 7

// roomToVote refuses another voter where there are enough. Error: errs.BadRequest.
func roomToVote(roster *raftstore.MemberList, nodeID string) error {
	voters := 0
	for _, m := range roster.Members {
		if m.Suffrage == raftstore.Voter && !m.Removed && m.NodeID != nodeID {
			voters++
		}
	}
	if voters < maxVoters {
		return nil
	}
	return fmt.Errorf("%w: the cluster has %d voters, and more make it slower and no safer: let the node be a replica, or demote a voter first", errs.BadRequest, voters)
}

// changeHere changes a member, on the leader. What it did of a change that was cut
// short it does again without harm. Errors: errs.NoLeader when this node does not lead
// and changed nothing, errs.NotFound, errs.BadRequest, what a write returns.
//
// The caller must still be one when the change begins. A change of raft's configuration
// that was made is not left half done because the caller went meanwhile.
func (s *Service) changeHere(ctx context.Context, m *memberChange) (replayed bool, err error) {
	for range rosterTries {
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

// stillAuthorised asks whether the token of who asks for a change is one here and now, with
// the policies that allowed the change.
// Errors: errs.Sealed, those of State.Authorises.
func (s *Service) stillAuthorised(m *memberChange) error {
	if m.begun {
		return nil
	}
	v := s.replica.View()
	if v == nil {
		return errs.Sealed
	}
	// The state's time is that of its last command, and no command is made when a token expires.
	if len(m.Caller) != 0 && !access.TokenAlive(v, v.Token(m.Caller), max(clock.Now().UnixNano(), v.Time)) {
		return stateerr.ErrCallerGone
	}
	return v.CheckCaller(m.Caller, m.Rights)
}

// rosterTries is how often a change is made anew when another one came first.
const rosterTries = 5

var errMembersChanged = errs.Errorf(errs.Busy, "%s", stateerr.ErrMembershipChanged.Error())

func (s *Service) changeOnce(ctx context.Context, m *memberChange) (machine.Applied, error) {
	s.changing.Lock() // what is found out here about the voters must be so when the vote is taken
	defer s.changing.Unlock()
	if err := s.stillAuthorised(m); err != nil {
		return machine.Applied{}, err
	}
	what, nodeID := m.What, m.NodeID
	roster, err := s.machine.Membership()
	if err != nil {
		return machine.Applied{}, err
	}
	others, member, votes, err := s.votersBut(nodeID)
	if err != nil {
		return machine.Applied{}, err
	}
	known := roster.Member(nodeID)
	if known != nil && known.Removed && !member || known == nil {
		return machine.Applied{}, fmt.Errorf("%w: no node %s in the cluster", errs.NotFound, stateerr.Quote(nodeID))
	}
	if votes && len(others) < m.minVoters {
		return machine.Applied{}, fmt.Errorf("%w: without node %s there would be %d voters, and min_quorum is %d", errs.BadRequest, nodeID, len(others), m.minVoters)
	}
	if votes && what != memberPromote {
		noMajority := s.majorityOf(ctx, others, nodeID) // waits for voters that do not answer
		if err := errs.First(s.stillAuthorised(m), noMajority); err != nil {
			return machine.Applied{}, err
		}
		if nodeID == s.store.Identity().NodeID { // whoever leads next does the rest
			if err := s.leadTo(ctx, ""); err != nil {
				return machine.Applied{}, err
			}
			return machine.Applied{}, errs.NoLeader
		}
	}
	next := *known
	switch what {
	case memberRemove:
		next.Removed = true
		err = s.store.Remove(ctx, nodeID)
	case memberDemote:
		next.Suffrage = raftstore.Replica
		if votes {
			err = s.store.Demote(ctx, nodeID)
		}
	case memberPromote:
		next.Suffrage = raftstore.Voter // see tendVotes
		err = roomToVote(roster, nodeID)
	}
	if err != nil {
		return machine.Applied{}, translate.Error(err)
	}
	m.begun = true
	cmd, err := s.setRoster(roster.With(next), state.SetMembership{})
	if err != nil {
		return machine.Applied{}, err
	}
	done, err := s.proposer.ProposeFor(ctx, &state.Numbered{Proposal: m.Proposal, Once: m.Once, Command: cmd})
	if errors.Is(err, errs.Busy) {
		err = errMembersChanged
	}
	return done, err
}

// majorityOf refuses to take a vote when those that are left would not be able to
// decide anything, not even to give it back. Error: errs.BadRequest.
func (s *Service) majorityOf(ctx context.Context, left []string, without string) error {
	if len(left) == 0 {
		return fmt.Errorf("%w: node %s is the only voter: without it nobody could decide anything; let another node join first", errs.BadRequest, without)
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
	return fmt.Errorf("%w: without the vote of %s only %d of %d voters answer, which is no majority: start %s again, or remove the dead ones first",
		errs.BadRequest, without, len(left)-len(silent), len(left), strings.Join(silent, ", "))
}
