package search

import (
	"encoding/binary"
	"iter"
	"slices"
	"time"
)

const (
	maxTableBytes = 4 << 20 // bounds a table, because clients choose some of its values
	rowBytes      = 24      // about the encoded size of a row's numbers
)

// row adds up the records with one shape and one subject.
type row struct {
	records     int64
	first, last time.Time
	items       []int64 // for each event of the shape
}

// table is a set of rows that is being built. The zero value is empty.
type table struct {
	rows    map[string]map[string]*row // shape → subject → row
	size    int
	dropped bool // the table grew too large, so counts must use smaller blocks or the records
}

func (t *table) drop() { t.rows, t.dropped = nil, true }

func (t *table) add(shape, subject []byte, more *row) {
	if t.dropped {
		return
	}
	rows := t.rows[string(shape)]
	if rows == nil {
		if t.rows == nil {
			t.rows = map[string]map[string]*row{}
		}
		rows = map[string]*row{}
		t.rows[string(shape)], t.size = rows, t.size+len(shape)
	}
	r := rows[string(subject)]
	if r == nil {
		rows[string(subject)] = &row{more.records, more.first, more.last, slices.Clone(more.items)}
		if t.size += len(subject) + rowBytes + len(more.items); t.size > maxTableBytes {
			t.drop()
		}
		return
	}
	r.records, r.first, r.last = r.records+more.records, earlier(r.first, more.first), later(r.last, more.last)
	for i, n := range more.items {
		r.items[i] += n
	}
}

// addEncoded adds the rows of an encoded table.
func (t *table) addEncoded(in decoder) {
	for shape, rows := range in.shapes() {
		shape := []byte(shape)
		for subject, r := range rows.rows() {
			t.add(shape, []byte(subject), r)
		}
	}
}

// encode returns each shape followed by its rows, so that a count can skip all rows of a shape.
func (t *table) encode() (out []byte) {
	var b []byte
	for shape, rows := range t.rows {
		b = b[:0]
		for subject, r := range rows {
			b = appendNumbers(appendTexts(b, subject), r.records, r.first.Unix(), int64(r.first.Nanosecond()),
				r.last.Unix()-r.first.Unix(), int64(r.last.Nanosecond()-r.first.Nanosecond()), int64(len(r.items)))
			b = appendNumbers(b, r.items...)
		}
		out = appendTexts(out, shape, string(b))
	}
	return out
}

func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		b = binary.AppendVarint(b, n)
	}
	return b
}

func appendTexts(b []byte, texts ...string) []byte {
	for _, text := range texts {
		b = append(appendNumbers(b, int64(len(text))), text...)
	}
	return b
}

// decoder is the unread part of an encoding. It checks nothing, so its input must be authenticated.
type decoder string

func (d *decoder) number() int64 {
	n, size := binary.Varint([]byte((*d)[:min(len(*d), binary.MaxVarintLen64)]))
	*d = (*d)[size:]
	return n
}

func (d *decoder) text() string {
	size := d.number()
	text := (*d)[:size]
	*d = (*d)[size:]
	return string(text)
}

// shapes yields each shape of a table, with its rows.
func (d decoder) shapes() iter.Seq2[decoder, decoder] {
	return func(yield func(shape, rows decoder) bool) {
		for d != "" && yield(decoder(d.text()), decoder(d.text())) {
		}
	}
}

// rows yields each subject of a shape, with a row that is valid until the next one.
func (d decoder) rows() iter.Seq2[decoder, *row] {
	return func(yield func(decoder, *row) bool) {
		var r row
		for d != "" {
			subject, records, second, nano := d.text(), d.number(), d.number(), d.number()
			r = row{records, time.Unix(second, nano).UTC(), time.Unix(second+d.number(), nano+d.number()).UTC(), r.items[:0]}
			for range d.number() {
				r.items = append(r.items, d.number())
			}
			if !yield(decoder(subject), &r) {
				return
			}
		}
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
