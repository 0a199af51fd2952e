package search

import (
	"context"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
)

// addAll counts the walk's range. It uses totals where it can, and scans the records between them.
func (n *counting) addAll(ctx context.Context, q *CountQuery) error {
	n.next = n.walk.seqs.From
	if d, ok := detailOf(q); ok && q.Totals != nil {
		n.totals, n.detail = q.Totals, d
		if err := n.addTrees(ctx, *n.totals.trees.Load()); err != nil || n.walk.Stopped != "" {
			return err
		}
	}
	return n.scanTo(ctx, n.walk.seqs.To)
}

func (n *counting) scanTo(ctx context.Context, last uint64) error {
	if last < n.next {
		return nil
	}
	seqs := audit.Span{From: n.next, To: last}
	n.next = last + 1
	return n.walk.scan(ctx, n.matcher, seqs, n.visit)
}

// addTrees counts up to the end of the last usable block, and prefers larger blocks.
func (n *counting) addTrees(ctx context.Context, trees []blockTree) error {
	for _, b := range trees {
		// A scan skips the segments of another period more cheaply than canUse could check their stamps.
		if b.Seqs.To < n.next || b.Seqs.From > n.walk.seqs.To || n.outside(b.block) {
			continue
		}
		if n.canUse(b.block) {
			if err := n.scanTo(ctx, b.Seqs.From-1); err != nil || n.walk.Stopped != "" {
				return err
			}
			if began := time.Now(); n.addBlock(b.block) {
				n.next = b.Seqs.To + 1
				n.walk.passed(b.Seqs.To, b.Newest)
				if err := n.walk.log.Yield(ctx, time.Since(began), audit.Interactive); err != nil {
					return err
				}
			} else {
				n.wasted += time.Since(began)
			}
			if n.walk.Stopped != "" {
				return nil
			}
		}
		if err := n.addTrees(ctx, b.parts); err != nil || n.walk.Stopped != "" {
			return err
		}
	}
	return nil
}

// outside reports whether none of b's records is in the filter's time range.
func (n *counting) outside(b *block) bool {
	return Hole{Earliest: b.Oldest, Latest: b.Newest, Exact: true}.outside(&n.matcher.Filter)
}

// canUse reports whether b can stand in for its records. No bound or time bucket of the query may divide it.
func (n *counting) canUse(b *block) bool {
	from, to, every := n.matcher.From, n.matcher.To, n.grouper.every
	inside := (from.IsZero() || !b.Oldest.Before(from)) && (to.IsZero() || b.Newest.Before(to)) &&
		(every == 0 || samePeriod(b.Oldest, b.Newest, every))
	return b.Seqs.From >= n.next && b.Seqs.To <= n.walk.seqs.To &&
		inside && b.has(n.detail) && b.current(n.walk.log.Stamp)
}

// addBlock counts all of b or nothing, and reports which. If b might fit on an empty page, but not on this
// one, it stops the walk.
func (n *counting) addBlock(b *block) bool {
	table, err := n.totals.readSection(b, n.detail)
	if err != nil {
		return false
	}
	writes, err := n.totals.readIntents(b)
	if err != nil {
		return false
	}
	if !n.grouper.addIfFits(func() []sum { return n.sumsOf(decoder(table), b.Newest) }) {
		if len(n.grouper.groups) > 0 {
			n.walk.Stopped = StoppedGroups
		}
		return false
	}
	for _, id := range writes.Closed {
		delete(n.open, writeID{id[0], id[1]})
	}
	for _, r := range writes.Open {
		n.visit([]audit.Entry{{Record: audit.Parsed{Record: *r}}})
	}
	return true
}

// sumsOf applies the filter to a table, and returns what it adds to each counter. at is the time of any
// of its records. The result is valid until the next call.
func (n *counting) sumsOf(table decoder, at time.Time) []sum {
	m, g := n.matcher, n.grouper
	n.sums = append(n.sums[:0], sum{to: &g.total})
	var noItem audit.ItemHash
	for shape, rows := range table.shapes() {
		r, events := parseShape(shape, n.detail)
		r.Time, r.Application = at, m.Application // the application is compared for each row
		if !m.counts(r) || !m.matchesRequest(r) {
			continue
		}
		for subject, row := range rows.rows() {
			if setSubject(r, subject, n.detail); !is(m.Application, r.Application) {
				continue
			}
			m.events = m.events[:0]
			for i, e := range events {
				e.items = row.items[i]
				m.offer(r, e, &noItem)
			}
			n.sumRow(r, row, m.events)
		}
	}
	return n.sums
}

// sumRow is grouper.add for all records of a row.
func (n *counting) sumRow(r *audit.Record, row *row, events []event) {
	start := len(n.sums)
	for i := range events {
		e := &events[i]
		tally := func(first bool) Tally {
			return Tally{Requests: requestsOf(r, e, row.records, first), Items: e.items, First: row.first, Last: row.last}
		}
		if n.sums[0].Add(tally(i == 0)); n.grouper.grouped() {
			c := n.grouper.counterOf(r, e)
			first := !slices.ContainsFunc(n.sums[start:], func(s sum) bool { return s.to == c })
			n.sums = append(n.sums, sum{c, tally(first)})
		}
	}
}
