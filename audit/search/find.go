package search

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/signet-kms/signet/audit"
)

// Defaults and upper bounds of a Query's limits. Larger values are lowered to the bound.
const (
	DefaultLimit = 100
	MaxLimit     = 10_000
	DefaultBytes = 4 << 20
	MaxBytes     = 16 << 20
)

// Query asks for records.
type Query struct {
	Filter      Filter `json:"filter"`
	NewestFirst bool   `json:"newest_first,omitzero"` // descending seqs
	After       uint64 `json:"after,omitzero"`        // only greater seqs
	Before      uint64 `json:"before,omitzero"`       // only smaller seqs; 0 for no bound
	Limit       int    `json:"limit,omitzero"`        // most records
	Bytes       int    `json:"bytes,omitzero"`        // most bytes of lines; the first hit is always returned
}

// Hit is one matching record. Its Seq is a valid cursor.
type Hit struct {
	Seq  uint64    `json:"seq"`
	Time time.Time `json:"time"`
	Line string    `json:"line"` // the log's own bytes, without the newline

	// Request is set for a chunk: the line of its batch's request record, which names the caller.
	Request string `json:"request,omitempty"`
}

// Result is the answer to a Query.
type Result struct {
	Hits []Hit `json:"hits"`
	Progress
}

// Find returns the committed records that match q. At the deadline of ctx it returns the hits so
// far, with StoppedDeadline and no error. It returns ErrInvalid, ErrNoKey, context.Canceled, or an error if
// the log cannot be read at all.
func Find(ctx context.Context, log *audit.Log, q Query) (*Result, error) {
	if err := q.Filter.Validate(); err != nil {
		return nil, err
	}
	if q.Limit < 0 || q.Bytes < 0 {
		return nil, invalid("a limit cannot be negative")
	}
	m, err := matcherFor(log, q.Filter)
	if err != nil {
		return nil, err
	}

	r := &Result{Hits: []Hit{}}
	q.After, q.Before = q.Filter.narrow(q.After, q.Before)
	w := newWalk(log, &r.Progress, q.After, q.Before, q.NewestFirst)
	limit, room := min(cmp.Or(q.Limit, DefaultLimit), MaxLimit), min(cmp.Or(q.Bytes, DefaultBytes), MaxBytes)
	err = w.run(ctx, m, func(batch []audit.Entry) {
		hits := m.hits(batch)
		if q.NewestFirst {
			slices.Reverse(hits)
		}
		for _, h := range hits {
			if !w.includes(h.Seq) {
				continue
			}
			if room -= len(h.Line) + len(h.Request); room < 0 && len(r.Hits) > 0 {
				r.Stopped = StoppedBytes
				return
			}
			r.Hits = append(r.Hits, h)
			if w.passed(h.Seq, h.Time); len(r.Hits) == limit {
				r.Stopped = StoppedLimit
				return
			}
		}
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// hits returns the matching records of a batch, in ascending order.
func (m *matcher) hits(batch []audit.Entry) (hits []Hit) {
	events := m.match(batch)
	if len(events) == 0 {
		return nil
	}
	var request string
	add := func(e *audit.Entry) {
		if m.wantsType(e.Record.Type) && (len(hits) == 0 || hits[len(hits)-1].Seq != e.Record.Seq) {
			hits = append(hits, Hit{Seq: e.Record.Seq, Time: e.Record.Time, Line: string(e.Line), Request: request})
		}
	}
	if head := &batch[0]; head.Record.Type != audit.TypeChunk {
		if add(head); len(batch) > 1 {
			request = string(head.Line)
		}
	}
	for _, e := range events {
		add(&batch[e.entry])
	}
	return hits
}
