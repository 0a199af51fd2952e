package dedup

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Store is an immutable record of recent proposals and idempotent requests.
type Store struct {
	Proposals *btree.Tree[*Page]       // recent proposals, keyed by page number
	Once      *btree.Tree[*OnceRecord] // idempotency records, keyed by caller and idempotency key hash
	OnceTimes *btree.Tree[struct{}]    // index of Once ordered by time, used for expiry
	OnceOrder *btree.Tree[struct{}]    // index of Once ordered by caller and then time, used for eviction
	OnceCount *btree.Tree[int]         // number of idempotency records of each caller
}

// New returns an empty Store.
func New() Store {
	return Store{
		Proposals: btree.New[*Page](),
		Once:      btree.New[*OnceRecord](),
		OnceTimes: btree.New[struct{}](),
		OnceOrder: btree.New[struct{}](),
		OnceCount: btree.New[int](),
	}
}

// Txn changes a Store.
type Txn struct {
	Proposals *btree.Txn[*Page]
	Once      *btree.Txn[*OnceRecord]
	OnceTimes *btree.Txn[struct{}]
	OnceOrder *btree.Txn[struct{}]
	OnceCount *btree.Txn[int]

	page *Page // uncommitted last page of Proposals, safe to modify in place; may be nil
}

// Edit returns a Txn that changes s as part of b. Call Txn.Commit whenever b is committed.
func Edit(b *btree.Batch, s *Store) *Txn {
	return &Txn{btree.Edit(b, &s.Proposals), btree.Edit(b, &s.Once), btree.Edit(b, &s.OnceTimes), btree.Edit(b, &s.OnceOrder), btree.Edit(b, &s.OnceCount), nil}
}

// Commit makes the last page of proposals immutable.
func (tx *Txn) Commit() { tx.page = nil }

// expireBatch limits how many proposal pages, and how many idempotency records, Expire removes per
// call.
const expireBatch = 1000

// Expire removes proposals and idempotency records that have expired by now, given in Unix
// nanoseconds.
func (tx *Txn) Expire(now int64) {
	tx.expireProposals(now)
	for range expireBatch {
		first, _, ok := btree.Minimum(tx.OnceTimes.Root())
		if !ok || stored.PathTime(first) > now-onceKept {
			return
		}
		tx.removeOnce(first[8:])
	}
}

// ProposalSection returns the pages of proposals in a snapshot.
func (tx *Txn) ProposalSection() stored.Section {
	return stored.Records(tx.Proposals, func(p *Page) []byte { return PagePath(p.Number) }, func(p *Page) error {
		return p.Each(func(int64, []byte, stateerr.Refusal) {})
	})
}

// OnceSection returns the idempotency records of a snapshot.
func (tx *Txn) OnceSection() stored.Section {
	return stored.Records(tx.Once, (*OnceRecord).path, func(r *OnceRecord) error {
		tx.indexOnce(r)
		return nil
	})
}
