package authstate

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stored"
)

// indexToken adds a new token and indexes it. It takes ownership of t.
func (tx *Txn) indexToken(t *Token) {
	t.Derive()
	tx.shareWithSibling(t)
	if t.Expire != 0 {
		tx.tokenExpiries.Insert(t.newExpiryKey(), struct{}{})
	}
	tx.tokens.Insert(t.Hash, t)
	tx.joinGroups(t)
	if !AccessorEmbedsHash(t.Accessor, t.Hash) {
		tx.accessors.Insert([]byte(t.Accessor), t.Hash)
	}
}

// orphanChildren detaches the selected children of a token from it.
func (tx *Txn) orphanChildren(hash []byte, selected func(*Token) bool) {
	for _, old := range tx.childrenOf(hash) {
		if selected(old) {
			t := *old
			t.Parent = nil
			tx.leaveGroup(parentGroup(hash), t.head())
			tx.tokens.Insert(t.Hash, &t)
		}
	}
}

// expireTokens removes up to ExpireBatch expired tokens, along with their descendants. This only frees memory:
// an expired token is refused whether or not it has been removed.
func (tx *Txn) expireTokens() {
	for range ExpireBatch {
		first, _, ok := btree.Minimum(tx.tokenExpiries.Root())
		if !ok || stored.PathTime(first) > tx.Time {
			return
		}
		tx.removeTree(first[8:])
	}
}

// childrenOf returns the children of the token with the given hash, in the order of their hashes.
func (s *Table) childrenOf(hash []byte) []*Token {
	return slices.DeleteFunc(s.candidates(parentGroup(hash)), func(t *Token) bool { return !bytes.Equal(t.Parent, hash) })
}

// Children yields the children of the token with the given hash. Unlike childrenOf, it does no work for the children
// that the caller doesn't ask for.
func (s *Table) Children(hash []byte) iter.Seq[*Token] {
	return func(yield func(*Token) bool) {
		stopped := false
		visit := func(_ []byte, t *Token) bool {
			stopped = bytes.Equal(t.Parent, hash) && !yield(t)
			return stopped
		}

		btree.WalkPrefix(s.TokenGroupIndex.Root(), parentGroup(hash), func(_ []byte, heads []uint32) bool {
			for i := 0; i < len(heads) && !stopped; i++ {
				if i == 0 || heads[i] != heads[i-1] {
					btree.WalkPrefix(s.TokenTree.Root(), binary.BigEndian.AppendUint32(nil, heads[i]), visit)
				}
			}
			return stopped
		})
	}
}

// removeTree removes a token and its descendants and returns how many it removed. It uses a work
// list because recursion could overflow the stack on a chain of a million tokens. A console session
// also takes the token that it owns; see SessionOwns.
func (tx *Txn) removeTree(hash []byte) int {
	removed := 0
	for todo := [][]byte{hash}; len(todo) > 0; {
		h := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		for _, child := range tx.childrenOf(h) {
			todo = append(todo, child.Hash)
		}
		t, ok := tx.tokens.Delete(h)
		if !ok {
			continue
		}
		removed++
		tx.leaveGroups(t)
		tx.accessors.Delete([]byte(t.Accessor))
		if t.Expire != 0 {
			tx.tokenExpiries.Delete(stored.TimePath(t.Expire, h))
		}
		if len(t.Parent) != 0 && t.IsSession() && t.Meta[SessionOwns] != "" {
			todo = append(todo, t.Parent)
		}
	}
	return removed
}

// RevokeTokens removes the selected tokens with their descendants, and returns how many it removed.
// It scans all tokens, so it is only for rare operations.
func (tx *Txn) RevokeTokens(selected func(*Token) bool) int {
	return tx.revokeIn(allTokens(), selected)
}

// revokeIn is RevokeTokens for a selection that lies within g.
func (tx *Txn) revokeIn(g group, selected func(*Token) bool) (removed int) {
	for _, t := range tx.candidates(g) {
		if selected(t) {
			removed += tx.removeTree(t.Hash)
		}
	}
	return removed
}

// endRenewals makes a deleted role's tokens non-renewable, so that a recreated or restored role
// with the same name cannot renew them. The ofRole function selects the tokens, which must lie within g.
func (tx *Txn) endRenewals(g group, ofRole func(*Token) bool) {
	for _, old := range tx.candidates(g) {
		if old.Renewable && ofRole(old) {
			t := *old
			t.Renewable = false
			tx.tokens.Insert(t.Hash, &t)
		}
	}
}
