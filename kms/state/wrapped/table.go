package wrapped

import (
	"bytes"
	"encoding/binary"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Table holds the wrapped responses. It is immutable.
type Table struct {
	entries  *btree.Tree[*Entry]   // accessor → entry
	expiries *btree.Tree[struct{}] // index of accessors, ordered by expiry
	owned    *btree.Tree[*Entry]   // owner and accessor → entry; see ownedPath
	charged  *btree.Tree[int]      // owner → bytes
	total    int                   // sum of charged
}

// NewTable returns an empty table.
func NewTable() Table {
	return Table{entries: btree.New[*Entry](), expiries: btree.New[struct{}](), owned: btree.New[*Entry](), charged: btree.New[int]()}
}

// Len returns the number of entries.
func (t Table) Len() int { return t.entries.Len() }

// ByAccessor returns an entry even if it has expired, or nil.
func (t Table) ByAccessor(accessor string) *Entry { return t.entries.At([]byte(accessor)) }

// ByHash is like ByAccessor, for the hash of a token.
func (t Table) ByHash(hash []byte) *Entry {
	if e, ok := t.entries.Get([]byte(AccessorOf(hash))); ok && bytes.Equal(e.Hash, hash) {
		return e
	}
	return nil
}

// Bytes returns the bytes charged to all owners.
func (t Table) Bytes() int { return t.total }

// Owners calls visit with each owner that has entries, and the bytes charged to it.
func (t Table) Owners(visit func(owner string, bytes int)) {
	btree.Walk(t.charged.Root(), func(owner []byte, bytes int) bool {
		visit(string(owner), bytes)
		return false
	})
}

// OwnedBy returns the entries of an owner.
func (t Table) OwnedBy(owner string) []*Entry { return btree.Values(t.owned, ownedPath(owner, "")) }

// ownedPath returns the key of an entry in Table.owned, or with an empty accessor the owner's prefix.
func ownedPath(owner, accessor string) []byte {
	return append(binary.AppendUvarint(nil, uint64(len(owner))), owner+accessor...)
}

// NextExpiry returns when the next entry expires, in Unix nanoseconds. ok is false if t is empty.
func (t Table) NextExpiry() (at int64, ok bool) { return stored.FirstTime(t.expiries) }
