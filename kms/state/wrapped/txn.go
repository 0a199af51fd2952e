package wrapped

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Txn changes a Table. Times are replicated time in Unix nanoseconds.
type Txn struct {
	table    *Table
	entries  *btree.Txn[*Entry]
	expiries *btree.Txn[struct{}]
	owned    *btree.Txn[*Entry]
	charged  *btree.Txn[int]
}

// Edit returns a Txn that changes t as part of b.
func Edit(b *btree.Batch, t *Table) *Txn {
	return &Txn{t, btree.Edit(b, &t.entries), btree.Edit(b, &t.expiries), btree.Edit(b, &t.owned), btree.Edit(b, &t.charged)}
}

// Put adds an entry, and returns the entries of ended makers that it dropped to make room. If replaces
// is the hash of a token, Put takes that token's entry in the same step; the new entry must then hold
// the same response for the same owner, and needs no room.
// Errors: stateerr.ErrTokenExists, and those of Take or of Table.CheckRoom.
func (x *Txn) Put(e *Entry, replaces []byte, now int64, ended Ended) (dropped []*Entry, err error) {
	if _, exists := x.entries.Get([]byte(e.Accessor())); exists {
		return nil, stateerr.ErrTokenExists
	}
	if len(replaces) != 0 {
		err = x.Take(replaces, now)
	} else {
		dropped, err = x.table.findRoom(e.Owner, e.Maker, ended)
	}
	if err != nil {
		return nil, err
	}
	for _, old := range dropped {
		x.remove(old)
	}
	x.entries.Insert([]byte(e.Accessor()), e)
	x.index(e)
	return dropped, nil
}

// RemoveOwner removes all entries of an owner.
func (x *Txn) RemoveOwner(owner string) {
	for _, e := range x.table.OwnedBy(owner) {
		x.remove(e)
	}
}

// Take removes the entry of a token. Error: stateerr.ErrTokenMissing if it is gone or has expired.
func (x *Txn) Take(hash []byte, now int64) error {
	e := x.table.ByHash(hash)
	if e == nil || now >= e.Expire() {
		return stateerr.ErrTokenMissing
	}
	x.remove(e)
	return nil
}

// expireBatch limits how many expired entries one command removes.
const expireBatch = 1000

// Expire removes expired entries, up to a fixed number.
func (x *Txn) Expire(now int64) {
	for range expireBatch {
		first, _, ok := btree.Minimum(x.expiries.Root())
		if !ok || stored.PathTime(first) > now {
			return
		}
		e, _ := x.entries.Get(first[len(first)-2*accessorSize:])
		x.remove(e)
	}
}

// Clear removes all entries and returns their accessors.
func (x *Txn) Clear() []string {
	accessors := btree.Names(x.table.entries)
	*x.table = NewTable()
	return accessors
}

// Section returns the wrapped responses of a snapshot.
func (x *Txn) Section() stored.Section {
	return stored.Records(x.entries, func(e *Entry) []byte { return []byte(e.Accessor()) }, func(e *Entry) error {
		err := e.Validate()
		if err == nil {
			x.index(e)
		}
		return err
	})
}

func (x *Txn) index(e *Entry) {
	accessor := []byte(e.Accessor())
	x.expiries.Insert(stored.TimePath(e.Expire(), accessor), struct{}{})
	x.owned.Insert(ownedPath(e.Owner, string(accessor)), e)
	x.charge(e.Owner, e.Size())
}

func (x *Txn) remove(e *Entry) {
	accessor := []byte(e.Accessor())
	x.entries.Delete(accessor)
	x.expiries.Delete(stored.TimePath(e.Expire(), accessor))
	x.owned.Delete(ownedPath(e.Owner, string(accessor)))
	x.charge(e.Owner, -e.Size())
}

func (x *Txn) charge(owner string, size int) {
	x.table.total += size
	if before, _ := x.charged.Get([]byte(owner)); before+size == 0 {
		x.charged.Delete([]byte(owner))
	} else {
		x.charged.Insert([]byte(owner), before+size)
	}
}
