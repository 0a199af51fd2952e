package audit

import (
	"context"
	"slices"
	"sync"
	"time"
)

// pruneMark remembers how far the log has pruned itself, which tells pruned records from those that
// another program deleted. After a start, the first reader that needs it looks for the newest
// "audit/prune" record. Pruning cannot have removed that one without writing another.
type pruneMark struct {
	mu     sync.Mutex
	seq    uint64 // highest seq that is known to be pruned
	unread uint64 // the record may still be at or before this seq; 0 once seq is certain
}

func (m *pruneMark) get() (seq, unread uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.seq, m.unread
}

func (m *pruneMark) advance(seq, unread uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.seq, m.unread = max(m.seq, seq), min(m.unread, unread)
}

// prunedTo returns the highest pruned seq. If it is interrupted, a later call continues its work.
func (w *walk) prunedTo(ctx context.Context) (uint64, error) {
	m := &w.log.archive.pruned
	seq, unread := m.get()
	if unread < w.view.first(0) {
		return seq, nil
	}
	c := &scanning{terms: newNeedles([][]Term{{{Field: "operation", Value: opPrune}}}), Scan: Scan{
		Backward: true,
		Passed:   func(seq uint64, _ time.Time) { m.advance(0, seq-1) },
		Visit: func(batch []Entry) bool {
			r := &batch[0].Record
			if !isOwn(r, opPrune) {
				return true
			}
			for _, s := range parseSpans(r.Fields["pruned"]) {
				m.advance(s.To, 0)
			}
			return false
		},
	}}
	back := &walk{
		log: w.log, view: w.view, left: Span{w.view.first(0), unread}, backward: true, lenient: true,
		wants: c.wants, visit: c.visit, pause: w.pause,
	}
	err := back.run(ctx)
	seq, _ = m.get()
	return seq, err
}

// beforeOldest visits the remaining seqs of s, which precedes all segments.
func (w *walk) beforeOldest(ctx context.Context, s Span) error {
	pruned, err := w.prunedTo(ctx)
	if err == nil {
		err = w.log.confirm(&w.view, s)
	}
	if err != nil {
		return err
	}
	holes := []piece{{Span: Span{1, min(pruned, s.To)}, cause: HolePruned}, {Span: Span{pruned + 1, s.To}, cause: HoleMissing}}
	if w.backward {
		slices.Reverse(holes)
	}
	for _, p := range holes {
		if max(p.From, w.left.From) <= min(p.To, w.left.To) {
			w.emit(&p)
		}
	}
	return nil
}
