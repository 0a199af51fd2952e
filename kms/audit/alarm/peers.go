package alarm

import (
	"cmp"
	"context"
	"errors"
	"math"
	"sync"
	"time"

	"github.com/signet-kms/signet/raftstore"
)

const (
	peerTimeout = 2 * time.Second
	peerNotice  = time.Minute // a member that is silent for this long is named in the server log
)

// peer holds the last report of another member.
type peer struct {
	counts []count
	active []key
	cursor cursor
	heard  time.Time
	err    error // of the last round
	named  bool  // the current silence was logged
}

// askPeers fetches the reports of all other members.
func (s *Service) askPeers(ctx context.Context) {
	list := s.node.Store.MemberList()
	if list == nil || s.node.Replica.View() == nil || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	peers := map[string]*peer{}
	var asking sync.WaitGroup
	for _, m := range list.Members {
		if !m.Removed && m.NodeID != s.node.Store.Identity().NodeID {
			p := cmp.Or(s.peers[m.NodeID], &peer{heard: s.now()})
			peers[m.NodeID] = p
			asking.Go(func() { p.err = s.update(ctx, m.NodeID, p) })
		}
	}
	asking.Wait()
	s.peers = peers
	s.noteSilent(peers)
}

// noteSilent counts and logs the members that sent no report.
func (s *Service) noteSilent(peers map[string]*peer) {
	silent := 0
	for id, p := range peers {
		if p.err == nil {
			continue
		}
		silent++
		var refusal *raftstore.PeerError
		if errors.As(p.err, &refusal) && refusal.Code == "unsupported" {
			s.olderSeen = s.now()
		}
		if !p.named && s.now().Sub(p.heard) >= peerNotice {
			p.named = true
			s.node.Log.Warn("could not get another node's request counts; alarms don't include its requests", "node", id, "error", p.err)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silent = silent
}

// upgrading reports whether a member of a release without alarms serves requests. Learning does not
// begin then, because its clients would look new after its upgrade. Its answer has no MAC, and
// therefore has no effect once something is learned.
func (s *Service) upgrading(now time.Time) bool { return now.Sub(s.olderSeen) < window }

func (s *Service) update(ctx context.Context, id string, p *peer) error {
	for {
		r, err := s.fetchReport(ctx, id, p.cursor)
		if err != nil {
			return err
		}
		*p = peer{counts: r.Counts, active: r.Active, cursor: r.Next, heard: s.now()}
		s.mergePeaks(r.Peaks)
		s.networks.merge(r.Networks)
		if len(r.Networks) < networksPerReport {
			return nil
		}
	}
}

// peerTotals returns the events and the raised alarms of the other members. The counts of a silent
// member fade over one window, while its clients are counted again on the nodes that they move to.
func (s *Service) peerTotals(now time.Time) (counts map[key]int64, active map[key]bool) {
	counts, active = map[key]int64{}, map[key]bool{}
	for _, p := range s.peers {
		share := 1 - float64(now.Sub(p.heard).Truncate(window/buckets))/float64(window)
		if share <= 0 {
			continue
		}
		for _, c := range p.counts {
			counts[c.key] += int64(math.Ceil(share * float64(c.Events)))
		}
		for _, k := range p.active {
			active[k] = true
		}
	}
	return counts, active
}
