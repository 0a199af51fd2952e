package revocation

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"
)

// EntrySize is the size of an entry in bytes. An entry is a 16-byte ID, a 4-byte expiry ("until",
// in minutes since the Unix epoch, rounded up) and an 8-byte Mark. Numbers are big-endian.
//
// Entries are compact because there may be millions: each JWT verification looks up three entries,
// and unsealing loads all of them. The first 13 bits of the ID assign an entry to one of 8,192
// sorted pages. Changing an entry copies only its page, that page's tableNode and the Table struct.
// Entries are spread evenly over pages because IDs are keyed hashes, which clients cannot choose.
const EntrySize = 28

// nodePages is the number of pages in a tableNode.
const nodePages = 32

// ID identifies an entry without revealing its token, subject or application. The leading bits
// encode the Kind, so entries of a kind are stored together and lookups can skip empty kinds.
type ID [16]byte

// Kind distinguishes entries for tokens, subjects and applications.
type Kind byte

const (
	KindToken       Kind = iota // the ID starts with the bit 0
	KindSubject                 // the ID starts with the bits 10
	KindApplication             // the ID starts with the bits 11
	numKinds
)

// KindOf returns the kind encoded in the first byte of an ID.
func KindOf(first byte) Kind {
	if first < 0x80 {
		return KindToken
	}
	return KindSubject + Kind(first>>6&1)
}

// WithKind returns id with its leading bits set to kind k.
func (id ID) WithKind(k Kind) ID {
	switch k {
	case KindToken:
		id[0] &= 0x7f
	case KindSubject:
		id[0] = id[0]&0x3f | 0x80
	case KindApplication:
		id[0] |= 0xc0
	}
	return id
}

// Mark is an entry's value. The top byte holds flags, and the rest holds a revoked-before time in
// Unix seconds.
type Mark uint64

const (
	MarkRevoked       Mark = 1 << (56 + iota) // the token is revoked
	MarkUsed                                  // the single-use token has been used
	MarkRevokedBefore                         // the entry holds a time; tokens issued before it are revoked

	MarkFlags   = MarkRevoked | MarkUsed | MarkRevokedBefore
	markSeconds = 1<<56 - 1
)

// RevokedBefore returns the revoked-before time in Unix seconds, or 0.
func (m Mark) RevokedBefore() int64 { return int64(m & markSeconds) }

// valid reports whether m is a legal mark for an entry of kind k.
func (m Mark) valid(k Kind) bool {
	switch {
	case m&^(MarkFlags|markSeconds) != 0:
		return false
	case k != KindToken:
		return m&MarkFlags == MarkRevokedBefore
	case m&MarkRevokedBefore != 0:
		return false
	}
	return m&MarkFlags != 0 && m&markSeconds == 0
}

// never is the sentinel used as the earliest expiry when a page, node or table has no entries.
const never = ^uint32(0)

const nanosPerMinute = 60_000_000_000

// CeilMinutes converts Unix nanoseconds to an entry expiry, rounding up.
func CeilMinutes(nanos int64) uint32 {
	if nanos <= 0 {
		return 0
	}
	return uint32(min((nanos-1)/nanosPerMinute+1, int64(never)-1))
}

// Forever is the expiry of a permanent entry. It lies beyond the last representable time.
const Forever = uint32(math.MaxInt64/nanosPerMinute) + 1

// NanosOf converts an entry expiry to Unix nanoseconds.
func NanosOf(until uint32) int64 {
	if until >= Forever {
		return math.MaxInt64
	}
	return int64(until) * nanosPerMinute
}

// entryPage holds entries sorted by ID. A search scans the compact keys array and reads a full
// entry only on a match, which saves cache misses because almost every lookup finds nothing.
type entryPage struct {
	rows []byte
	keys []uint32 // keys[i] is keyOf(entry i)
}

// newPage returns a page backed by rows, which must be sorted and must not be modified later.
func newPage(rows []byte) entryPage {
	if len(rows) == 0 {
		return entryPage{}
	}
	p := entryPage{rows, make([]uint32, len(rows)/EntrySize)}
	for i := range p.keys {
		p.keys[i] = keyOf(p.entry(i))
	}
	return p
}

func (p *entryPage) len() int { return len(p.keys) }

func (p *entryPage) entry(i int) []byte {
	return p.rows[i*EntrySize : (i+1)*EntrySize : (i+1)*EntrySize]
}

// UntilOf returns the expiry of a raw entry.
func UntilOf(entry []byte) uint32 { return binary.BigEndian.Uint32(entry[16:]) }

// MarkOf returns the mark of a raw entry.
func MarkOf(entry []byte) Mark { return Mark(binary.BigEndian.Uint64(entry[20:])) }

// ValidEntry reports whether a raw entry has a legal mark and expiry.
func ValidEntry(e []byte) bool { return MarkOf(e).valid(KindOf(e[0])) && UntilOf(e) != never }

