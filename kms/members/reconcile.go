package members

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/clusterca"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// setRoster makes the command that puts another roster in force.
func (s *Service) setRoster(next *raftstore.MemberList, change state.SetMembership) (*machine.WithMembership, error) {
	change.Version = next.Version
	return s.beside(next, &change)
}

// beside puts the next roster beside the command that puts it in force.
func (s *Service) beside(next *raftstore.MemberList, cmd state.Command) (*machine.WithMembership, error) {
	body, err := next.Marshal()
	if err != nil {
		return nil, err
	}
	bar := s.proposer.Barrier()
	if bar == nil {
		return nil, errs.Sealed
	}
	mac, err := bar.MAC(machine.MACMembership, body)
	if err != nil {
		return nil, err
	}
	return &machine.WithMembership{Command: cmd, Record: machine.ClearRecord{Body: body, MAC: mac}}, nil
}

// tendMembers does what a leader owes the cluster: a CA, its own place in the
// roster, and the votes of nodes that are ready for them. It is called often and
// does one thing at a time, and not for long: who calls it has to see whether the lead
// was lost, and to take it up when it comes back.
func (s *Service) tendMembers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, tendTime)
	defer cancel()
	v := s.replica.View()
	if v == nil {
		return
	}
	if err := s.raiseLevel(ctx, v); err != nil && ctx.Err() == nil && !errors.Is(err, errs.NoLeader) {
		s.log.Warn("could not raise the feature level of the cluster, trying again", "error", err)
	}
	if s.cfg.Store.Listen == "" {
		return
	}
	if err := errs.First(s.ensureRecovered(ctx), s.ensureCA(ctx)); err != nil {
		if ctx.Err() == nil && !errors.Is(err, errs.NoLeader) {
			s.log.Warn("could not set the cluster port up, trying again", "error", err)
		}
		return
	}
	s.autopilot.tendVotes(ctx, v)
}

// tendTime is longer than any change of a member waits until it is in force everywhere.
const tendTime = 5 * time.Second

// ensureCA makes the cluster's CA, gives this node its certificate, and keeps its
// addresses in the roster right.
func (s *Service) ensureCA(ctx context.Context) error {
	roster, err := s.machine.Membership()
	if err != nil {
		return err
	}
	v := s.replica.View() // after the roster: one that has a CA is of a state that has its key
	if v == nil {
		return errs.Sealed
	}
	own := roster.Member(s.store.Identity().NodeID)
	want := s.replica.SelfMember(raftstore.Voter)
	if len(v.Membership.CAKey) == 0 {
		cert, key, err := clusterca.New(v.Cluster.ID)
		if err != nil {
			return err
		}
		defer clear(key)
		next := roster.With(want)
		next.ClusterID, next.CA, next.Epoch = v.Cluster.ID, cert, max(1, roster.Epoch)
		return s.changeRoster(ctx, "cluster/ca", next, state.SetMembership{CAKey: key})
	}
	if !s.store.HasCertificate() {
		cert, err := clusterca.SignMember(roster.CA, v.Membership.CAKey, want.NodeID, want.TLSKey)
		if err != nil {
			return err
		}
		return s.store.SetCertificate(cert, roster.CA)
	}
	if own != nil && (own.Address != want.Address || own.APIAddress != want.APIAddress) {
		moved := *own
		moved.Address, moved.APIAddress = want.Address, want.APIAddress
		return s.changeRoster(ctx, "cluster/address", roster.With(moved), state.SetMembership{})
	}
	return nil
}

// changeRoster is a change of the roster that the node makes by itself, with its
// records.
func (s *Service) changeRoster(ctx context.Context, operation string, next *raftstore.MemberList, change state.SetMembership) error {
	return s.putRoster(ctx, operation, next, func() (*machine.WithMembership, error) { return s.setRoster(next, change) })
}

func (s *Service) putRoster(ctx context.Context, operation string, next *raftstore.MemberList, build func() (*machine.WithMembership, error)) error {
	c, err := s.node.BeginAsNode("cluster", "PUT", "sys/storage/raft/configuration")
	if err != nil {
		return err
	}
	_, err = s.node.Write(ctx, c, node.Operation{Name: operation, Need: policy.Update | policy.Sudo}, func(a *gate.Admission) (state.Command, error) {
		a.Note("roster_version", fmt.Sprint(next.Version))
		if next.Level != c.View.Membership.Level {
			a.Note("feature_level", fmt.Sprint(next.Level))
		}
		return build()
	})
	return err
}

// Requests between members that this package answers.
const (
	opAdmit     = "admit"     // a follower relays a request to join
	opAnnounce  = "announce"  // a member reports its addresses
	opAutopilot = "autopilot" // a follower asks for the leader's view of the members
	opMember    = "member"    // a follower relays a membership change or a leadership transfer
)
