package wrapped

import (
	"github.com/hashicorp/go-msgpack/v2/codec"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Txn builds the next Table. Times are replicated time in Unix nanoseconds.
type Txn struct {
	entries  *btree.Txn[*Entry]
	expiries *btree.Txn[struct{}]
	owned    *btree.Txn[*Entry]
	charged  *btree.Txn[int]
	total    int
}

// Txn starts a transaction that leaves t unchanged.
func (t Table) Txn() Txn {
	return Txn{t.entries.Txn(), t.expiries.Txn(), t.owned.Txn(), t.charged.Txn(), t.total}
}

// Commit returns the table with the changes so far.
func (x *Txn) Commit() Table {
	return Table{x.entries.Commit(), x.expiries.Commit(), x.owned.Commit(), x.charged.Commit(), x.total}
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
		dropped, err = usage{x.owned.Root(), x.charged.Root(), x.total}.findRoom(e.Owner, e.Maker, ended)
	}
	if err != nil {
		return nil, err
	}
	for _, old := range dropped {
		x.remove(old)
	}
	x.insert(e)
	return dropped, nil
}

// RemoveOwner removes all entries of an owner.
func (x *Txn) RemoveOwner(owner string) {
	for _, e := range ownedBy(x.owned.Root(), owner) {
		x.remove(e)
	}
}

// Take removes the entry of a token. Error: stateerr.ErrTokenMissing if it is gone or has expired.
func (x *Txn) Take(hash []byte, now int64) error {
	e := byHash(x.entries.Root(), hash)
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
		first, _, ok := x.expiries.Root().Minimum()
		if !ok || stored.PathTime(first) > now {
			return
		}
		e, _ := x.entries.Get(first[len(first)-2*accessorSize:])
		x.remove(e)
	}
}

// Clear removes all entries and returns their accessors.
func (x *Txn) Clear() (accessors []string) {
	x.entries.Root().Walk(func(accessor []byte, _ *Entry) bool {
		accessors = append(accessors, string(accessor))
		return false
	})
	*x = NewTable().Txn()
	return accessors
}

// Read is the inverse of Table.Write. Errors are of type *stateerr.Corruption.
func (x *Txn) Read(dec *codec.Decoder, count int) error {
	for range count {
		e := &Entry{}
		if err := msgpack.DecodeNext(dec, e); err != nil {
			return err
		}
		if err := e.Validate(); err != nil {
			return err
		}
		if x.insert(e) {
			return stateerr.Corruptf("duplicate wrapped response")
		}
	}
	return nil
}

func (x *Txn) insert(e *Entry) (repeated bool) {
	accessor := []byte(e.Accessor())
	_, repeated = x.entries.Insert(accessor, e)
	x.expiries.Insert(stored.TimePath(e.Expire(), accessor), struct{}{})
	x.owned.Insert(ownedPath(e.Owner, string(accessor)), e)
	x.charge(e.Owner, e.Size())
	return repeated
}

func (x *Txn) remove(e *Entry) {
	accessor := []byte(e.Accessor())
	x.entries.Delete(accessor)
	x.expiries.Delete(stored.TimePath(e.Expire(), accessor))
	x.owned.Delete(ownedPath(e.Owner, string(accessor)))
	x.charge(e.Owner, -e.Size())
}

func (x *Txn) charge(owner string, size int) {
	x.total += size
	if before, _ := x.charged.Get([]byte(owner)); before+size == 0 {
		x.charged.Delete([]byte(owner))
	} else {
		x.charged.Insert([]byte(owner), before+size)
	}
}
