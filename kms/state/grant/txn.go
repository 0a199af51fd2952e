package grant

import (
	"slices"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Txn changes a Table.
type Txn struct {
	table    *Table
	clients  *btree.Txn[*Client]
	grants   *btree.Txn[packed]
	removals *btree.Txn[struct{}]
}

// Edit returns a Txn that changes t as part of b.
func Edit(b *btree.Batch, t *Table) Txn {
	return Txn{t, btree.Edit(b, &t.clients), btree.Edit(b, &t.grants), btree.Edit(b, &t.removals)}
}

func removalPath(path []byte, p packed) []byte {
	return stored.TimePath(int64(removal(p.ends()))*1e9, path)
}

// put stores a grant and reports whether it replaced one.
func (x Txn) put(path []byte, p packed) bool {
	old, replaced := x.grants.Insert(path, p)
	if replaced && removal(old.ends()) == removal(p.ends()) {
		return true
	}
	if replaced {
		x.removals.Delete(removalPath(path, old))
	}
	x.removals.Insert(removalPath(path, p), struct{}{})
	return replaced
}

func (x Txn) save(path []byte, g *Grant, now uint32) {
	g.settle(now)
	x.put(path, g.pack())
}

func (x Txn) remove(path []byte) {
	if old, existed := x.grants.Delete(path); existed {
		x.removals.Delete(removalPath(path, old))
	}
}

// pathsUnder returns the paths of the grants under prefix. Callers change the grants afterwards,
// because a tree must not change during a walk.
func (x Txn) pathsUnder(prefix []byte) (paths [][]byte) {
	btree.WalkPrefix(x.grants.Root(), prefix, func(path []byte, _ packed) bool { paths = append(paths, path); return false })
	return paths
}

// expireBatch limits how many grants one command removes.
const expireBatch = 1000

// Expire removes grants that are due for removal at the given time, in Unix nanoseconds.
func (x Txn) Expire(nanos int64) {
	for range expireBatch {
		first, _, ok := btree.Minimum(x.removals.Root())
		if !ok || stored.PathTime(first) > nanos {
			return
		}
		x.remove(first[8:])
	}
}

// HasClient reports whether an application is a client of any issuer.
func (x Txn) HasClient(application string) bool {
	return slices.ContainsFunc(btree.Values(x.table.clients, nil), func(c *Client) bool { return c.Name == application })
}

// DestroyIssuer removes an issuer's clients and grants.
func (x Txn) DestroyIssuer(name string) {
	x.clients.DeletePrefix(pathOf(name, ""))
	for _, path := range x.pathsUnder(pathOf(name, "")) {
		x.remove(path)
	}
}
