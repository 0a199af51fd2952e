package tokenstore

import (
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Store is an immutable set of auth tokens with its indexes.
type Store struct {
	ByHash     *btree.Tree[*stored.Token] // hash → token
	ByAccessor *btree.Tree[[]byte]        // accessor → hash, for accessors that do not embed the hash
	Children   *btree.Tree[struct{}]      // index of child tokens, keyed by parent hash and child hash
	Expiries   *btree.Tree[struct{}]      // index of expiring tokens, keyed by expiry time and hash
}

// New returns an empty Store.
func New() Store {
	return Store{
		ByHash:     btree.New[*stored.Token](),
		ByAccessor: btree.New[[]byte](),
		Children:   btree.New[struct{}](),
		Expiries:   btree.New[struct{}](),
	}
}

// Txn builds a new Store from an existing one.
type Txn struct {
	ByHash     *btree.Txn[*stored.Token]
	ByAccessor *btree.Txn[[]byte]
	Children   *btree.Txn[struct{}]
	Expiries   *btree.Txn[struct{}]
}

// Txn starts a transaction. Changes made in the transaction do not affect s.
func (s Store) Txn() Txn {
	return Txn{
		ByHash:     s.ByHash.Txn(),
		ByAccessor: s.ByAccessor.Txn(),
		Children:   s.Children.Txn(),
		Expiries:   s.Expiries.Txn(),
	}
}

// Commit returns a Store with all changes made so far. Later changes in tx do not affect that
// Store.
func (tx *Txn) Commit() Store {
	return Store{
		ByHash:     tx.ByHash.Commit(),
		ByAccessor: tx.ByAccessor.Commit(),
		Children:   tx.Children.Commit(),
		Expiries:   tx.Expiries.Commit(),
	}
}

// Token returns the token with the given hash, or nil.
func (tx *Txn) Token(hash []byte) *stored.Token {
	t, _ := tx.ByHash.Get(hash)
	return t
}

// Insert adds a new token and indexes it. It takes ownership of t.
func (tx *Txn) Insert(t *stored.Token) {
	t.Derive()
	tx.ByHash.Insert(t.Hash, t)
	if !stored.AccessorEmbedsHash(t.Accessor, t.Hash) {
		tx.ByAccessor.Insert([]byte(t.Accessor), t.Hash)
	}
	if t.Expire != 0 {
		tx.Expiries.Insert(stored.TimePath(t.Expire, t.Hash), struct{}{})
	}
	if len(t.Parent) != 0 {
		tx.Children.Insert(childPath(t.Parent, t.Hash), struct{}{})
	}
}

// OrphanChildren detaches the selected children of a token from it.
func (tx *Txn) OrphanChildren(hash []byte, selected func(*stored.Token) bool) {
	for _, child := range tx.childrenOf(hash) {
		if old, ok := tx.ByHash.Get(child); ok && selected(old) {
			t := *old
			t.Parent = nil
			tx.Children.Delete(childPath(hash, child))
			tx.ByHash.Insert(child, &t)
		}
	}
}

// Expire removes up to limit expired tokens, along with their descendants. This only frees memory:
// an expired token is refused whether or not it has been removed.
func (tx *Txn) Expire(now int64, limit int) {
	for range limit {
		first, _, ok := tx.Expiries.Root().Minimum()
		if !ok || stored.PathTime(first) > now {
			return
		}
		tx.RemoveTree(first[8:])
	}
}

func (tx *Txn) childrenOf(hash []byte) [][]byte {
	var out [][]byte
	tx.Children.Root().WalkPrefix(hash, func(k []byte, _ struct{}) bool {
		out = append(out, append([]byte(nil), k[len(hash):]...))
		return false
	})
	return out
}

// RemoveTree removes a token and its descendants and returns how many it removed. It uses a work
// list because recursion could overflow the stack on a chain of a million tokens.
func (tx *Txn) RemoveTree(hash []byte) int {
	removed := 0
	for todo := [][]byte{append([]byte(nil), hash...)}; len(todo) > 0; {
		h := todo[len(todo)-1]
		todo = append(todo[:len(todo)-1], tx.childrenOf(h)...)
		t, ok := tx.ByHash.Delete(h)
		if !ok {
			continue
		}
		removed++
		tx.ByAccessor.Delete([]byte(t.Accessor))
		if t.Expire != 0 {
			tx.Expiries.Delete(stored.TimePath(t.Expire, h))
		}
		if len(t.Parent) != 0 {
			tx.Children.Delete(childPath(t.Parent, h))
		}
	}
	return removed
}

// RemoveTrees removes the selected tokens with their descendants, and returns how many it removed.
// It scans all tokens: an index would slow every login and every unseal, for a rare operation.
func (tx *Txn) RemoveTrees(selected func(*stored.Token) bool) (removed int) {
	var hashes [][]byte
	tx.ByHash.Root().Walk(func(_ []byte, t *stored.Token) bool {
		if selected(t) {
			hashes = append(hashes, t.Hash)
		}
		return false
	})
	for _, hash := range hashes {
		removed += tx.RemoveTree(hash)
	}
	return removed
}

// EndRenewals makes a deleted role's tokens non-renewable, so that a recreated or restored role
// with the same name cannot renew them. The ofRole function selects the tokens.
func (tx *Txn) EndRenewals(ofRole func(*stored.Token) bool) {
	var theirs []*stored.Token
	tx.ByHash.Root().Walk(func(_ []byte, t *stored.Token) bool {
		if t.Renewable && ofRole(t) {
			theirs = append(theirs, t)
		}
		return false
	})
	for _, old := range theirs {
		t := *old
		t.Renewable = false
		tx.ByHash.Insert(t.Hash, &t)
	}
}

func childPath(parent, child []byte) []byte {
	return append(append(make([]byte, 0, len(parent)+len(child)), parent...), child...)
}
