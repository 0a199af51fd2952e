package auditquery

// This file has the rule that decides whether the logs cover a query. Every query applies it in fanout.advance.

import (
	"cmp"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/keyusage"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/auditstate"
)

// checkpointDelay is more than the time from a record to the next checkpoint, plus the difference between clocks.
const checkpointDelay = time.Minute

// period is the time whose records an answer depends on. A zero time leaves that end open.
type period struct{ from, to time.Time }

func (p period) overlaps(gap wire.AuditGap) bool {
	return p.from.Before(gap.Latest) && (p.to.IsZero() || gap.Earliest.Before(p.to))
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }
func later(a, b time.Time) time.Time   { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// asked returns the period that the query names, without the time before its token existed.
func (f *fanout) asked() period {
	asked := period{
		from: later(f.query.period.from, f.filter.From),
		to:   cmp.Or(f.query.period.to, f.query.History.To, f.filter.To),
	}
	if f.query.Mode == following && asked.from.Before(f.cursor.Began) {
		asked.from = f.cursor.Began
	}
	return asked
}

// dependsOn says that the answer may be wrong if any record since t is missing, even if it was pruned and the query
// has no start. That is true of a history that shows a change at t, because a later change may have replaced it.
func (f *fanout) dependsOn(t time.Time) {
	if f.needed.IsZero() || t.Before(f.needed) {
		f.needed = t
	}
}

// periodOn returns the period that one node's log must cover. A query without a start asks for the records that
// retention has kept, unless it ends before them or depends on earlier ones.
func (f *fanout) periodOn(p *part) period {
	wanted := f.asked()
	firstSeq, oldest := p.beginning()
	endsBeforeLog := !wanted.to.IsZero() && !wanted.to.After(oldest)
	if !wanted.from.IsZero() || firstSeq <= 1 || endsBeforeLog || f.asksForPrunedSeqs(firstSeq) {
		return wanted
	}

	wanted.from = oldest
	if !f.needed.IsZero() && f.needed.Before(oldest) {
		wanted.from = f.needed
	}
	return wanted
}

// asksForSeqs reports whether the query names seqs, which are those of the log that its node has now.
func (f *fanout) asksForSeqs() bool { return f.filter.FromSeq != 0 || f.filter.ToSeq != 0 }

// asksForPrunedSeqs reports whether the query's seqs begin with 1, or have no start and end before firstSeq. With a
// later start, the node reports the pruned records as a hole.
func (f *fanout) asksForPrunedSeqs(firstSeq uint64) bool {
	from, to := f.filter.FromSeq, f.filter.ToSeq
	return from == 1 || (from == 0 && to != 0 && to < firstSeq)
}

// absences returns the records of the query's period that a node has pruned or lost. Unlike the holes within a log,
// a search doesn't come across them.
func (f *fanout) absences(p *part) []wire.AuditGap {
	var gaps []wire.AuditGap
	if firstSeq, oldest := p.beginning(); firstSeq > 1 && f.query.Mode != following {
		gaps = append(gaps, wire.AuditGap{From: 1, To: firstSeq - 1, Cause: audit.HolePruned, Latest: oldest})
	}

	if !f.asksForSeqs() {
		gaps = append(gaps, p.lost...)
	}
	if a := p.answer; a != nil && a.LastSeq < p.checkpointed { // the node hasn't reported this loss yet
		gaps = append(gaps, wire.AuditGap{
			From: a.LastSeq + 1, To: p.checkpointed, Cause: keyusage.CauseLost, Latest: a.Time,
		})
	}

	wanted := f.periodOn(p)
	return slices.DeleteFunc(gaps, func(gap wire.AuditGap) bool { return !wanted.overlaps(gap) })
}

// departuresInPeriod returns the former nodes whose logs the query needs. Their retention is unknown, so they must
// cover the longest period that any current node must.
func (f *fanout) departuresInPeriod() (needed []departure) {
	if f.asksForSeqs() {
		return nil
	}

	for _, d := range f.departures {
		overlaps := func(p *part) bool { return f.periodOn(p).overlaps(wire.AuditGap{Latest: d.until}) }
		if slices.ContainsFunc(f.parts, overlaps) {
			needed = append(needed, d)
		}
	}
	return needed
}

// endsBeforePeriod reports whether a hole is certainly older than the token whose descendants are searched. The node
// that reported it knows only the filter's times.
func (f *fanout) endsBeforePeriod(hole wire.AuditGap) bool {
	endIsKnown := (hole.Exact || hole.Cause == audit.HolePruned) && !hole.Latest.IsZero()
	return endIsKnown && hole.Latest.Before(f.query.period.from)
}

// absencesOnPage leaves out the absences that only concern later pages. more is set if another page follows.
func (f *fanout) absencesOnPage(p *part, more bool) []wire.AuditGap {
	return slices.DeleteFunc(f.absences(p), func(gap wire.AuditGap) bool { return !f.reaches(gap.Latest, more) })
}

// reaches reports whether a record from before t could belong on this page or an earlier one.
func (f *fanout) reaches(t time.Time, more bool) bool {
	if f.query.Mode != newestFirst || !more {
		return true
	}

	isEarlier := func(h search.Hit) bool { return h.Time.Before(t) }
	return slices.ContainsFunc(f.parts, func(p *part) bool {
		return p.answer != nil && slices.ContainsFunc(p.answer.Hits, isEarlier)
	})
}

// mergeUpToGap merges a page of a history, and ends it before it reaches back to an absence. A caller who wants only
// the latest changes then stops with a complete answer.
func (f *fanout) mergeUpToGap() []wire.AuditRecord {
	records := merge(f.parts, newestFirst, f.query.limit)
	if len(records) == 0 {
		return nil
	}

	whole := *f
	whole.dependsOn(records[len(records)-1].Time)
	var boundary time.Time
	for _, p := range f.parts {
		for _, gap := range whole.absences(p) {
			boundary = later(boundary, gap.Latest)
		}
	}
	if !f.query.skipRemoved {
		for _, d := range whole.departuresInPeriod() {
			boundary = later(boundary, d.until)
		}
	}
	if boundary.IsZero() || records[0].Time.Before(boundary) {
		return records
	}

	f.stoppedAtGap = true
	covered := slices.IndexFunc(records, func(r wire.AuditRecord) bool { return r.Time.Before(boundary) })
	if covered < 0 {
		return records
	}
	for _, p := range f.parts {
		p.used = 0
	}
	return merge(f.parts, newestFirst, covered)
}

// beginning returns the seq and the time of the node's oldest record when the search began, or zeros.
func (p *part) beginning() (uint64, time.Time) {
	if p.FirstSeq == 0 && p.answer != nil {
		return p.answer.Progress.Covers.FirstSeq, p.answer.Progress.Covers.Oldest
	}
	return p.FirstSeq, p.Oldest
}

// readLosses finds what a node has lost with its audit directory or the end of its log. Acknowledging such a finding
// doesn't bring the records back. The trees of former nodes with the same ID are left to checkMember.
func (p *part) readLosses(trees []*auditstate.Tree) {
	for _, t := range trees {
		if t.Incarnation != p.Incarnation {
			continue
		}
		if !t.Ended && t.Head.Size > 0 {
			p.checkpointed = t.Last()
		}

		for _, found := range t.Findings {
			seqs := found.Problem.Seqs
			gap := wire.AuditGap{From: seqs.From, To: seqs.To, Cause: keyusage.CauseLost, Latest: timeOf(found.Time)}
			switch found.Problem.Kind {
			case wire.AuditReplaced:
				p.lost = append(p.lost, gap)
			case wire.AuditCut:
				gap.Earliest = timeBefore(t, seqs.From)
				p.lost = append(p.lost, gap)
			}
		}
	}
}

// timeBefore returns a time before the record with the given seq was written, or zero if the tree doesn't tell.
func timeBefore(t *auditstate.Tree, seq uint64) time.Time {
	for _, head := range slices.Backward(t.Earlier) {
		wasCheckpoint := head.Number > 0 // other heads were derived from a later one, and have its time
		endsBefore := t.First+uint64(head.Size) <= seq
		if wasCheckpoint && endsBefore && t.Adopted < t.First+uint64(head.Size) {
			return timeOf(head.Time).Add(-checkpointDelay)
		}
	}
	return time.Time{}
}

// joinedWithLog reports whether a node's log is known to reach back to the time when the node joined the cluster.
// That can't be known of a log from before the cluster had trees.
func joinedWithLog(trees auditstate.Table, n wire.AuditNode) bool {
	own := trees.OfNode(n.Node)
	if len(own) == 0 || n.Oldest.Before(timeOf(trees.All()[0].Began)) {
		return false
	}

	latest := own[len(own)-1]
	return latest.Previous == "" && n.Oldest.Before(timeOf(latest.Began))
}