// keyOf returns the search key for an ID within its page. It skips the first 13 bits, which select
// the page, and returns the next 27 bits followed by five zero bits.
func keyOf(id []byte) uint32 { return binary.BigEndian.Uint32(id[1:]) << 5 }

// guess estimates the position of a search key in the page, assuming that keys are uniformly
// distributed. The page must not be empty.
func (p *entryPage) guess(want uint32) int { return int(uint64(len(p.keys)) * uint64(want) >> 32) }

// find returns the position of id, or its insertion point. It estimates the position by
// interpolation, refines the estimate once, and then scans the neighbouring entries.
func (p *entryPage) find(id *ID) (at int, found bool) {
	n, want := len(p.keys), keyOf(id[:])
	if n == 0 {
		return 0, false
	}
	at = p.guess(want)
	return p.findFrom(id, at, p.keys[at])
}

// findFrom continues a search from an estimated position. The key argument must be p.keys[at].
func (p *entryPage) findFrom(id *ID, at int, key uint32) (int, bool) {
	n, want := len(p.keys), keyOf(id[:])
	ahead := int64(want) - int64(key)
	at = min(max(0, at+int(ahead*int64(n)>>32)), n-1)
	for at > 0 && p.keys[at-1] >= want {
		at--
	}
	for ; at < n && p.keys[at] <= want; at++ {
		if p.keys[at] < want {
			continue
		}
		if order := bytes.Compare(p.entry(at)[:16], id[:]); order >= 0 {
			return at, order == 0
		}
	}
	return at, false
}

// with returns a copy of p with an entry inserted or replaced at position at.
func (p entryPage) with(at int, replace bool, id *ID, until uint32, mark Mark) entryPage {
	before, after := p.rows[:at*EntrySize], p.rows[at*EntrySize:]
	if replace {
		after = after[EntrySize:]
	}
	rows := make([]byte, 0, len(before)+EntrySize+len(after))
	rows = append(append(rows, before...), id[:]...)
	rows = binary.BigEndian.AppendUint32(rows, until)
	rows = binary.BigEndian.AppendUint64(rows, uint64(mark))
	return newPage(append(rows, after...))
}

// withoutExpired returns a copy of the page without its expired entries. The current time is given
// in minutes since the Unix epoch.
func (p entryPage) withoutExpired(now uint32) entryPage {
	var rows []byte
	for i := range p.len() {
		if e := p.entry(i); UntilOf(e) > now {
			rows = append(rows, e...)
		}
	}
	return newPage(slices.Clip(rows))
}

// earliest returns the earliest expiry on the page.
func (p *entryPage) earliest() uint32 {
	first := never
	for i := range p.len() {
		first = min(first, UntilOf(p.entry(i)))
	}
	return first
}

// tableNode holds the pages whose IDs share a first byte, indexed by the next five bits.
type tableNode struct {
	pages    [nodePages]entryPage
	earliest [nodePages]uint32 // earliest expiry on each page
}

// Table is an immutable set of entries. To find expired entries quickly, it tracks the earliest
// expiry per page, per node and overall. These expiries and the counts are derived from the pages.
type Table struct {
	nodes    [256]*tableNode // nodes by the first byte of their IDs; an empty node is nil
	earliest [256]uint32     // earliest expiry in each node
	next     uint32          // earliest expiry in the table
	counts   [numKinds]int
}

// pageOf returns the index of id's page within its node.
func pageOf(id []byte) byte { return id[1] >> 3 }

// NewTable returns an empty table.
func NewTable() *Table {
	t := &Table{next: never}
	for i := range t.earliest {
		t.earliest[i] = never
	}
	return t
}

func newNode() *tableNode {
	n := &tableNode{}
	for i := range n.earliest {
		n.earliest[i] = never
	}
	return n
}

// page returns the page for id, or nil if its node is empty.
func (t *Table) page(id *ID) *entryPage {
	node := t.nodes[id[0]]
	if node == nil {
		return nil
	}
	return &node.pages[pageOf(id[:])]
}

// Get returns the expiry and mark of the entry id.
func (t *Table) Get(id *ID) (until uint32, mark Mark, found bool) {
	page := t.page(id)
	if page == nil {
		return 0, 0, false
	}
	at, found := page.find(id)
	if !found {
		return 0, 0, false
	}
	e := page.entry(at)
	return UntilOf(e), MarkOf(e), true
}

// Each calls fn with the raw bytes of each entry, in ID order. fn must not modify them.
func (t *Table) Each(fn func(entry []byte)) {
	for _, node := range t.nodes {
		if node == nil {
			continue
		}
		for p := range node.pages {
			page := &node.pages[p]
			for i := range page.len() {
				fn(page.entry(i))
			}
		}
	}
}
