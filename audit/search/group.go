package search

import (
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
)

const (
	maxGroupBytes = 8 << 20 // bounds all groups together, because clients choose some of their values
	tallyBytes    = 40      // about the compressed size of a group without its values
)

// grouper adds events to Counts.
type grouper struct {
	counts      *Counts
	columns     []column
	every       time.Duration
	limit, room int
	groups      map[string]*counter // bucket and values → their counter
	total       counter
	key         []byte
}

type counter struct {
	Group
	seq uint64 // of the last record added, so that a batch is one request
}

func (c *counter) add(r *audit.Record, e *event) {
	c.Add(Tally{Requests: requestsOf(r, e, 1, c.seq != r.Seq), Items: e.items, First: r.Time, Last: r.Time})
	c.seq = r.Seq
}

// requestsOf returns the requests that an event adds to a counter, for some number of records like r. A
// batch counts only with the first of its events that reaches the counter.
func requestsOf(r *audit.Record, e *event, records int64, first bool) int64 {
	switch {
	case r.Type == audit.TypeSummary:
		return e.items
	case first && r.Type != audit.TypeChunk: // a chunk comes alone only after a hole
		return records
	}
	return 0
}

func newGrouper(c *Counts, by []string, every time.Duration, limit, room int) *grouper {
	g := &grouper{counts: c, every: every, limit: limit, room: room, groups: map[string]*counter{}}
	for _, name := range by {
		g.columns = append(g.columns, columnOf(name))
	}
	return g
}

func (g *grouper) add(r *audit.Record, events []event) {
	for i := range events {
		e := &events[i]
		if g.total.add(r, e); g.grouped() {
			g.counterOf(r, e).add(r, e)
		}
	}
}

func (g *grouper) counterOf(r *audit.Record, e *event) *counter {
	var start time.Time
	if g.every > 0 {
		start = r.Time.Truncate(g.every)
	}
	g.key = binary.AppendVarint(g.key[:0], start.Unix())
	for _, value := range g.columns {
		g.key = append(append(g.key, value(r, e)...), 0xff) // values are UTF-8, which has no such byte
	}
	if c := g.groups[string(g.key)]; c != nil {
		return c
	}
	c := &counter{Group: Group{Start: start}}
	for _, value := range g.columns {
		c.Values = append(c.Values, strings.Clone(value(r, e))) // or it would keep the whole line alive
	}
	g.groups[string(g.key)], g.room = c, g.room-len(g.key)-tallyBytes
	return c
}

// sum is a Tally that is waiting to be added to a counter.
type sum struct {
	to *counter
	Tally
}

// addIfFits adds the sums that collect returns, unless their new groups fill the page. In that case it
// removes those groups again and reports false.
func (g *grouper) addIfFits(collect func() []sum) bool {
	room := g.room
	sums := collect()
	if g.full() {
		maps.DeleteFunc(g.groups, func(_ string, c *counter) bool { return c.Tally == Tally{} })
		g.room = room
		return false
	}
	for _, s := range sums {
		s.to.Add(s.Tally)
	}
	return true
}

func (g *grouper) grouped() bool { return len(g.columns) > 0 || g.every > 0 }

func (g *grouper) full() bool { return len(g.groups) >= g.limit || g.room <= 0 }

func (g *grouper) finish() {
	c := g.counts
	c.Total, c.Groups = g.total.Tally, make([]Group, 0, len(g.groups))
	for _, one := range g.groups {
		c.Groups = append(c.Groups, one.Group)
	}
	slices.SortFunc(c.Groups, func(a, b Group) int {
		return cmp.Or(a.Start.Compare(b.Start), cmp.Compare(b.Requests, a.Requests), slices.Compare(a.Values, b.Values))
	})
}
