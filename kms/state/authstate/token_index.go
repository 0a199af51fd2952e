package authstate

import "github.com/signet-kms/signet/kms/state/stored"

// indexToken adds a new token and indexes it. It takes ownership of t.
func (tx *Txn) indexToken(t *Token) {
	t.Derive()
	tx.tokens.Insert(t.Hash, t)
	tx.joinGroups(t)
	if !AccessorEmbedsHash(t.Accessor, t.Hash) {
		tx.accessors.Insert([]byte(t.Accessor), t.Hash)
	}
	if t.Expire != 0 {
		tx.tokenExpiries.Insert(stored.TimePath(t.Expire, t.Hash), struct{}{})
	}
	if len(t.Parent) != 0 {
		tx.children.Insert(childPath(t.Parent, t.Hash), struct{}{})
	}
}

// orphanChildren detaches the selected children of a token from it.
func (tx *Txn) orphanChildren(hash []byte, selected func(*Token) bool) {
	for _, child := range tx.childrenOf(hash) {
		if old, ok := tx.tokens.Get(child); ok && selected(old) {
			t := *old
			t.Parent = nil
			tx.children.Delete(childPath(hash, child))
			tx.tokens.Insert(child, &t)
		}
	}
}

// expireTokens removes up to ExpireBatch expired tokens, along with their descendants. This only frees memory:
// an expired token is refused whether or not it has been removed.
func (tx *Txn) expireTokens() {
	for range ExpireBatch {
		first, _, ok := tx.tokenExpiries.Root().Minimum()
		if !ok || stored.PathTime(first) > tx.Time {
			return
		}
		tx.removeTree(first[8:])
	}
}

func (tx *Txn) childrenOf(hash []byte) [][]byte {
	var out [][]byte
	tx.children.Root().WalkPrefix(hash, func(k []byte, _ struct{}) bool {
		out = append(out, append([]byte(nil), k[len(hash):]...))
		return false
	})
	return out
}

// removeTree removes a token and its descendants and returns how many it removed. It uses a work
// list because recursion could overflow the stack on a chain of a million tokens. A console session
// also takes the token that it owns; see SessionOwns.
func (tx *Txn) removeTree(hash []byte) int {
	removed := 0
	for todo := [][]byte{append([]byte(nil), hash...)}; len(todo) > 0; {
		h := todo[len(todo)-1]
		todo = append(todo[:len(todo)-1], tx.childrenOf(h)...)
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
		if len(t.Parent) != 0 {
			tx.children.Delete(childPath(t.Parent, h))
			if t.IsSession() && t.Meta[SessionOwns] != "" {
				todo = append(todo, t.Parent)
			}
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

func childPath(parent, child []byte) []byte {
	return append(append(make([]byte, 0, len(parent)+len(child)), parent...), child...)
}
