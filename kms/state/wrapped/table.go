package wrapped

import (
	"bytes"
	"encoding/binary"

	"github.com/hashicorp/go-msgpack/v2/codec"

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
func (t Table) ByAccessor(accessor string) *Entry {
	e, _ := t.entries.Get([]byte(accessor))
	return e
}

// ByHash is like ByAccessor, for the hash of a token.
func (t Table) ByHash(hash []byte) *Entry { return byHash(t.entries.Root(), hash) }

func byHash(entries *btree.Node[*Entry], hash []byte) *Entry {
	if e, ok := entries.Get([]byte(AccessorOf(hash))); ok && bytes.Equal(e.Hash, hash) {
		return e
	}
	return nil
}

// Bytes returns the bytes charged to all owners.
func (t Table) Bytes() int { return t.total }

// Owners calls visit with each owner that has entries, and the bytes charged to it.
func (t Table) Owners(visit func(owner string, bytes int)) {
	t.charged.Root().Walk(func(owner []byte, bytes int) bool {
		visit(string(owner), bytes)
		return false
	})
}

// OwnedBy returns the entries of an owner.
func (t Table) OwnedBy(owner string) []*Entry { return ownedBy(t.owned.Root(), owner) }

// ownedPath returns the key of an entry in Table.owned, or with an empty accessor the owner's prefix.
func ownedPath(owner, accessor string) []byte {
	return append(binary.AppendUvarint(nil, uint64(len(owner))), owner+accessor...)
}

func ownedBy(owned *btree.Node[*Entry], owner string) []*Entry {
	return below(owned, ownedPath(owner, ""))
}

func below(tree *btree.Node[*Entry], prefix []byte) (entries []*Entry) {
	tree.WalkPrefix(prefix, func(_ []byte, e *Entry) bool {
		entries = append(entries, e)
		return false
	})
	return entries
}

// NextExpiry returns when the next entry expires, in Unix nanoseconds. ok is false if t is empty.
func (t Table) NextExpiry() (at int64, ok bool) {
	first, _, ok := t.expiries.Root().Minimum()
	if !ok {
		return 0, false
	}
	return stored.PathTime(first), true
}

// Write appends the entries to a snapshot. Their number is in the snapshot's header.
func (t Table) Write(enc *codec.Encoder) (err error) {
	t.entries.Root().Walk(func(_ []byte, e *Entry) bool {
		err = enc.Encode(e)
		return err != nil
	})
	return err
}
