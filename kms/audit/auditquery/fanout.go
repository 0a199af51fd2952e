package auditquery

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// fanout is one request's question to all nodes.
type fanout struct {
	service *Service
	call    *node.Call
	query   *query
	cursor  *cursor
	parts   []*part       // sorted by node id
	filter  search.Filter // the query's, with the key version that has its kid
	caveats []caveat      // those that the state gives
	lacks   []string      // caveats that apply to every page, whatever its times
	doubts  []string      // of all rounds of the request

	departures   []departure // of the former nodes that the query selects, whatever its period
	needed       time.Time   // see dependsOn
	stoppedAtGap bool        // see mergeUpToGap
}

// part is one node's share of a page.
type part struct {
	id string
	*position
	answer *answer // nil if the node was not asked or did not answer
	used   int     // number of the answer's hits that are on the page
	forged []forgery

	lost         []wire.AuditGap // see readLosses
	checkpointed uint64          // the last seq in the checkpoint of the node's current tree
}

// newFanout selects the members to ask and finds their positions.
func (s *Service) newFanout(c *node.Call, q *query) (*fanout, error) {
	cur, err := cursorOf(q)
	if err != nil {
		return nil, err
	}
	list, err := s.node.Machine.Membership()
	if err != nil {
		return nil, err
	}
	f := &fanout{service: s, call: c, query: q, cursor: cur, filter: q.Filter}
	f.checkRebuild(c.View.State)
	removal := lastRemoval(c.View.State, list.Version, clock.Now())

	var ids []string
	for _, m := range list.Members {
		ids = append(ids, m.NodeID)
		named := slices.Contains(q.nodes, m.NodeID)
		wanted := named || q.nodes == nil
		if !wanted || slices.Contains(q.notNodes, m.NodeID) {
			continue
		}

		if m.Removed && named { // the caller wants this very log, so it is missing in any period
			f.parts = append(f.parts, &part{id: m.NodeID, position: f.positionOf(m)})
			continue
		}
		f.checkMember(m, removal)
		if m.Removed {
			continue
		}

		p := &part{id: m.NodeID, position: f.positionOf(m)}
		p.readLosses(c.View.Trees.OfNode(p.id))
		f.parts = append(f.parts, p)
		f.checkFindings(p)
	}
	for _, id := range slices.Concat(q.nodes, q.notNodes) {
		if !slices.Contains(ids, id) {
			return nil, badRequest("the cluster has no node %s; it has %s", stateerr.Quote(id), strings.Join(ids, ", "))
		}
	}
	if len(f.parts) == 0 && !q.skipRemoved { // excluding all other nodes is like naming the removed ones
		for _, d := range f.departures {
			if m := list.Member(d.removed); m != nil {
				f.parts = append(f.parts, &part{id: m.NodeID, position: f.positionOf(*m)})
			}
		}
	}
	if len(f.parts) == 0 && len(q.notNodes) > 0 {
		return nil, badRequest("every node is excluded")
	}
	slices.SortFunc(f.parts, func(a, b *part) int { return strings.Compare(a.id, b.id) })
	return f, nil
}

func (f *fanout) positionOf(m raftstore.Member) *position {
	if m.Removed {
		return &position{Why: wire.AuditNodeRemoved} // not in the cursor, which must fit into a URL
	}
	p := f.cursor.Nodes[m.NodeID]
	if p == nil {
		p = &position{Incarnation: m.Incarnation, ByTime: f.query.Mode == following}
		f.cursor.Nodes[m.NodeID] = p
	}
	if p.Incarnation != m.Incarnation {
		p.Why = wire.AuditNodeReplaced
	}
	return p
}

// wanted reports whether the node is to be asked.
func (p *position) wanted(m mode) bool {
	if m == following {
		return p.Why != wire.AuditNodeRemoved && p.Why != wire.AuditNodeReplaced
	}
	return p.Why == "" && !p.Done
}

