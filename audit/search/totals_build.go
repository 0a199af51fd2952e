package search

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"time"

	"github.com/signet-kms/signet/audit"
)

// builder adds up records, or smaller blocks, into one block.
type builder struct {
	block   *block
	tables  [details]table
	open    intents
	closed  [][2]string
	tooOpen bool // there was no room for an intent, so the block cannot be used

	// These are reused for each record.
	all            matcher
	shape, subject []byte
	row            row
}

func newBuilder(first uint64, at time.Time) *builder {
	b := &block{Seqs: audit.Span{From: first}, Oldest: at, Newest: at, Sources: map[uint64]audit.Stamp{}}
	return &builder{block: b, open: intents{}}
}

func (b *builder) extend(last uint64, oldest, newest time.Time) {
	b.block.Seqs.To, b.block.Oldest, b.block.Newest = last, earlier(b.block.Oldest, oldest), later(b.block.Newest, newest)
}

func (b *builder) addIntent(r *audit.Record) { b.tooOpen = !b.open.add(r) || b.tooOpen }

// addOutcome may leave an outcome out, because a count looks in the log for those that it still lacks.
func (b *builder) addOutcome(request, proposal string) {
	if id := (writeID{request, proposal}); b.open[id] != nil {
		delete(b.open, id)
	} else if len(b.closed) < maxIntents {
		b.closed = append(b.closed, [2]string{request, proposal})
	}
}

func (b *builder) addBatch(batch []audit.Entry) {
	own := &batch[0].Record.Record
	b.extend(batch[len(batch)-1].Record.Seq, own.Time, own.Time)
	switch own.Type {
	case audit.TypeIntent:
		b.addIntent(own)
		return
	case audit.TypeOutcome:
		b.addOutcome(own.RequestID, own.Proposal)
	}
	r, events := asMatched(own.WithSample()), foldEvents(b.all.match(batch))
	b.row = row{1, r.Time, r.Time, b.row.items[:0]}
	for _, e := range events {
		b.row.items = append(b.row.items, e.items)
	}
	for _, caller := range [...]detail{0, withCaller} {
		b.shape = appendShape(b.shape[:0], r, own.RequestID, events, caller)
		for _, d := range [...]detail{caller, caller | withKey} {
			b.subject = appendSubject(b.subject[:0], r, d)
			b.tables[d].add(b.shape, b.subject, &b.row)
		}
	}
}

func (b *builder) addBlock(t *Totals, part *block) error {
	b.extend(part.Seqs.To, part.Oldest, part.Newest)
	maps.Copy(b.block.Sources, part.Sources)
	if b.tooOpen = b.tooOpen || !part.has(intentsSection); b.tooOpen {
		return nil
	}
	for d := range details {
		if !part.has(d) || b.tables[d].dropped {
			b.tables[d].drop()
			continue
		}
		data, err := t.readSection(part, d)
		if err != nil {
			return err
		}
		b.tables[d].addEncoded(decoder(data))
	}
	writes, err := t.readIntents(part)
	for _, id := range writes.Closed {
		b.addOutcome(id[0], id[1])
	}
	for _, r := range writes.Open {
		b.addIntent(r)
	}
	return err
}

// sections encodes the parts of the block that are within their limits.
func (b *builder) sections() map[detail][]byte {
	writes, err := json.Marshal(blockIntents{b.closed, b.open.sorted()})
	if err != nil || b.tooOpen || len(writes) > maxTableBytes {
		return nil
	}
	sections := map[detail][]byte{intentsSection: writes}
	for d := range details {
		if !b.tables[d].dropped {
			sections[d] = b.tables[d].encode()
		}
	}
	return sections
}

// build reads some seqs of a segment, and writes a block for each hour. A hole ends a block, so that counts
// still scan it and report it. A late record stays in the current block and widens its times.
func (t *Totals) build(ctx context.Context, segment audit.Archived, seqs audit.Span) error {
	var b *builder
	var failed error
	visit := func(batch []audit.Entry) bool {
		r := &batch[0].Record
		if batch[0].Hole != nil {
			return true
		}
		if b != nil && (r.Seq != b.block.Seqs.To+1 || r.Time.Truncate(time.Hour).After(b.block.Newest)) {
			b, failed = nil, t.writeBlock(b.block, b.sections())
		}
		if b == nil {
			b = newBuilder(r.Seq, r.Time)
			b.block.Sources[segment.From] = segment.Stamp
		}
		b.addBatch(batch)
		return failed == nil
	}
	err := t.log.Scan(ctx, audit.Scan{Seqs: seqs, Stamp: segment.Stamp, Priority: audit.Deferrable, Visit: visit})
	if err = cmp.Or(err, failed); err != nil || b == nil {
		return err
	}
	return t.writeBlock(b.block, b.sections())
}

// merge writes the sum of consecutive blocks.
func (t *Totals) merge(ctx context.Context, parts []blockTree) error {
	b := newBuilder(parts[0].Seqs.From, parts[0].Oldest)
	b.block.Merged = true
	for _, part := range parts {
		began := time.Now()
		if err := b.addBlock(t, part.block); err != nil {
			return err
		}
		if err := t.log.Yield(ctx, time.Since(began), audit.Deferrable); err != nil {
			return err
		}
	}
	return t.writeBlock(b.block, b.sections())
}
