package auditstate

import (
	"cmp"
	"crypto/sha256"
	"math/bits"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/kms/state/stateerr"
)

// BeginTree adds an empty tree. If the node has one already, that ends, and Finding says why: a node
// cannot leave a tree behind in silence. Result: nil.
type BeginTree struct {
	ID          string   `codec:"i"`
	Node        string   `codec:"o"`
	Incarnation string   `codec:"c"`
	First       uint64   `codec:"f"`
	Adopted     uint64   `codec:"a,omitempty"`
	Pruned      uint64   `codec:"x,omitempty"`
	Previous    string   `codec:"p,omitempty"` // id of the node's current tree, if it has one
	Finding     *Problem `codec:"g,omitempty"` // against that tree
	Kept        *Head    `codec:"h,omitempty"` // becomes an earlier head of that tree: the last one before a cut
}

func (c *BeginTree) Validate() error {
	if c.ID == "" || c.Node == "" || c.First == 0 || c.Pruned >= c.First || (c.Previous == "") != (c.Finding == nil) || c.Previous != "" && c.Adopted != 0 ||
		c.Kept != nil && (c.Previous == "" || c.Kept.Size < 1 || len(c.Kept.Root) != tlog.HashSize) {
		return stateerr.Corruptf("the start of an audit tree is malformed")
	}
	if c.Finding != nil {
		return c.Finding.validate()
	}
	return nil
}

func (c *BeginTree) Apply(tx *Txn) error {
	current := tx.table.Current(c.Node, c.Incarnation)
	if tx.table.ByID(c.ID) != nil || current == nil && c.Previous != "" || current != nil && current.ID != c.Previous {
		return stateerr.ErrStale
	}
	if current != nil {
		ended := *current
		ended.Ended = true
		if h := c.Kept; h != nil && h.Size < ended.Head.Size {
			if i, has := slices.BinarySearchFunc(ended.Earlier, h.Size, func(e Head, size int64) int { return cmp.Compare(e.Size, size) }); !has {
				ended.Earlier = slices.Insert(slices.Clone(ended.Earlier), i, *h)
			}
		}
		tx.addFinding(&ended, *c.Finding)
	}
	empty := sha256.Sum256(nil) // RFC 6962, section 2.1
	tx.put(&Tree{
		ID: c.ID, Number: uint64(tx.trees.Len()) + 1, Node: c.Node, Incarnation: c.Incarnation, Previous: c.Previous, Began: tx.Time,
		First: c.First, Head: Head{Root: empty[:], Time: tx.Time}, Adopted: c.Adopted, Pruned: c.Pruned,
	})
	return nil
}

// Checkpoint replaces the head of a tree by one that extends it, and announces pruning. Result: nil.
type Checkpoint struct {
	Tree     string   `codec:"i"`
	From     int64    `codec:"f,omitempty"` // size of the head that Proof starts from
	Size     int64    `codec:"s"`
	Root     []byte   `codec:"r"`
	Proof    [][]byte `codec:"p,omitempty"` // RFC 6962, section 2.1.2
	Pruned   uint64   `codec:"x,omitempty"`
	ReadBack []Seqs   `codec:"b,omitempty"` // among the new leaves
}

func (c *Checkpoint) Validate() error {
	if c.From < 0 || c.Size < max(c.From, 1) || c.Size >= 1<<62 || len(c.Root) != tlog.HashSize ||
		slices.ContainsFunc(c.Proof, func(h []byte) bool { return len(h) != tlog.HashSize }) {
		return stateerr.Corruptf("the checkpoint of an audit tree is malformed")
	}
	return nil
}

func (c *Checkpoint) Apply(tx *Txn) error {
	old := tx.table.ByID(c.Tree)
	if old == nil || old.Ended || old.Head.Size != c.From {
		return stateerr.ErrStale
	}
	proof := make(tlog.TreeProof, len(c.Proof))
	for i, h := range c.Proof {
		proof[i] = tlog.Hash(h)
	}
	if c.From > 0 && tlog.CheckTree(proof, c.Size, tlog.Hash(c.Root), c.From, tlog.Hash(old.Head.Root)) != nil {
		return stateerr.ErrInconsistentTree
	}
	t := *old
	if c.Size > c.From {
		t.Head = Head{old.Head.Number + 1, c.Size, c.Root, tx.Time}
		t.Earlier = slices.DeleteFunc(append(slices.Clone(old.Earlier), old.Head), func(h Head) bool { return !h.keptAt(t.Head.Number) })
	}
	t.Pruned = max(t.Pruned, min(c.Pruned, t.Last()))
	t.ReadBack = joinSeqs(slices.Concat(old.ReadBack, c.ReadBack), t.Pruned, maxReadBack)
	tx.put(&t)
	quiet := &tx.table.Quiet
	*quiet = Quiet{tx.table.LastChange(tx.Previous), tx.Index}
	return nil
}

// keptAt thins out earlier heads: a head whose number is a multiple of 2^k stays for 2^(k+2) later
// ones. That leaves about two for each doubling of age, or 45 after a year.
func (h Head) keptAt(latest uint64) bool {
	return h.Number > 0 && (latest-h.Number)>>bits.TrailingZeros64(h.Number) < 4
}

// maxReadBack bounds Tree.ReadBack. Each start of a node adds a range.
const maxReadBack = 128

// joinSeqs merges ascending ranges, and drops those that are pruned. If more than limit are left, it joins
// the closest ones, so the result may include seqs that were in no range.
func joinSeqs(ranges []Seqs, pruned uint64, limit int) (all []Seqs) {
	for _, s := range ranges {
		if n := len(all) - 1; n >= 0 && s.From <= all[n].To+1 {
			all[n].To = max(all[n].To, s.To)
		} else if s.To > pruned {
			all = append(all, s)
		}
	}
	for len(all) > limit {
		closest := 1
		for i := 2; i < len(all); i++ {
			if all[i].From-all[i-1].To < all[closest].From-all[closest-1].To {
				closest = i
			}
		}
		all[closest-1].To = all[closest].To
		all = slices.Delete(all, closest, closest+1)
	}
	return all
}
