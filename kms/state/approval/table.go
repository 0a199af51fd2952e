package approval

import (
	"cmp"
	"slices"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Table holds the rules and requests of all keys. It is immutable, except to a Txn.
type Table struct {
	rules    *btree.Tree[*KeyRule] // (mount UUID, key name) → rule
	requests *btree.Tree[*Request] // (mount UUID, key name, ID) → request
}

// NewTable returns an empty table.
func NewTable() Table { return Table{btree.New[*KeyRule](), btree.New[*Request]()} }

func (r *KeyRule) path() []byte { return keystate.AppendKeyPath(nil, r.Mount, r.Key) }

func (r Ref) path() []byte { return []byte(r.Mount + "/" + r.Key + "/" + r.ID) }

// Rule returns the rule of a key, or nil. It doesn't allocate, because every signature calls it.
func (t *Table) Rule(mount, key string) *KeyRule {
	var buf [192]byte
	return t.rules.At(keystate.AppendKeyPath(buf[:0], mount, key))
}

// Rules returns the rules of all keys.
func (t *Table) Rules() []*KeyRule { return btree.Values(t.rules, nil) }

// Request returns a request, or nil.
func (t *Table) Request(ref Ref) *Request { return t.requests.At(ref.path()) }

// Requests returns the requests of a key, oldest first.
func (t *Table) Requests(mount, key string) []*Request {
	all := btree.Values(t.requests, Ref{Mount: mount, Key: key}.path())
	slices.SortStableFunc(all, func(a, b *Request) int { return cmp.Compare(a.Created, b.Created) })
	return all
}

// ForSignature returns the approved request under which the requester can make the signature, or nil if there is none.
// This is how a key with an approval rule signs only what was approved (invariant 13).
//
// It prefers the newest request that lists the digest, then one that has counted it, and then the oldest one with a
// signature left. In the last case, the caller must commit the Use command before it returns the signature.
func (t *Table) ForSignature(use *Use, now int64) *Request {
	rule := t.Rule(use.Mount, use.Key)

	var listed, counted, spare *Request
	for _, r := range t.Requests(use.Mount, use.Key) {
		usable := r.Approved(now) && r.Version == use.Version && rule.IsRequester(&use.Requester, r)
		if !usable {
			continue
		}

		switch {
		case slices.Contains(r.Digests, use.Digest):
			listed = r
		case r.Covers(use.Digest):
			counted = r
		case spare == nil && len(r.Used) < r.Signatures:
			spare = r
		}
	}
	return cmp.Or(listed, counted, spare)
}

// ForChange returns an approved request to replace old with the given rule, which is nil for a removal. It returns
// nil if there is no such request.
func (t *Table) ForChange(old *KeyRule, to *Rule, now int64) *Request {
	for _, r := range t.Requests(old.Mount, old.Key) {
		if r.Approved(now) && r.ChangesRule && r.NewRule.Equal(to) {
			return r
		}
	}
	return nil
}

// Txn changes a Table, and has its lookups.
type Txn struct {
	*Table
	keys     *keystate.Txn
	rules    *btree.Txn[*KeyRule]
	requests *btree.Txn[*Request]
}

// Edit returns a Txn that changes t as part of b.
func Edit(b *btree.Batch, t *Table, keys *keystate.Txn) *Txn {
	return &Txn{t, keys, btree.Edit(b, &t.rules), btree.Edit(b, &t.requests)}
}

// RuleSection returns the rules of a snapshot.
func (tx *Txn) RuleSection() stored.Section { return stored.Records(tx.rules, (*KeyRule).path, nil) }

// RequestSection returns the requests of a snapshot.
func (tx *Txn) RequestSection() stored.Section {
	return stored.Records(tx.requests, (*Request).path, nil)
}

// PutRule stores a rule without any check, and voids the key's open requests.
func (tx *Txn) PutRule(r KeyRule) {
	tx.rules.Insert(r.path(), &r)
	for _, request := range tx.Requests(r.Mount, r.Key) {
		tx.close(request, wire.ApprovalVoided, nil)
	}
}

// dropRule removes a rule along with the key's requests, so every stored request has a rule.
func (tx *Txn) dropRule(r *KeyRule) {
	tx.rules.Delete(r.path())
	tx.requests.DeletePrefix(Ref{Mount: r.Mount, Key: r.Key}.path())
}

func (tx *Txn) put(r Request) { tx.requests.Insert(r.path(), &r) }

// close gives an open request its final state.
func (tx *Txn) close(old *Request, state string, by *Decision) {
	if !old.Open(tx.keys.Time) {
		return
	}

	r := *old
	r.Closed = state
	r.ClosedBy = by
	tx.put(r)
}

// DropRequests removes all requests. Disaster recovery can't know which ones were used or canceled after the backup.
func (tx *Txn) DropRequests() { tx.requests.DeletePrefix(nil) }

// DropOrphans removes the rules of destroyed keys. A lost key keeps its rule, because a backup from before the rule
// may bring the key back.
func (tx *Txn) DropOrphans() {
	for _, r := range tx.Rules() {
		if tx.keys.Key(r.Mount, r.Key) == nil && tx.keys.LostKey(r.Mount, r.Key) == nil {
			tx.dropRule(r)
		}
	}
}

// Merge restores a backup's rules into a running cluster whose keys are already merged. If both have a rule for a
// key, the later one wins. The backup's requests are ignored.
func (tx *Txn) Merge(backup *Table, keys *keystate.Table, report *clusterstate.Report) {
	for _, r := range backup.Rules() {
		if !tx.hasKeyOf(r, keys) {
			continue
		}

		name := tx.keys.Mounts.Label(r.Mount, r.Key)
		own := tx.Rule(r.Mount, r.Key)
		switch {
		case own == nil:
			tx.PutRule(*r)
			report.ApprovalRules.Restored.Add(name)
		case own.Changed < r.Changed:
			tx.PutRule(*r)
			report.ApprovalRules.Changed.Add(name)
		case !own.Equal(&r.Rule):
			report.ApprovalRules.Withheld.Add(name)
		}
	}
	tx.DropOrphans()
}

// hasKeyOf reports whether the key that a backup's rule protects still exists here, at least as a lost key.
func (tx *Txn) hasKeyOf(r *KeyRule, backupKeys *keystate.Table) bool {
	k := tx.keys.Key(r.Mount, r.Key)
	if lost := tx.keys.LostKey(r.Mount, r.Key); lost != nil {
		k = &lost.Key
	}
	if k == nil || k.Issuer != "" {
		return false
	}

	inBackup := backupKeys.Key(r.Mount, r.Key)
	nameReused := inBackup != nil && inBackup.Created != k.Created
	return !nameReused
}