// round asks the nodes concurrently. It reports whether one stopped or resumed answering.
func (f *fanout) round(ctx context.Context) bool {
	var (
		group   sync.WaitGroup
		changed atomic.Bool
		own     *part
	)
	ask := func(p *part) {
		before := p.Why
		if p.answer, p.Why = f.service.ask(ctx, f.questionFor(p)); p.Why != before {
			changed.Store(true)
		}
	}
	for _, p := range f.parts {
		switch p.answer, p.used = nil, 0; {
		case !p.wanted(f.query.Mode):
		case p.id == f.service.self:
			own = p
		default:
			group.Go(func() { ask(p) })
		}
	}
	if own != nil {
		ask(own) // on the request's goroutine, where a panic does not end the process
	}
	group.Wait()
	return changed.Load()
}

func (f *fanout) questionFor(p *part) *question {
	c := f.call
	q := &question{
		Terms: f.query.terms, After: p.After, Before: p.Before, Limit: f.query.limit, From: f.service.self, To: p.id,
		RequestID: c.RequestID, Remote: c.Remote, Accessor: c.Caller.Accessor, DisplayName: c.Caller.DisplayName, Application: c.Caller.Application,
	}
	if p.id == f.service.self || c.View.Membership.Level >= feature.AuditRolesAndTraces {
		q.Trace = c.Trace
		q.Role = c.Caller.Role
	}
	q.Terms.Filter = f.filter
	if len(q.Terms.By) > 0 && c.View.Membership.Level < feature.AuditRolesAndTraces {
		q.Terms.By = columnsOfOlderNodes(q.Terms.By)
	}
	if p.ByTime && q.Terms.Filter.From.Before(f.cursor.Began) {
		q.Terms.Filter.From = f.cursor.Began
	}
	return q
}

// advance moves the cursor behind the page and describes every node's part in it.
func (f *fanout) advance() (out wire.AuditCoverage) {
	more := f.stoppedAtGap
	holes := make([][]wire.AuditGap, len(f.parts))
	for i, p := range f.parts {
		holes[i] = slices.DeleteFunc(p.advance(f.query.terms), f.endsBeforePeriod)
		more = more || p.Why == "" && !p.Done
	}

	for i, p := range f.parts {
		gaps := append(f.absencesOnPage(p, more), holes[i]...)
		out.Nodes = append(out.Nodes, wire.AuditNode{
			Node: p.id, Answered: p.Why == "", Why: p.Why, FirstSeq: p.FirstSeq, LastSeq: p.LastSeq, Oldest: p.Oldest, UpTo: p.UpTo, Gaps: gaps,
		})
		f.cursor.Lost = f.cursor.Lost || len(gaps) > 0
		out.Incomplete = out.Incomplete || f.cursor.Lost || p.Why != ""
	}

	out.Caveats = f.caveatsOfPage(more)
	if !f.query.skipRemoved {
		out.Extend(f.formerLogsOnPage(more).AuditCoverage)
		slices.SortStableFunc(out.Nodes, func(a, b wire.AuditNode) int { return strings.Compare(a.Node, b.Node) })
	}
	if len(out.Caveats) > 0 {
		f.cursor.Lost, out.Incomplete = true, true
	}
	if more {
		out.Next = f.cursor.String()
		out.Progress = f.progress(wire.AuditStepRecords)
	}
	return out
}

// progress adds up how much of each log is behind the cursor.
func (f *fanout) progress(step string) wire.AuditProgress {
	out := wire.AuditProgress{Step: step}
	for _, p := range f.parts {
		pruned := max(p.FirstSeq, 1) - 1
		if p.Why != "" || p.LastSeq <= pruned {
			continue
		}

		total := p.LastSeq - pruned
		var left uint64
		if next := max(p.After, pruned) + 1; !p.Done && p.Before > next {
			left = min(p.Before-next, total)
		}
		out.Total += total
		out.Done += total - left
	}
	return out
}

// columnsOfOlderNodes replaces the columns that release 0.6.0 rejects with the closest ones that it has.
func columnsOfOlderNodes(by []string) []string {
	by = slices.Clone(by)
	for i, name := range by {
		switch name {
		case "caller":
			by[i] = "who"
		case "role":
			by[i] = "fields." + wire.AuditCallerRole
		}
	}
	return by
}
