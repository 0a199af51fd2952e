package search

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
)

const (
	grace      = 250 * time.Millisecond // time beyond the deadline for finding outcomes, or the times of holes
	graceStart = 50 * time.Millisecond  // work before yielding, or a busy node would sleep through grace
)

// walk scans a range of the log and keeps its Progress.
type walk struct {
	*Progress
	log      *audit.Log
	seqs     audit.Span
	backward bool
	after    uint64
	holes    []audit.Hole // passed so far; run puts them into Progress
}

func newWalk(log *audit.Log, p *Progress, after, before uint64, backward bool) *walk {
	e := log.Extent()
	p.Covers = Coverage{FirstSeq: e.From, LastSeq: e.To, Oldest: e.Oldest, Newest: e.Now}
	w := &walk{Progress: p, log: log, seqs: audit.Span{From: min(after, e.To) + 1, To: e.To}, backward: backward, after: after}
	if before != 0 {
		w.seqs.To = min(e.To, before-1)
	}
	if p.Cursor = after; backward {
		p.Cursor = w.seqs.To + 1
	}
	return w
}

func (w *walk) includes(seq uint64) bool { return w.seqs.From <= seq && seq <= w.seqs.To }

func (w *walk) passed(seq uint64, at time.Time) {
	if w.Cursor = seq; !at.IsZero() {
		w.Reached = at
	}
}

// run calls visit with each record or batch that may match, until visit sets Stopped.
func (w *walk) run(ctx context.Context, m *matcher, visit func([]audit.Entry)) error {
	w.begin(m)
	return w.end(ctx, m, w.scan(ctx, m, w.seqs, visit))
}

func (w *walk) begin(m *matcher) {
	if oldest := w.Covers.Oldest; w.after == 0 && !oldest.IsZero() && !m.From.Before(oldest) {
		w.seqs.From = w.Covers.FirstSeq // the question does not reach back to whatever was removed
	}
}

// scan visits a part of the walk's range.
func (w *walk) scan(ctx context.Context, m *matcher, seqs audit.Span, visit func([]audit.Entry)) error {
	return w.log.Scan(ctx, audit.Scan{
		Seqs: seqs, Backward: w.backward, Since: m.From, Until: m.To, Terms: m.terms(), Passed: w.passed,
		Visit: func(batch []audit.Entry) bool {
			if h := batch[0].Hole; h != nil {
				w.addHole(*h)
			} else {
				visit(batch)
			}
			return w.Stopped == ""
		},
	})
}

// end completes the Progress of a walk that ended with err.
func (w *walk) end(ctx context.Context, m *matcher, err error) error {
	w.Doubts = m.doubts
	if errors.Is(err, context.DeadlineExceeded) {
		w.Stopped, err = StoppedDeadline, nil
	}
	if err == nil {
		w.Holes = slices.DeleteFunc(dateHoles(ctx, w.log, w.holes), func(h Hole) bool { return h.outside(&m.Filter) })
	}
	return err
}

// withGrace returns a context that ends a little later than ctx, for the work that completes a page.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return longer, func() { stop(); cancel() }
}

func (w *walk) addHole(h audit.Hole) {
	if w.Cursor = h.To; w.backward {
		w.Cursor = h.From
	}
	if h.Cause == audit.HoleMissing {
		w.Covers.FirstSeq = min(w.Covers.FirstSeq, h.From) // or Covers would call these records pruned
	}
	if h.Cause == audit.HolePruned && w.after == 0 {
		if h.From = max(h.From, w.Covers.FirstSeq); h.From > h.To {
			return // Covers already says so
		}
	}
	if w.holes = audit.AddHole(w.holes, h); len(w.holes) >= MaxHoles {
		w.Stopped = StoppedHoles
	}
}
