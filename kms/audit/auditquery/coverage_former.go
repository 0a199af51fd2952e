package auditquery

// This file finds the absences of nodes that have left the cluster. The rule in coverage.go applies to them too.

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

// departureSlack is more than a removed node's lease lasts, plus the difference between the nodes' clocks.
const departureSlack = 2 * time.Minute

const formerRemedy = ", search from a later time, or skip removed nodes with skip_removed (--skip-removed)"

// departure is the absence of a former node's whole log. It has no start, because the state doesn't say when a node
// joined.
type departure struct {
	removed string    // the node's ID, if it is still listed as a removed member
	left    time.Time // the node had left the cluster by this time
	until   time.Time // it handled no request after this time
	caveat  string
}

// formerLogs describes the logs of former nodes that a page lacks.
type formerLogs struct {
	wire.AuditCoverage
	keysUntil time.Time // none of those nodes knew a key that was created later; zero if there are none
}

// lastRemoval returns a time by which every former node in a version of the member list had been removed. It comes
// from the state, so it outlasts the records of the removal.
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

// checkMember accounts for m if it was removed, or else for a removed node that had its ID.
func (f *fanout) checkMember(m raftstore.Member, lastRemoval time.Time) {
	d := departure{left: lastRemoval, until: lastRemoval.Add(departureSlack)}
	switch {
	case m.Removed:
		d.removed = m.NodeID
		d.caveat = fmt.Sprintf("a removed node may have handled requests until %s; a later period doesn't need its log",
			roundedUp(d.until.UnixNano()))
	case m.Rejoined != 0:
		d.left = earlier(d.left, timeOf(m.Rejoined))
		d.until = earlier(d.until, timeOf(m.Rejoined))
		d.caveat = fmt.Sprintf("before %s, the ID %s belonged to a node that has been removed; "+
			"read that node's audit files"+formerRemedy, roundedUp(d.until.UnixNano()), m.NodeID)
	default:
		return
	}
	f.departures = append(f.departures, d)
}

// checkRebuild accounts for the members from before a disaster recovery, which are no longer listed.
func (f *fanout) checkRebuild(st *state.State) {
	r := st.DisasterRecovery
	if r == nil {
		return
	}

	f.departures = append(f.departures, departure{
		left:  timeOf(r.Time),
		until: timeOf(r.Time),
		caveat: fmt.Sprintf("the cluster was rebuilt by disaster recovery at %s, so its former nodes can't be "+
			"searched; read their audit files"+formerRemedy, roundedUp(r.Time)),
	})
}

// formerLogsOnPage describes the departures that concern a page, even if the query skips them. more is set if another
// page follows.
func (f *fanout) formerLogsOnPage(more bool) (logs formerLogs) {
	for _, d := range f.departuresInPeriod() {
		if !f.reaches(d.until, more) {
			continue
		}

		lack := wire.AuditCoverage{Incomplete: true, Caveats: []string{d.caveat}}
		if d.removed != "" {
			lack.Nodes = []wire.AuditNode{{Node: d.removed, Why: wire.AuditNodeRemoved}}
		}
		logs.Extend(lack)
		logs.keysUntil = later(logs.keysUntil, d.left.Add(departureSlack))
	}
	return logs
}

// warnOfRemovedNodes names the removed nodes that a page doesn't report as missing, if the query can match the
// requests that such a node rejects for as long as it runs.
func (f *fanout) warnOfRemovedNodes(page wire.AuditCoverage) {
	isFirstPage := f.query.after == ""
	matchesDenials := f.filter.Outcome != audit.OutcomeOK
	if !isFirstPage || !matchesDenials || f.query.skipRemoved {
		return
	}

	var ids []string
	for _, d := range f.departures {
		reported := slices.ContainsFunc(page.Nodes, func(n wire.AuditNode) bool { return n.Node == d.removed })
		if d.removed != "" && !reported {
			ids = append(ids, d.removed)
		}
	}
	if len(ids) > 0 {
		f.call.Warnf("the logs of removed nodes (%s) weren't searched; if such a node kept running, "+
			"only its own audit files have the requests that it rejected", strings.Join(ids, ", "))
	}
}
