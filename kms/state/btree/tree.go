package btree

// Tree is an immutable map, ordered by bytes.Compare.
type Tree[T any] struct {
	root *Node[T]
	size int
}

// New returns an empty tree.
func New[T any]() *Tree[T] { return &Tree[T]{root: &Node[T]{}} }

// FromSorted builds a tree of count entries in linear time. It calls at(i) to get entry i. Keys
// must be strictly increasing; this is not checked.
func FromSorted[T any](count int, at func(i int) (key []byte, value T)) *Tree[T] {
	if count == 0 {
		return New[T]()
	}
	level := pack(count, func(i int) (e entry[T]) {
		e.key, e.value = at(i)
		return e
	})
	for len(level) > 1 {
		below := level
		level = pack(len(below), func(i int) entry[T] { return below[i].link() })
	}
	return &Tree[T]{root: level[0], size: count}
}

// pack spreads count entries evenly over as few nodes as can hold them.
func pack[T any](count int, at func(i int) entry[T]) []*Node[T] {
	nodes := make([]*Node[T], (count+maxEntries-1)/maxEntries)
	done := 0
	for i := range nodes {
		entries := make([]entry[T], (count-done)/(len(nodes)-i))
		for k := range entries {
			entries[k] = at(done + k)
		}
		nodes[i], done = &Node[T]{entries: entries}, done+len(entries)
	}
	return nodes
}

// Len returns the number of entries.
func (t *Tree[T]) Len() int { return t.size }

// Root returns the root node. The pointer changes if and only if a transaction inserts or deletes
// an entry.
func (t *Tree[T]) Root() *Node[T] { return t.root }

// Get returns the value of key, and whether there is one.
func (t *Tree[T]) Get(key []byte) (T, bool) { return t.root.Get(key) }

// Txn starts a transaction. Changes made in the transaction do not affect t.
func (t *Tree[T]) Txn() *Txn[T] { return &Txn[T]{tree: t} }
