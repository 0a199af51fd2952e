package members

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// unfit says why this node must not lead, whatever its clock says; nil if it may.
func (s *Service) unfit() error {
	if !s.proposer.Unsealed() {
		return errs.Sealed
	}
	if err := s.audit.Err(); err != nil {
		return translate.Error(err)
	}
	if s.store.Full() {
		return errs.StorageFull
	}
	return nil
}

// leadFor is leadTo for a caller, who must still be one.
func (s *Service) leadFor(ctx context.Context, m *memberChange) error {
	if err := s.stillAuthorised(m); err != nil {
		return err
	}
	return s.leadTo(ctx, m.NodeID)
}

// leadTo hands the lead to a voter that can use it; to the one that is furthest when
// nodeID is empty. Errors: errs.NoLeader when this node does not lead, errs.NotFound,
// errs.BadRequest, errs.Busy.
func (s *Service) leadTo(ctx context.Context, nodeID string) error {
	own := s.store.Identity().NodeID
	others, _, _, err := s.votersBut(own)
	switch {
	case err != nil:
		return err
	case !s.store.Leading():
		return errs.NoLeader
	case nodeID == own:
		return fmt.Errorf("%w: node %s leads already", errs.BadRequest, nodeID)
	case len(others) == 0:
		return fmt.Errorf("%w: there is no other voter to take over", errs.BadRequest)
	}
	to, err := s.successor(ctx, others, nodeID)
	if err != nil {
		return err
	}
	switch err := s.store.TransferLeadership(ctx, to); {
	case errors.Is(err, raftstore.ErrNotLeader):
		return errs.NoLeader
	case err != nil:
		return fmt.Errorf("%w: the lead was not handed over: %w", errs.Busy, err)
	}
	return nil
}

// successor picks who is to lead: a sealed node could not write, and one that does
// not answer would let everybody wait for an election.
func (s *Service) successor(ctx context.Context, voters []string, wanted string) (string, error) {
	best, furthest, why := "", uint64(0), ""
	for i, st := range s.replica.Statuses(ctx, voters) {
		id := voters[i]
		if wanted != "" && id != wanted {
			continue
		}
		switch {
		case st == nil:
			why = "node " + id + " does not answer"
		case st.Sealed:
			why = "node " + id + " is sealed: unseal it first"
		case !st.Healthy:
			why = "node " + id + " cannot write its audit log"
		case best == "" || st.LastIndex > furthest:
			best, furthest = id, st.LastIndex
		}
	}
	switch {
	case best != "":
		return best, nil
	case why != "" && wanted == "":
		return "", fmt.Errorf("%w: no other voter can take over; %s", errs.BadRequest, why)
	case why != "":
		return "", fmt.Errorf("%w: %s", errs.BadRequest, why)
	}
	if roster, err := s.machine.Membership(); err == nil {
		if m := roster.Member(wanted); m != nil && !m.Removed {
			return "", fmt.Errorf("%w: node %s has no vote: it gets one when it has caught up, unless it is a replica, which must be promoted first", errs.BadRequest, wanted)
		}
	}
	return "", fmt.Errorf("%w: no node %s in the cluster", errs.NotFound, stateerr.Quote(wanted))
}

// StepDown hands the lead over before this node stops, if it leads and can: those who
// write wait less than for an election.
func (s *Service) StepDown(ctx context.Context) {
	if !s.store.Leading() || !s.replica.HasPeers() {
		return
	}
	if err := s.leadTo(ctx, ""); err != nil && !errors.Is(err, errs.NoLeader) {
		s.log.Warn("could not hand the lead over; the others elect a leader by themselves", "error", err)
	}
}

// handing is why and how a leader gives the lead away.
type handing struct {
	why   error    // nil: it keeps it
	slow  bool     // to one that is not slow itself
	right []string // voters whose clocks are right, who are asked first; nil: unknown
	only  bool     // to one of right only
	blind bool     // to whoever did not have it from this node the last time
}

