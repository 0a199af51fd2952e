package revocation

import (
	"encoding/binary"
	"slices"
)

// Txn builds a new Table from an existing one. Parts created since the last commit are modified in
// place. All others are copied first, because readers may hold them.
type Txn struct {
	t     *Table
	own   bool      // true if t is an uncommitted copy, safe to modify in place
	nodes [256]bool // nodes[i] is true if t.nodes[i] is an uncommitted copy
}

// NewTxn starts a transaction. It never modifies t.
func NewTxn(t *Table) *Txn { return &Txn{t: t} }

// Table returns the current contents. The result is valid only until the next change.
func (x *Txn) Table() *Table { return x.t }

// Commit returns the table with all changes so far. Later changes do not affect it.
func (x *Txn) Commit() *Table {
	if x.own {
		x.own, x.nodes = false, [256]bool{}
	}
	return x.t
}

func (x *Txn) writableNode(first byte) *tableNode {
	if !x.own {
		t := *x.t
		x.t, x.own = &t, true
	}
	if !x.nodes[first] {
		n := newNode()
		if old := x.t.nodes[first]; old != nil {
			*n = *old
		}
		x.t.nodes[first], x.nodes[first] = n, true
	}
	return x.t.nodes[first]
}

// setPage replaces a page and updates the counts and earliest expiries.
func (x *Txn) setPage(first, second byte, page entryPage) {
	n := x.writableNode(first)
	old := n.pages[second]
	x.t.counts[KindOf(first)] += page.len() - old.len()
	n.pages[second], n.earliest[second] = page, page.earliest()
	x.updateEarliest(first)
}

// updateEarliest recomputes the earliest expiry of a node and of the table, and drops the node if
// it is empty.
func (x *Txn) updateEarliest(first byte) {
	t := x.t
	t.earliest[first] = lowest(t.nodes[first].earliest[:])
	if t.earliest[first] == never {
		t.nodes[first], x.nodes[first] = nil, false
	}
	t.next = lowest(t.earliest[:])
}

func lowest(all []uint32) uint32 {
	low := never
	for _, v := range all {
		low = min(low, v)
	}
	return low
}

// Put adds an entry and reports whether the table changed. If id already has an entry, Put merges
// the two: it combines their flags, and keeps the later revoked-before time and the later expiry.
func (x *Txn) Put(id *ID, until uint32, mark Mark) bool {
	var page entryPage
	if n := x.t.nodes[id[0]]; n != nil {
		page = n.pages[pageOf(id[:])]
	}
	at, found := page.find(id)
	if found {
		e := page.entry(at)
		old := MarkOf(e)
		until = max(until, UntilOf(e))
		mark = (old|mark)&MarkFlags | Mark(max(old.RevokedBefore(), mark.RevokedBefore()))
		if until == UntilOf(e) && mark == old {
			return false
		}
	}
	x.setPage(id[0], pageOf(id[:]), page.with(at, found, id, until, mark))
	return true
}

// PutEntry is Put for a raw entry.
func (x *Txn) PutEntry(e []byte) bool { return x.Put((*ID)(e), UntilOf(e), MarkOf(e)) }

// ExtendRevokedBefore keeps every revoked-before entry from expiring before the given time, in Unix
// minutes. There may be a million such entries, so each page is copied only once.
func (x *Txn) ExtendRevokedBefore(until uint32) {
	for first := range 256 {
		if x.t.nodes[first] == nil || KindOf(byte(first)) == KindToken {
			continue
		}
		for second := range nodePages {
			if x.t.nodes[first].earliest[second] >= until { // no entry in this page expires before until, so there is nothing to extend
				continue
			}
			page := x.t.nodes[first].pages[second]
			page.rows = slices.Clone(page.rows) // page.keys needs no copy, because the IDs do not change
			for i := range page.len() {
				e := page.entry(i)
				binary.BigEndian.PutUint32(e[16:], max(until, UntilOf(e)))
			}
			x.setPage(byte(first), byte(second), page)
		}
	}
}

// CapRevokedBefore lowers every revoked-before time that is later than the given Unix second. The caller must revoke
// the tokens that these times then no longer cover.
func (x *Txn) CapRevokedBefore(latest int64) {
	for first := range 256 {
		if x.t.nodes[first] == nil || KindOf(byte(first)) == KindToken {
			continue
		}
		for second := range nodePages {
			page := x.t.nodes[first].pages[second]
			page.rows = slices.Clone(page.rows) // page.keys needs no copy, because the IDs do not change
			for i := range page.len() {
				e := page.entry(i)
				mark := MarkRevokedBefore | Mark(min(MarkOf(e).RevokedBefore(), latest))
				binary.BigEndian.PutUint64(e[20:], uint64(mark))
			}
			x.setPage(byte(first), byte(second), page)
		}
	}
}

// ExpirePages limits how many pages one call to Expire rewrites.
const ExpirePages = 64

// Expire removes entries that have expired by the given time, in Unix nanoseconds. It visits pages
// in a fixed order, so the result is deterministic. It stops after ExpirePages pages. Any expired
// entries that remain are harmless, since their tokens have expired too.
func (x *Txn) Expire(nanos int64) {
	now := FloorMinutes(nanos)
	left := ExpirePages
	for first := 0; x.t.next <= now && first < 256; first++ {
		for second := 0; x.t.earliest[first] <= now && second < nodePages; second++ {
			if x.t.nodes[first].earliest[second] > now {
				continue
			}
			if left--; left < 0 {
				return
			}
			page := x.t.nodes[first].pages[second]
			x.setPage(byte(first), byte(second), page.withoutExpired(now))
		}
	}
}

// FloorMinutes converts Unix nanoseconds to minutes, the unit of entry expiries, rounding down.
func FloorMinutes(nanos int64) uint32 {
	return uint32(min(max(nanos, 0)/nanosPerMinute, int64(never)-1))
}
