// Package btree implements the ordered map used by the replicated state: a persistent B+ tree with
// byte-string keys. A Txn copies the nodes it changes and shares the rest with the original Tree.
// An entry takes about 45 bytes plus its key and is not a separate heap object, which keeps garbage
// collection cheap with millions of entries.
//
// The package never copies or modifies keys and values, and callers must not modify them after
// insertion. It uses no I/O, clock, randomness or locks.
//
// A Tree is immutable and safe for concurrent reads. Two trees with the same entries may differ in
// shape, but they give the same results.
//
// Only the most common operations are methods. Go compiles a generic type's methods again in every package that can
// reach the type, but it compiles a generic function only where it is called. Add new operations as functions.
//
// Start with node.go (layout and lookups), then txn.go (changes).
package btree
