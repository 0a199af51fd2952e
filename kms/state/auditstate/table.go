package auditstate

import (
	"cmp"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/kms/state/btree"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/stored"
)

// Tree is the hash tree over one audit directory of one incarnation of a node. See wire.AuditTree for
// the meaning of its fields. Times are in Unix nanoseconds.
type Tree struct {
	ID          string `codec:"i"`
	Number      uint64 `codec:"n"` // trees are numbered in the order in which they began, from 1
	Node        string `codec:"o"`
	Incarnation string `codec:"c"`
	Previous    string `codec:"p,omitempty"`
	Ended       bool   `codec:"e,omitempty"` // another tree names this one as Previous
	Began       int64  `codec:"b"`
	First       uint64 `codec:"f"`

	Head    Head   `codec:"h"`
	Earlier []Head `codec:"l,omitempty"`

	Pruned   uint64    `codec:"x,omitempty"`
	Adopted  uint64    `codec:"a,omitempty"`
	ReadBack []Seqs    `codec:"r,omitempty"`
	Findings []Finding `codec:"g,omitempty"`
}

// Last returns the seq of the last leaf, which is below First if there is none.
func (t *Tree) Last() uint64 { return t.First + uint64(t.Head.Size) - 1 }

// AdoptionLeft returns the percentage of the adopted records that have no leaf yet, rounded up.
func (t *Tree) AdoptionLeft() int {
	if t.Adopted <= t.Last() {
		return 0
	}
	all := t.Adopted - t.First + 1
	return int((100*(t.Adopted-t.Last()) + all - 1) / all)
}

// Head is an accepted checkpoint.
type Head struct {
	Number uint64 `codec:"n,omitempty"` // counts the heads of a tree; 0 for the empty tree, and for BeginTree.Kept
	Size   int64  `codec:"s,omitempty"`
	Root   []byte `codec:"r"`
	Time   int64  `codec:"t"`
}

// Tree returns the head as package tlog has it.
func (h Head) Tree() tlog.Tree { return tlog.Tree{N: h.Size, Hash: tlog.Hash(h.Root)} }

// Seqs is an inclusive range of seqs.
type Seqs struct {
	From uint64 `codec:"f"`
	To   uint64 `codec:"t"`
}

// Table holds the trees. It is immutable.
type Table struct {
	trees *btree.Tree[*Tree] // id → tree

	// Quiet is the latest run of log entries that were only checkpoints; see LastChange.
	Quiet Quiet
}

// Quiet is a run of log entries.
type Quiet struct {
	After uint64 `codec:"a,omitempty"` // index of the state before the first
	Last  uint64 `codec:"l,omitempty"`
}

// NewTable returns an empty table.
func NewTable() Table { return Table{trees: btree.New[*Tree]()} }

// LastChange takes the state's index, and returns the last index at which more happened than a
// checkpoint. A backup writes an audit record, which leads to a checkpoint: that must not call for the
// next backup.
func (t Table) LastChange(index uint64) uint64 {
	if index == t.Quiet.Last {
		return t.Quiet.After
	}
	return index
}

// ByID returns a tree, or nil.
func (t Table) ByID(id string) *Tree { return t.trees.At([]byte(id)) }

// All returns the trees in the order in which they began.
func (t Table) All() []*Tree {
	all := btree.Values(t.trees, nil)
	slices.SortFunc(all, func(a, b *Tree) int { return cmp.Compare(a.Number, b.Number) })
	return all
}

// OfNode returns the trees of all incarnations of a node, in the order in which they began.
func (t Table) OfNode(node string) []*Tree {
	return slices.DeleteFunc(t.All(), func(tree *Tree) bool { return tree.Node != node })
}

// Current returns the tree that an incarnation of a node adds to, or nil.
func (t Table) Current(node, incarnation string) *Tree {
	for _, tree := range btree.Values(t.trees, nil) {
		if tree.Node == node && tree.Incarnation == incarnation && !tree.Ended {
			return tree
		}
	}
	return nil
}

// Txn changes a Table.
type Txn struct {
	*clusterstate.Txn
	table *Table
	trees *btree.Txn[*Tree]
}

// Edit returns a Txn that changes t as part of b.
func Edit(b *btree.Batch, t *Table, cluster *clusterstate.Txn) *Txn {
	return &Txn{cluster, t, btree.Edit(b, &t.trees)}
}

func (tx *Txn) put(t *Tree) { tx.trees.Insert([]byte(t.ID), t) }

// Section returns the table's part of a snapshot.
func (tx *Txn) Section() stored.Section {
	return stored.Records(tx.trees, func(t *Tree) []byte { return []byte(t.ID) }, nil)
}

// The commands of this subject.

func (*BeginTree) IsCommand()   {}
func (*Checkpoint) IsCommand()  {}
func (*AddFindings) IsCommand() {}
func (*Acknowledge) IsCommand() {}
