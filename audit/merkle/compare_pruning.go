package merkle

import (
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// pruning is what a Comparison knows about records that retention deletes while it runs.
type pruning struct {
	ask    func() uint64 // see Comparison.FollowPruning
	known  uint64        // the last result of ask
	passed uint64        // highest seq that was skipped because it was pruned

	tileGone    bool // the current tile of leaves was pruned with its records
	interrupted bool // the edges lack some leaves, because their tiles were gone
}

// covers reports whether the record with the given seq may be gone.
func (p *pruning) covers(seq uint64) bool {
	if seq > p.known && p.ask != nil {
		p.known = max(p.known, p.ask())
	}
	return seq <= p.known
}

// FollowPruning lets the comparison skip records that are pruned before it reaches them. pruned returns the highest seq
// that may be gone by now, and must come from a trusted source. Call it before the first line.
func (c *Comparison) FollowPruning(pruned func() uint64) { c.pruning.ask = pruned }

// excuse takes a range of seqs that have no line, and returns the first of them that pruning doesn't explain.
func (c *Comparison) excuse(from, to uint64) uint64 {
	if !c.pruning.covers(to) {
		to = c.pruning.known
	}
	if to < from {
		return from
	}

	c.pruning.passed = max(c.pruning.passed, to)
	return to + 1
}

// passPruned skips the next seq, whose tile is gone. No head can be computed across it, so the lines before it are
// judged now, against a head that the remaining tiles prove.
func (c *Comparison) passPruned() {
	size := int64(c.next - c.first)
	if unjudged := c.matched+1 < c.next; unjudged {
		if _, root, err := c.store.ProveTree(c.heads[len(c.heads)-1], size); err == nil {
			c.judge(tlog.Tree{N: size, Hash: root})
		}
		c.differing = slices.Clone(c.changed)
		c.unmatched.Reset()
	}

	if c.heads[0].N == size+1 {
		c.heads = c.heads[1:]
	}
	c.pruning.interrupted = true
	c.pruning.passed = max(c.pruning.passed, c.next)
	c.matched = c.next
	c.next++
}

// resume takes the skipped leaves from the higher tiles, which outlast their records.
func (c *Comparison) resume() {
	if c.pruning.interrupted {
		c.pruning.interrupted = false
		c.restart(int64(c.next - c.first))
	}
}
