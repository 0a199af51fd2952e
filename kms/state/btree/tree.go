package btree

import "strings"

// Tree is an immutable map, ordered by bytes.Compare.
type Tree[T any] struct {
	root  *Node[T]
	size  int
	owner *owner // a Batch with the same owner may modify the tree in place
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
		level = pack(len(below), func(i int) entry[T] { return link(below[i]) })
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
func (t *Tree[T]) Get(key []byte) (T, bool) { return get(t.root, key) }

// At returns the value of key, or the zero value.
func (t *Tree[T]) At(key []byte) T {
	value, _ := get(t.root, key)
	return value
}

// Values returns, in order, the values whose keys begin with prefix.
func Values[T any](t *Tree[T], prefix []byte) (all []T) {
	WalkPrefix(t.root, prefix, func(_ []byte, v T) bool { all = append(all, v); return false })
	return all
}

// Names returns all keys, in order.
func Names[T any](t *Tree[T]) (names []string) {
	Walk(t.root, func(key []byte, _ T) bool { names = append(names, string(key)); return false })
	return names
}

// NamesAfter pages through the entries whose keys are prefix and a name. It returns the first limit
// listed names that are greater than after, and starts there, so paging takes linear time.
func NamesAfter[T any](t *Tree[T], prefix, after string, limit int, listed func(T) bool) (names []string) {
	WalkFrom(t.root, []byte(prefix+after), func(key []byte, value T) bool {
		name, ok := strings.CutPrefix(string(key), prefix)
		if ok && name != after && listed(value) {
			names = append(names, name)
		}
		return !ok || len(names) == limit
	})
	return names
}
