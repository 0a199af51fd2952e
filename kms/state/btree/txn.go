package btree

import "slices"

// minEntries is the minimum size of a non-root node. It is well under half of maxEntries, so that
// alternating inserts and deletes do not split and merge each time.
const minEntries = maxEntries / 4

// owner marks the trees and nodes that a Batch created since its last commit. It has a field because
// pointers to zero-size values may compare equal.
type owner struct{ _ byte }

// Batch groups the changes to any number of trees. The zero value is ready to use.
type Batch struct {
	owner *owner // nil if there are no changes
}

// Commit makes the trees immutable as they are now. Later changes make copies.
func (b *Batch) Commit() { b.owner = nil }

// Txn builds a new Tree from an existing one. It remains usable after a commit and is not safe for
// concurrent use.
type Txn[T any] struct {
	batch *Batch
	tree  **Tree[T] // the current tree; shared with no reader while there are uncommitted changes
}

// Edit returns a Txn that keeps its current tree in *tree, so that lookups there see every change.
// The tree that is there now is never modified. Commit b before sharing a later one.
func Edit[T any](b *Batch, tree **Tree[T]) *Txn[T] { return &Txn[T]{b, tree} }

// Begin starts a transaction in a batch of its own. Changes made in the transaction do not affect tree.
func Begin[T any](tree *Tree[T]) *Txn[T] { return Edit(new(Batch), &tree) }

// Root returns the root with all changes so far. It is valid until the next change: do
// not insert or delete during a walk over it.
func (t *Txn[T]) Root() *Node[T] { return (*t.tree).root }

// Len returns the number of entries.
func (t *Txn[T]) Len() int { return (*t.tree).size }

// Get returns the value of key, and whether there is one.
func (t *Txn[T]) Get(key []byte) (T, bool) { return (*t.tree).Get(key) }

// Commit commits t's batch and returns the tree. Later changes do not affect the returned tree.
func (t *Txn[T]) Commit() *Tree[T] {
	t.batch.Commit()
	return *t.tree
}

// Insert sets the value of key and returns the previous value, if any. The tree keeps the key slice
// without copying it.
func (t *Txn[T]) Insert(key []byte, value T) (old T, replaced bool) {
	root := writableRoot(t)
	if old, replaced = insert(t, root, key, value); !replaced {
		(*t.tree).size++
	}
	if len(root.entries) > maxEntries {
		(*t.tree).root = &Node[T]{owner: t.batch.owner, entries: []entry[T]{link(root)}}
		split(t, (*t.tree).root, 0)
	}
	return old, replaced
}

// insert adds to the writable node n, and may leave it one entry over capacity.
func insert[T any](t *Txn[T], n *Node[T], key []byte, value T) (old T, replaced bool) {
	i, equal := search(n, key)
	if isLeaf(n) {
		if equal {
			old, n.entries[i] = n.entries[i].value, entry[T]{key: key, value: value}
		} else {
			n.entries = slices.Insert(n.entries, i+1, entry[T]{key: key, value: value})
		}
		return old, equal
	}
	i = max(i, 0)
	child := writable(t, n.entries[i].child)
	old, replaced = insert(t, child, key, value)
	n.entries[i] = link(child)
	if len(child.entries) > maxEntries {
		split(t, n, i)
	}
	return old, replaced
}

// Delete removes key, and returns its value, if it had one.
func (t *Txn[T]) Delete(key []byte) (old T, existed bool) {
	if old, existed = t.Get(key); !existed {
		return old, false
	}
	root := writableRoot(t)
	remove(t, root, key)
	(*t.tree).size--
	if len(root.entries) == 1 && !isLeaf(root) {
		(*t.tree).root = root.entries[0].child
	}
	return old, true
}

// remove deletes a key from the subtree rooted at n. The key must exist and the node must be
// writable. The node may end up one entry short of minEntries.
func remove[T any](t *Txn[T], n *Node[T], key []byte) {
	i, _ := search(n, key)
	if isLeaf(n) {
		n.entries = slices.Delete(n.entries, i, i+1)
		return
	}
	child := writable(t, n.entries[i].child)
	remove(t, child, key)
	n.entries[i] = link(child)
	if len(child.entries) < minEntries {
		merge(t, n, max(i-1, 0))
	}
}

// split replaces child i of the writable parent by its two halves.
func split[T any](t *Txn[T], parent *Node[T], i int) {
	entries := parent.entries[i].child.entries
	half := len(entries) / 2
	parent.entries = slices.Replace(parent.entries, i, i+1, link(newNode(t, entries[:half])), link(newNode(t, entries[half:])))
}

// merge joins children i and i+1 of the writable parent, and splits the result evenly if it is too
// large.
func merge[T any](t *Txn[T], parent *Node[T], i int) {
	both := &Node[T]{owner: t.batch.owner, entries: slices.Concat(parent.entries[i].child.entries, parent.entries[i+1].child.entries)}
	parent.entries = slices.Replace(parent.entries, i, i+2, link(both))
	if len(both.entries) > maxEntries {
		split(t, parent, i)
	}
}

func writableRoot[T any](t *Txn[T]) *Node[T] {
	if t.batch.owner == nil {
		t.batch.owner = new(owner)
	}
	if old := *t.tree; old.owner != t.batch.owner {
		*t.tree = &Tree[T]{root: old.root, size: old.size, owner: t.batch.owner}
	}
	(*t.tree).root = writable(t, (*t.tree).root)
	return (*t.tree).root
}

// writable returns n if no Tree shares it, and else a copy.
func writable[T any](t *Txn[T], n *Node[T]) *Node[T] {
	if n.owner == t.batch.owner {
		return n
	}
	return newNode(t, n.entries)
}

// newNode copies entries into a new node. It leaves room for one more entry, because most
// transactions add only one.
func newNode[T any](t *Txn[T], entries []entry[T]) *Node[T] {
	return &Node[T]{owner: t.batch.owner, entries: append(make([]entry[T], 0, len(entries)+1), entries...)}
}

// DeletePrefix removes all entries whose keys begin with prefix.
func (t *Txn[T]) DeletePrefix(prefix []byte) {
	var keys [][]byte
	WalkPrefix(t.Root(), prefix, func(key []byte, _ T) bool { keys = append(keys, key); return false })
	for _, key := range keys {
		t.Delete(key)
	}
}
