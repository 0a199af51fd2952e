package search

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/operation"
)

// Default and upper bound of CountQuery.Groups.
const (
	DefaultGroups = 10_000
	MaxGroups     = 100_000
)

// MaxBy is the most names in CountQuery.By.
const MaxBy = 8

// CountQuery asks for totals.
type CountQuery struct {
	Filter Filter        `json:"filter"`
	By     []string      `json:"by,omitempty"`      // names from Fields
	Every  time.Duration `json:"every_ns,omitzero"` // width of the time buckets, which are aligned to UTC; 0 for none
	After  uint64        `json:"after,omitzero"`    // only greater seqs
	Before uint64        `json:"before,omitzero"`   // only smaller seqs; 0 for no bound
	Groups int           `json:"groups,omitzero"`   // the count stops once it has this many groups
	Bytes  int           `json:"bytes,omitzero"`    // or once they would take about this much room, compressed; 0 for 8 MiB

	// Totals, if set, are the log's totals. They make the count faster and do not change its result.
	Totals *Totals `json:"-"`
}

// Tally is the size of a set of requests.
type Tally struct {
	Requests int64     `json:"requests"` // an intent with its outcome is one, a batch is one, a summary is its count
	Items    int64     `json:"items"`    // like Requests, but a batch counts as its matching items
	First    time.Time `json:"first,omitzero"`
	Last     time.Time `json:"last,omitzero"`
}

// Add adds o to t.
func (t *Tally) Add(o Tally) {
	t.Requests += o.Requests
	t.Items += o.Items
	if t.First.IsZero() || !o.First.IsZero() && o.First.Before(t.First) {
		t.First = o.First
	}
	if o.Last.After(t.Last) {
		t.Last = o.Last
	}
}

// Group is the tally of one combination of values in one time bucket. A batch is one request in
// each group that has one of its items.
type Group struct {
	Values []string  `json:"values,omitempty"` // in the order of CountQuery.By; "" if a record has none
	Start  time.Time `json:"start,omitzero"`   // of the time bucket
	Tally
}

// Counts is the answer to a CountQuery. The Counts of a stopped count and of its continuation add up.
type Counts struct {
	Total  Tally   `json:"total"`
	Groups []Group `json:"groups"` // by Start, then most requests first; empty without By and Every

	// Unpaired is the number of intents that were left out because there was no time or room to
	// look for their outcomes. Total is too low by those that have none.
	Unpaired int64 `json:"unpaired,omitzero"`

	Progress
}

// Fields returns the names that CountQuery.By accepts. "who" is the application, or else the
// display name, or else the accessor. "key" is the key, or else the issuer. "mount" is the engine or
// AppRole method, or else the first element of the path. Any entry of a record's fields is also accepted, as "fields.NAME".
func Fields() []string {
	return []string{
		"who", "accessor", "display_name", "application", "policies", "address", "node", "type", "operation", "path", "mount",
		"key", "key_version", "kid", "issuer", "profile", "outcome", "code", "caller", "role",
	}
}

// Validate returns an error that wraps ErrInvalid if the question is malformed.
func (q *CountQuery) Validate() error {
	for _, name := range q.By {
		if columnOf(name) == nil {
			return invalid("counts can be grouped by %s or fields.NAME", strings.Join(Fields(), ", "))
		}
	}
	switch {
	case len(q.By) > MaxBy:
		return invalid("counts can be grouped by at most %d fields", MaxBy)
	case q.Every != 0 && q.Every < time.Second:
		return invalid("a time bucket must be at least one second")
	case q.Groups < 0 || q.Bytes < 0:
		return invalid("a limit cannot be negative")
	}
	return q.Filter.Validate()
}

// Count counts the requests that match q, oldest first. Deadline and errors are as for Find. The
// last batch and the writes without an outcome can add groups beyond the limits of q.
func Count(ctx context.Context, log *audit.Log, q CountQuery) (*Counts, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	m, err := matcherFor(log, q.Filter)
	if err != nil {
		return nil, err
	}

	c, open := new(Counts), intents{}
	q.After, q.Before = q.Filter.narrow(q.After, q.Before)
	w := newWalk(log, &c.Progress, q.After, q.Before, false)
	g := newGrouper(c, q.By, q.Every, min(cmp.Or(q.Groups, DefaultGroups), MaxGroups), min(cmp.Or(q.Bytes, maxGroupBytes), maxGroupBytes))
	n := &counting{walk: w, matcher: m, grouper: g, open: open}
	// Waiting right after a block that did not fit could use up the time of every page.
	defer func() { log.Charge(n.wasted) }()
	w.begin(m)
	if err := w.end(ctx, m, n.addAll(ctx, &q)); err != nil {
		return nil, err
	}
	if holes, err := open.closeAll(ctx, log); err != nil {
		c.Unpaired += int64(len(open))
	} else {
		for _, r := range open.sorted() {
			g.add(r, []event{eventOf(r)})
		}
		// A lost outcome would have changed the count, even if its time is outside of the filter's.
		for _, h := range dateHoles(ctx, log, holes) {
			if h.outside(&m.Filter) && !slices.ContainsFunc(c.Holes, func(o Hole) bool { return o.Hole == h.Hole }) {
				c.Holes = append(c.Holes, h)
			}
		}
	}
	g.finish()
	return c, nil
}

// counting is the state of a Count.
type counting struct {
	walk    *walk
	matcher *matcher
	grouper *grouper
	open    intents

	next   uint64 // first seq that has not been counted
	totals *Totals
	detail detail        // of the tables that can answer the query
	sums   []sum         // of the current table; the first one is for the total
	wasted time.Duration // work on blocks that could not be counted
}

// visit counts a record or batch, and stops the walk if the page is full.
func (n *counting) visit(batch []audit.Entry) {
	r, m := &batch[0].Record.Record, n.matcher
	if n.open.close(r); !n.walk.includes(r.Seq) || !m.counts(r) {
		return
	}
	switch events := m.match(batch); {
	case len(events) == 0:
	case r.Type != audit.TypeIntent || m.Type != "":
		n.grouper.add(r.WithSample(), events)
	case !n.open.add(r):
		n.grouper.counts.Unpaired++
	}
	if n.grouper.full() {
		n.walk.passed(r.Seq, r.Time)
		n.walk.Stopped = StoppedGroups
	}
}

// counts reports whether r stands for requests of its own. Other records are counted only if the
// filter asks for them.
func (m *matcher) counts(r *audit.Record) bool {
	switch {
	case m.Type != "":
		return true
	case r.Type == audit.TypeOutcome && r.Outcome == audit.OutcomeWithheld && r.Proposal == "": // follows the request's own outcome
		return m.Outcome != "" || m.Code != ""
	case r.Type == audit.TypeNode && r.RequestID == "":
		return m.Operation != "" || m.Kind == KindNode
	}
	op, _ := operation.Named(r.Operation)
	return !op.Implied || m.Operation == r.Operation
}
