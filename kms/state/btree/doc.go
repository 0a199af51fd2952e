// Package btree is the ordered map of the replicated state: a persistent B+ tree with
// byte strings as keys. A Txn copies the nodes that it changes and shares all others
// with the Tree it began from. An entry takes about 45 bytes beside its key and is no
// heap object of its own, which keeps garbage collection cheap with millions of them.
//
// It never copies or changes a key or a value: the caller must not change them either,
// once they are inserted. It has no I/O, no clock, no randomness and no locks.
//
// The invariant: a Tree never changes, so any number of goroutines may read it. Its
// shape depends on the order of earlier changes; no result does.
//
// Start reading at node.go (layout and lookups), then txn.go (changes).
package btree
