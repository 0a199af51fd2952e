package auditquery

import (
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
)

// departureSlack is more than a removed node's lease lasts, plus the difference between the nodes' clocks.
const departureSlack = 2 * time.Minute

// formerLogs describes the logs of removed and replaced nodes that may have recorded the use of a key in a period.
type formerLogs struct {
	wire.AuditCoverage
	until time.Time // none of those nodes used a key after this time; zero if there are none
}

// formerLogsOf must be called after the count, so that it includes a node that was removed in the meantime.
func (s *Service) formerLogsOf(c *node.Call, q *inventoryQuery, from time.Time) (formerLogs, error) {
	f, err := s.newFanout(c, &query{
		terms:       terms{Mode: counting, Filter: search.Filter{From: from}},
		nodes:       q.nodes,
		skipRemoved: q.skipRemoved,
	})
	if err != nil {
		return formerLogs{}, err
	}
	f.checkRebuild()

	list, err := s.node.Machine.Membership()
	if err != nil {
		return formerLogs{}, err
	}
	return f.formerLogs(lastRemoval(c.View.State, list.Version, clock.Now())), nil
}

func (f *fanout) formerLogs(lastRemoval time.Time) (logs formerLogs) {
	leftAt := func(t time.Time) {
		logs.Incomplete = true
		if until := t.Add(departureSlack); until.After(logs.until) {
			logs.until = until
		}
	}

	for _, c := range f.caveats {
		if c.former {
			logs.Caveats = append(logs.Caveats, c.text)
			leftAt(c.until)
		}
	}

	periodReachesRemoval := f.filter.From.Before(lastRemoval.Add(departureSlack))
	for _, p := range f.parts {
		if p.Why == wire.AuditNodeRemoved && periodReachesRemoval {
			logs.Nodes = append(logs.Nodes, wire.AuditNode{Node: p.id, Why: p.Why})
			leftAt(lastRemoval)
		}
	}
	return logs
}

// lastRemoval returns a time by which every removed node in a version of the member list had been removed.
func lastRemoval(st *state.State, listVersion uint64, now time.Time) time.Time {
	if listVersion != st.Membership.Version {
		return now
	}
	if st.Membership.Departed != 0 {
		return timeOf(st.Membership.Departed)
	}

	// Removals have been dated since the feature level that introduced audit trees.
	if trees := st.Trees.All(); len(trees) > 0 {
		return timeOf(trees[0].Began)
	}
	return now
}
