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

func isLeaf[T any](n *Node[T]) bool { return len(n.entries) == 0 || n.entries[0].child == nil }

// link returns the entry that points to n from its parent.
func link[T any](n *Node[T]) entry[T] { return entry[T]{key: n.entries[0].key, child: n} }

// search returns the position of the last entry that sorts at or before key, or -1 if there is
// none. The second result reports an exact match.
func search[T any](n *Node[T], key []byte) (i int, equal bool) {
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

// get returns the value of key, and whether there is one.
func get[T any](n *Node[T], key []byte) (value T, ok bool) {
	for n != nil {
		i, equal := search(n, key)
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
func Minimum[T any](n *Node[T]) (key []byte, value T, ok bool) {
	if len(n.entries) == 0 {
		return nil, value, false
	}
	e := &n.entries[0]
	if e.child != nil {
		return Minimum(e.child)
	}
	return e.key, e.value, true
}

// Maximum returns the entry with the greatest key; ok is false if there is none.
func Maximum[T any](n *Node[T]) (key []byte, value T, ok bool) {
	if len(n.entries) == 0 {
		return nil, value, false
	}
	e := &n.entries[len(n.entries)-1]
	if e.child != nil {
		return Maximum(e.child)
	}
	return e.key, e.value, true
}

// Walk calls fn for each entry in key order, until fn returns true.
func Walk[T any](n *Node[T], fn func(key []byte, value T) (stop bool)) { walk(n, nil, fn) }

// WalkFrom is like Walk, but skips the keys that sort before the given key.
func WalkFrom[T any](n *Node[T], first []byte, fn func(key []byte, value T) (stop bool)) {
	walk(n, first, fn)
}

// WalkPrefix is Walk over the keys that begin with prefix.
func WalkPrefix[T any](n *Node[T], prefix []byte, fn func(key []byte, value T) (stop bool)) {
	walk(n, prefix, func(key []byte, value T) bool { return !bytes.HasPrefix(key, prefix) || fn(key, value) })
}

func walk[T any](n *Node[T], first []byte, fn func([]byte, T) bool) (stopped bool) {
	start := 0
	if len(first) > 0 {
		i, equal := search(n, first)
		if i < 0 || !equal && isLeaf(n) {
			i++
		}
		start = i
	}
	for _, e := range n.entries[start:] {
		if e.child == nil {
			stopped = fn(e.key, e.value)
		} else {
			stopped = walk(e.child, first, fn)
		}
		if stopped {
			return true
		}
		first = nil // the remaining subtrees hold only greater keys, so they need no lower bound
	}
	return false
}
