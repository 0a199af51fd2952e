package btree

import "bytes"

// maxEntries is the capacity of a node. A change copies one node per level, so wider nodes create
// more garbage, while narrower ones need more heap objects.
const maxEntries = 16

// Node is a subtree. All its leaves are equally deep, and only a root may be empty.
type Node[T any] struct {
	owner   *owner     // a Txn with the same owner may modify the node in place
	entries []entry[T] // sorted by key; the array is shared with no other node
}

// entry is one slot of a node. In a leaf, it holds a key and its value. In an inner node, it holds
// a child and the smallest key under that child.
type entry[T any] struct {
	key   []byte
	value T
	child *Node[T]
}

func (n *Node[T]) isLeaf() bool { return len(n.entries) == 0 || n.entries[0].child == nil }

// link returns the entry that points to n from its parent.
func (n *Node[T]) link() entry[T] { return entry[T]{key: n.entries[0].key, child: n} }

// search returns the position of the last entry that sorts at or before key, or -1 if there is
// none. The second result reports an exact match.
func (n *Node[T]) search(key []byte) (i int, equal bool) {
	low, high := 0, len(n.entries)
	for low < high {
		middle := (low + high) / 2
		switch order := bytes.Compare(n.entries[middle].key, key); {
		case order == 0:
			return middle, true
		case order < 0:
			low = middle + 1
		default:
			high = middle
		}
	}
	return low - 1, false
}

// Get returns the value of key, and whether there is one.
func (n *Node[T]) Get(key []byte) (value T, ok bool) {
	for n != nil {
		i, equal := n.search(key)
		if i < 0 {
			break
		}
		e := &n.entries[i]
		if equal && e.child == nil {
			return e.value, true
		}
		n = e.child
	}
	return value, false
}

// Minimum returns the entry with the smallest key; ok is false if there is none.
func (n *Node[T]) Minimum() (key []byte, value T, ok bool) {
	if len(n.entries) == 0 {
		return nil, value, false
	}
	e := &n.entries[0]
	if e.child != nil {
		return e.child.Minimum()
	}
	return e.key, e.value, true
}

// Maximum returns the entry with the greatest key; ok is false if there is none.
func (n *Node[T]) Maximum() (key []byte, value T, ok bool) {
	if len(n.entries) == 0 {
		return nil, value, false
	}
	e := &n.entries[len(n.entries)-1]
	if e.child != nil {
		return e.child.Maximum()
	}
	return e.key, e.value, true
}

// Walk calls fn for each entry in key order, until fn returns true.
func (n *Node[T]) Walk(fn func(key []byte, value T) (stop bool)) { n.walk(nil, fn) }

// WalkFrom is like Walk, but skips the keys that sort before the given key.
func (n *Node[T]) WalkFrom(first []byte, fn func(key []byte, value T) (stop bool)) { n.walk(first, fn) }

// WalkPrefix is Walk over the keys that begin with prefix.
func (n *Node[T]) WalkPrefix(prefix []byte, fn func(key []byte, value T) (stop bool)) {
	n.walk(prefix, func(key []byte, value T) bool { return !bytes.HasPrefix(key, prefix) || fn(key, value) })
}

func (n *Node[T]) walk(first []byte, fn func([]byte, T) bool) (stopped bool) {
	start := 0
	if len(first) > 0 {
		i, equal := n.search(first)
		if i < 0 || !equal && n.isLeaf() {
			i++
		}
		start = i
	}
	for _, e := range n.entries[start:] {
		if e.child == nil {
			stopped = fn(e.key, e.value)
		} else {
			stopped = e.child.walk(first, fn)
		}
		if stopped {
			return true
		}
		first = nil // the remaining subtrees hold only greater keys, so they need no lower bound
	}
	return false
}