// whyHandOver says why this leader is to give the lead away, if it is.
//
// For its clock it gives it to a voter whose clock is right, and keeps it while it knows of
// none: a new leader that has heard of a wrong clock alone cannot tell that from its own,
// and the lead would go to and fro between the two. Where that lasts, and there are voters
// whom it does not hear, somebody else may hear more, so it gives it to one after the other.
func (s *Service) whyHandOver() handing {
	p := &s.promotion
	right, all := s.store.Leases().CorrectClocks()
	if err := s.unfit(); err != nil {
		return handing{why: err, right: right}
	}
	clockErr := s.replica.CheckClock()
	if clockErr == nil || len(right) > 0 {
		p.doubting = time.Time{}
	}
	switch {
	case clockErr != nil && len(right) > 0:
		return handing{why: clockErr, right: right, only: true}
	case clockErr == nil && s.store.Slow() && time.Since(p.slowed) >= slowAgain:
		return handing{why: errSlowLog, slow: true, right: right, only: right != nil}
	case clockErr == nil:
		return handing{}
	case p.doubting.IsZero():
		p.doubting = time.Now()
	}
	if time.Since(p.doubting) >= raftstore.LongestLease && time.Since(p.doubted) >= doubtAgain {
		p.doubted = time.Now()
		s.log.Warn("this node leads and writes nothing, and knows of no voter whose clock is right", "why", clockErr)
	}
	if all || time.Since(p.doubting) < blindAfter {
		return handing{}
	}
	return handing{why: clockErr, blind: true}
}

// handOver gives leadership to an unsealed voter whose audit log can be written, when
// a node has it that cannot lead: nobody can write while it leads. It does so too when
// every write waits for this node's disk, and for none of the voter's.
func (s *Service) handOver(ctx context.Context) {
	if !s.store.Leading() {
		s.promotion.doubting = time.Time{}
		return
	}
	if time.Since(s.promotion.handed) < time.Second {
		return
	}
	h := s.whyHandOver()
	if h.why == nil || !s.replica.HasPeers() {
		return
	}
	s.promotion.handed = time.Now()
	if h.slow {
		s.promotion.slowed = time.Now()
	}
	servers, err := s.store.Servers()
	if err != nil {
		return
	}
	self := s.store.Identity().NodeID
	for _, server := range h.order(servers, s.promotion.heir) {
		if !server.Voter || server.NodeID == self {
			continue
		}
		asking, cancel := context.WithTimeout(ctx, replica.StatusTimeout)
		st := s.replica.StatusOf(asking, server.NodeID, false)
		cancel()
		if st == nil || st.Sealed || !st.Healthy || h.slow && st.Slow {
			continue
		}
		giving, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := s.store.TransferLeadership(giving, server.NodeID)
		cancel()
		if err == nil {
			s.promotion.heir = server.NodeID
			s.log.Warn("this node cannot lead and gave the lead away", "why", h.why, "to", server.NodeID)
			return
		}
	}
	s.log.Warn("this node cannot lead, and no other voter takes over", "why", h.why)
}

// order gives whom to try, in order; last had the lead from this node the last time.
func (h handing) order(servers []raftstore.Server, last string) (out []raftstore.Server) {
	if h.blind { // those behind the last one come first; they are sorted
		i := slices.IndexFunc(servers, func(o raftstore.Server) bool { return o.NodeID > last })
		i = max(i, 0)
		return append(slices.Clone(servers[i:]), servers[:i]...)
	}
	var rest []raftstore.Server
	for _, o := range servers {
		if slices.Contains(h.right, o.NodeID) {
			out = append(out, o)
		} else if !h.only {
			rest = append(rest, o)
		}
	}
	return append(out, rest...)
}

// slowAgain is how long a node whose disk is slow keeps the lead before it tries again to
// give it away: where all disks are slow, leadership must not go round.
const slowAgain = time.Minute

// blindAfter is how long a leader that knows of nobody whose clock is right keeps the lead
// before others may try. doubtAgain is how often it says that it knows of none.
const (
	blindAfter = 10 * time.Second
	doubtAgain = time.Minute
)

var errSlowLog = errors.New("every write to its log has taken half a second or more for a while")
