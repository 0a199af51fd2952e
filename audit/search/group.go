package search

import (
	"cmp"
	"encoding/binary"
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
	t := Tally{Items: e.items, First: r.Time, Last: r.Time}
	if r.Type == audit.TypeSummary {
		t.Requests = e.items
	} else if c.seq != r.Seq && r.Type != audit.TypeChunk { // a chunk comes alone only after a hole
		t.Requests = 1
	}
	c.seq = r.Seq
	c.Add(t)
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
		if g.total.add(r, e); len(g.columns) > 0 || g.every > 0 {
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
