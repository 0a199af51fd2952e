package audit

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"
)

// Scan describes a pass over committed records. Since, Until and Terms only allow records to be
// skipped: Visit may get others too.
type Scan struct {
	Seqs         Span
	Backward     bool
	Since, Until time.Time // Until is exclusive; zero for no bound
	Terms        [][]Term  // a record or batch is wanted if it has a term from each list

	// Stamp, if set, skips the records of every segment that has another stamp.
	Stamp Stamp

	Priority Priority

	// HeadStart is how long the scan runs before it first yields. Later scans wait for that work.
	HeadStart time.Duration

	// Visit gets a hole, a record, or a batch: a record and its chunks, in ascending order. A batch
	// is whole even if it reaches beyond Seqs. The entries are valid during the call. Returning
	// false ends the scan.
	Visit func([]Entry) bool

	// Passed, if set, gets the seq that the scan has reached, and its approximate time or zero.
	Passed func(seq uint64, at time.Time)
}

// Extent is the part of the log that is on disk.
type Extent struct {
	Span
	Oldest time.Time // time of the first readable record
	Now    time.Time // by the log's clock
}

// Extent returns the range from the oldest segment to the last committed record.
func (l *Log) Extent() Extent {
	v := l.view()
	e := Extent{Span: Span{v.first(0), v.end.seq}, Now: l.now().UTC()}
	for i := range len(v.closed) + 1 {
		if e.Oldest = l.archive.dir.firstTime(v.first(i)); !e.Oldest.IsZero() {
			return e
		}

		// The list doesn't know yet if another program has just deleted the oldest segments.
		if i < len(v.closed) && e.From == v.first(i) && !statSegment(l.archive.dir.FS(), e.From).files.hasRecords() {
			l.archive.segments.changed(e.From)
			e.From = v.first(i + 1)
		}
	}
	e.Oldest = l.Stats().Oldest.UTC()
	return e
}

// Scan runs s at low priority. It returns the error of ctx, or an error if the log cannot be read.
func (l *Log) Scan(ctx context.Context, s Scan) error {
	v := l.view()
	c := &scanning{Scan: s, terms: newNeedles(s.Terms)}
	resumed := time.Now()
	yieldFrom := resumed.Add(s.HeadStart)
	defer func() { l.Charge(time.Since(resumed)) }()
	w := &walk{
		log: l, view: v, left: Span{max(s.Seqs.From, 1), min(s.Seqs.To, v.end.seq)}, backward: s.Backward, lenient: true,
		wants: c.wants, visit: c.visit, outside: c.outside,
		pause: func() (int, error) {
			wait, width := l.archive.pacer.charge(l.usage(), time.Since(resumed))
			if time.Now().Before(yieldFrom) {
				wait = 0
			}
			err := sleep(ctx, s.Priority.delay(wait))
			resumed = time.Now()
			return width, err
		},
	}
	return w.run(ctx)
}

// Charge counts work toward the scans' share of the CPU without waiting. Later scans wait for that work.
func (l *Log) Charge(work time.Duration) { l.archive.pacer.charge(l.usage(), work) }

// Yield counts other work toward the scans' share of the CPU, and waits as a scan would after that work.
// It returns the error of ctx.
func (l *Log) Yield(ctx context.Context, work time.Duration, p Priority) error {
	wait, _ := l.archive.pacer.charge(l.usage(), work)
	return sleep(ctx, p.delay(wait))
}

// scanning is the state of a Scan.
type scanning struct {
	Scan
	terms   needles
	filters filterReader
	damaged bool // the current segment failed its check, so every line is parsed to find the bad ones
	batches []batchLines
	entries []Entry
}

// batchLines is a record with the chunks that follow it, if any.
type batchLines struct {
	first uint64
	lines []byte
}

// outside reports whether the scan's period excludes all times from oldest to newest.
func (c *scanning) outside(oldest, newest time.Time) bool {
	tooOld := !c.Since.IsZero() && newest.Before(c.Since)
	tooNew := !c.Until.IsZero() && !oldest.Before(c.Until)

	return tooOld || tooNew
}

func (c *scanning) wants(r *segmentReader, m *member) bool {
	if c.outside(m.Oldest, m.Newest) {
		return false
	}
	if c.Stamp != "" && c.Stamp != stampOf(r.file, r.index) {
		return false
	}
	c.damaged = r.index == nil && r.archive.isDamaged(r.span.From)
	if r.index == nil {
		return true
	}

	ruledOut, err := c.filters.rulesOut(r.index, m, c.terms)
	if err != nil {
		r.archive.suspectIndex(r.span.From)
	}
	return !ruledOut
}

func (c *scanning) visit(p *piece) bool {
	if p.cause != "" && !c.Visit([]Entry{{Hole: &Hole{p.From, p.To, p.cause}}}) {
		return false
	}
	for _, b := range c.candidates(p) {
		if !c.visitBatch(b, p.Span) {
			return false
		}
	}
	switch m := cmp.Or(p.member, &member{}); {
	case c.Passed == nil:
	case c.Backward:
		c.Passed(p.From, m.Oldest)
	default:
		c.Passed(p.To, m.Newest)
	}
	return true
}

// candidates returns the batches of p whose text has the terms, in the order of the scan.
func (c *scanning) candidates(p *piece) []batchLines {
	if p.lines == nil {
		return nil
	}
	if c.terms.tune(p.lines); !c.damaged && !c.terms.in(p.lines) {
		return nil
	}
	c.batches = c.batches[:0]
	first, next, start, end := p.member.First, p.member.First, 0, 0
	for line := range bytes.Lines(p.lines) {
		if next, end = next+1, end+len(line); isChunk(p.lines[end:]) {
			continue
		}
		if lines := p.lines[start:end]; next > p.From && first <= p.To && (c.damaged || c.terms.in(lines)) {
			c.batches = append(c.batches, batchLines{first, lines})
		}
		first, start = next, end
	}
	if c.Backward {
		slices.Reverse(c.batches)
	}
	return c.batches
}

// visitBatch parses and visits b. A bad line splits it.
func (c *scanning) visitBatch(b batchLines, within Span) bool {
	c.entries = appendEntries(c.entries[:0], b.lines, b.first, Span{b.first, ^uint64(0)})
	parts := make([][]Entry, 0, 1)
	for all, start, i := c.entries, 0, 1; i <= len(all); i++ {
		if i == len(all) || all[i].Hole != nil || all[start].Hole != nil || all[i].Record.RequestID != all[start].Record.RequestID {
			if b.first+uint64(i) > within.From && b.first+uint64(start) <= within.To {
				parts = append(parts, all[start:i])
			}
			start = i
		}
	}
	if c.Backward {
		slices.Reverse(parts)
	}
	for _, part := range parts {
		if !c.Visit(part) {
			return false
		}
	}
	return true
}
