package auditquery

import (
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/search"
	"github.com/signet-kms/signet/client/wire"
)

// merge takes up to limit hits from the fronts of the answers, in the order of time. Each node's
// hits stay in the order of their seqs.
func merge(parts []*part, m mode, limit int) (records []wire.AuditRecord) {
	precedes := time.Time.Before
	if m == newestFirst {
		precedes = time.Time.After
	}
	for len(records) < limit {
		var next *part
		for _, p := range parts {
			switch {
			case p.answer == nil:
			case p.used < len(p.answer.Hits):
				if next == nil || precedes(p.front().Time, next.front().Time) {
					next = p
				}
			case p.answer.Progress.Stopped != "":
				return records // this node's next hit may precede all others
			}
		}
		if next == nil {
			break
		}
		hit := next.front()
		records = append(records, wire.AuditRecord{Node: next.id, Seq: hit.Seq, Time: hit.Time, Line: hit.Line, Request: hit.Request})
		next.used++
	}
	return records
}

// front returns the first hit that is not on the page.
func (p *part) front() *search.Hit { return &p.answer.Hits[p.used] }

// advance moves the position up to the first unused hit, and returns the gaps that it passed.
func (p *part) advance(t terms) (gaps []wire.AuditGap) {
	a := p.answer
	if a == nil {
		return nil
	}
	if p.UpTo.IsZero() || t.Mode == following {
		p.LastSeq, p.UpTo = a.LastSeq, a.Time
		if t.Mode != following {
			p.Before = a.LastSeq + 1
		}
	}
	a.keepHits(p.used, t.Mode)
	if p.Done = a.Progress.Stopped == ""; a.Progress.Stopped == stoppedBusy {
		return nil
	}
	p.ByTime = p.ByTime && !p.Done
	covers := a.Progress.Covers
	for _, h := range a.Progress.Holes {
		gaps = append(gaps, wire.AuditGap{From: h.From, To: h.To, Cause: h.Cause, Earliest: h.Earliest, Latest: h.Latest, Exact: h.Exact})
	}
	if p.prunedMeanwhile(t, covers) {
		gaps = append(gaps, wire.AuditGap{
			From: p.FirstSeq, To: covers.FirstSeq - 1, Cause: audit.HolePruned, Latest: covers.Oldest,
		})
	}
	if p.FirstSeq == 0 || covers.FirstSeq < p.FirstSeq { // it is lowered when records turn out to be missing
		p.FirstSeq, p.Oldest = covers.FirstSeq, covers.Oldest
	}
	if t.Mode != newestFirst {
		p.After = max(p.After, a.Progress.Cursor)
	} else if a.Progress.Cursor != 0 {
		p.Before = min(p.Before, a.Progress.Cursor)
	}
	return gaps
}

// prunedMeanwhile reports whether this page touches the beginning of the log, and the node has pruned records of the
// query's period since the first page.
func (p *part) prunedMeanwhile(t terms, covers search.Coverage) bool {
	atBeginning := t.Mode == newestFirst && p.Done || t.Mode != newestFirst && p.After == 0
	hasMoved := p.FirstSeq != 0 && p.FirstSeq < covers.FirstSeq
	return atBeginning && hasMoved && t.Mode != following && t.Filter.From.Before(covers.Oldest)
}

// keepHits makes a the answer of a search that stopped just before hit number n, counted from 0.
func (a *answer) keepHits(n int, m mode) {
	if n >= len(a.Hits) {
		return
	}
	next := a.Hits[n].Seq
	a.Hits, a.Progress.Stopped, a.Progress.Cursor = a.Hits[:n], search.StoppedLimit, next-1
	if m == newestFirst {
		a.Progress.Cursor = next + 1
	}
	a.Progress.Holes = slices.DeleteFunc(a.Progress.Holes, func(h search.Hole) bool { return (h.From < next) == (m == newestFirst) })
}
