package revocation

import (
	"bytes"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Blocks returns the number of blocks that Write produces.
func (t *Table) Blocks() (n int) {
	for _, node := range t.nodes {
		if node != nil {
			n++
		}
	}
	return n
}

// Write appends t to a snapshot as one block per tableNode. Each block holds its entries in ID
// order.
func (t *Table) Write(enc *codec.Encoder) error {
	var buf []byte
	for _, node := range t.nodes {
		if node == nil {
			continue
		}
		buf = buf[:0]
		for _, page := range node.pages {
			buf = append(buf, page.rows...)
		}
		if err := enc.Encode(buf); err != nil {
			return err
		}
	}
	return nil
}

// Read loads the given number of blocks, as written by Table.Write, into an empty table. The run
// callback receives one parsing task per block, and may execute the tasks in parallel. An invalid
// or out-of-order entry gives a *stateerr.Corruption.
func (x *Txn) Read(dec *codec.Decoder, count int, run func(...func())) error {
	if count < 0 || count > 256 {
		return stateerr.Corruptf("invalid number of revocation blocks: %d", count)
	}
	tables, errs, work := make([]*tableNode, count), make([]error, count), make([]func(), count)
	firsts := make([]byte, count)
	last := -1
	for i := range count {
		var b []byte
		if err := msgpack.DecodeNext(dec, &b); err != nil {
			return err
		}
		if len(b) == 0 || len(b)%EntrySize != 0 || int(b[0]) <= last {
			return stateerr.Corruptf("revocation block is truncated or out of order")
		}
		last, firsts[i] = int(b[0]), b[0]
		work[i] = func() { tables[i], errs[i] = readNode(b) }
	}
	run(work...)
	for i, node := range tables {
		if errs[i] != nil {
			return errs[i]
		}
		x.setNode(firsts[i], node)
	}
	return nil
}

func readNode(b []byte) (*tableNode, error) {
	n := newNode()
	all := entryPage{rows: b}
	from := 0
	for i := range len(b) / EntrySize {
		e := all.entry(i)
		if e[0] != b[0] || i > 0 && bytes.Compare(all.entry(i - 1)[:16], e[:16]) >= 0 {
			return nil, stateerr.Corruptf("revocation entries are out of order")
		}
		if !ValidEntry(e) {
			return nil, stateerr.Corruptf("invalid revocation entry")
		}
		if last := (i+1)*EntrySize == len(b); last || pageOf(all.entry(i+1)) != pageOf(e) {
			page := newPage(bytes.Clone(b[from*EntrySize : (i+1)*EntrySize]))
			n.pages[pageOf(e)], n.earliest[pageOf(e)] = page, page.earliest()
			from = i + 1
		}
	}
	return n, nil
}

// setNode stores n as the node for the IDs that start with the given byte.
func (x *Txn) setNode(first byte, n *tableNode) {
	x.writableNode(first)
	x.t.nodes[first] = n
	for i := range n.pages {
		x.t.counts[KindOf(first)] += n.pages[i].len()
	}
	x.updateEarliest(first)
}

// Section returns the revocations of a snapshot. For run, see Read.
func (x *Txn) Section(run func(...func())) stored.Section {
	return stored.Section{Len: x.t.Blocks(), Write: x.t.Write, Read: func(dec *codec.Decoder, count int) error { return x.Read(dec, count, run) }}
}
