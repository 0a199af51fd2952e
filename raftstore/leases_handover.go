package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/signet-kms/signet/raftstore/lease"
)

// complaintTTL is how long the leader counts a complaint that was not repeated.
const complaintTTL = lease.RoundTimeout + lease.Renewal

type heardComplaint struct {
	complaint
	at time.Time
}

// hear records a member's complaint, or withdraws it if c is nil.
func (g *leaseLeader) hear(from string, c *complaint) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if c == nil || c.Term != g.term {
		delete(g.complaints, from)
		return
	}
	g.complaints[from] = heardComplaint{*c, time.Now()}
}

// BetterLeaders returns the voters that could grant leases to a majority to which this leader cannot, the most up-to-date
// first, and the reason. It returns nil on a follower, if no such majority exists, or if no voter would do better.
func (l *Leases) BetterLeaders() (ids []string, reason error) {
	g := l.currentLeader()
	if g == nil {
		return nil, nil
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.complaints) == 0 {
		return nil, nil
	}
	_, voters, _ := g.members() // on an error there are no voters to choose from
	if ids = betterLeaders(voters, g.complaints, time.Now()); len(ids) == 0 {
		return nil, nil
	}
	return ids, fmt.Errorf("most voters can't renew their leases with this node; node %s reports: %s",
		ids[0], g.complaints[ids[0]].Error)
}

// betterLeaders returns each complaining voter that forms a majority with the complaining voters that it is near in both
// directions. It needs its own connections to them for votes and echoes, and theirs to it for lease requests.
func betterLeaders(voters []string, complaints map[string]heardComplaint, now time.Time) (ids []string) {
	complaining := slices.DeleteFunc(slices.Clone(voters), func(id string) bool { return now.Sub(complaints[id].at) > complaintTTL })
	for _, candidate := range complaining {
		served := 1
		for _, other := range complaining {
			if slices.Contains(complaints[candidate].Near, other) && slices.Contains(complaints[other].Near, candidate) {
				served++
			}
		}
		if 2*served > len(voters) {
			ids = append(ids, candidate)
		}
	}
	slices.SortStableFunc(ids, func(a, b string) int { return cmp.Compare(complaints[b].LastIndex, complaints[a].LastIndex) })
	return ids
}

// HandOver is TransferLeadership for a leader whose links may be slow. Raft abandons a transfer unless the successor has the
// whole log within one election timeout, which under load never happens on such a link. HandOver then makes the successor
// start an election anyway. If its log is too short to win, the election still deposes this leader.
func (s *Store) HandOver(ctx context.Context, nodeID string) error {
	s.leases.handedOver.Store(new(time.Now()))
	term, _ := s.LeadingTerm()
	err := s.TransferLeadership(ctx, nodeID)
	if now, leads := s.LeadingTerm(); err == nil || !leads || now != term || ctx.Err() != nil {
		return err
	}
	if forced := s.startElectionAt(nodeID); forced != nil {
		return errors.Join(err, forced)
	}
	return nil
}

// handoverMemory is how long HandedOver stays true. A follower cannot tell when its links have been repaired.
const handoverMemory = time.Hour

// HandedOver reports whether HandOver was called recently. Such a node should lead again only as a last resort.
func (s *Store) HandedOver() bool {
	at := s.leases.handedOver.Load()
	return at != nil && time.Since(*at) < handoverMemory
}
