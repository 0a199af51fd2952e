package merkle

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
)

// maxProblems bounds each list of problems of a comparison. Later ones widen the last of their kind.
const maxProblems = 100

// Result is what a Comparison found.
type Result struct {
	Seqs     wire.AuditSeqs      // what was compared without a gap; if pruning overtook the comparison, problems may precede it
	Problems []wire.AuditProblem // in the order of their seqs
	Unhashed []wire.AuditSeqs    // lines that stand where the tree has a placeholder, so that nothing proves them
	Stale    bool                // tiles are missing or wrong; see Comparison.Repair
	Derived  bool                // every tree head followed from the lines or from the tiles of leaves
}

// Comparison compares the lines of a log with trusted heads of its tree, in one pass and in constant
// memory. It computes each root twice: from the lines, and from the leaves in the tiles. If the first
// is right, the lines are. If only the second is, the tiles show which lines are wrong. Otherwise
// all that is known is that the log differs somewhere since the head before.
type Comparison struct {
	store       Store
	first, from uint64      // seqs of leaf 0, and of the first line to compare
	next, last  uint64      // seqs of the next and the last line to compare
	heads       []tlog.Tree // those still ahead
	matched     uint64      // seq of the last leaf of the head before

	lines, tiles *Edge // tiles is nil while it would equal lines
	repair       *Result

	// A digest depends only on its lines, not on the heads among them, since those are thinned out.
	changed   []wire.AuditProblem // up to the head before
	differing []wire.AuditProblem // changed, and the later lines that are not the tiles' leaves
	rewritten []wire.AuditProblem
	unmatched hash.Hash // of the lines since the last head that was reached

	held    *line // waits for the next line, which shows whether its seq is credible
	slot    line
	scratch tlog.Hash // keeps the hash of a line off the heap
	before  bool      // a record before c.from was seen
	tile    int64     // number of the tile in leaves
	leaves  []byte

	pruning pruning

	result Result
	err    error
}

type line struct {
	seq  uint64
	hash tlog.Hash
}

// Compare starts a comparison of the seqs from from up to the last of heads, which must be ascending.
// first is the seq of leaf 0.
func (s Store) Compare(first, from uint64, heads []tlog.Tree) *Comparison {
	from = max(from, first)
	for len(heads) > 0 && uint64(heads[0].N) <= from-first {
		heads = heads[1:]
	}
	c := &Comparison{store: s, first: first, from: from, next: from, last: from - 1, heads: heads, matched: from - 1, tile: -1, unmatched: sha256.New()}
	if c.result.Derived = true; len(heads) > 0 {
		c.last = first + uint64(heads[len(heads)-1].N) - 1
		c.restart(int64(from - first))
	}
	return c
}

// restart takes the leaves before size from the tiles. Without them, the next head cannot be reached.
func (c *Comparison) restart(size int64) {
	var err error
	if c.lines, err = c.store.edge(size); err != nil {
		c.fail(err)
	}
	c.tiles = nil
}

// fail notes an error. Tiles that are not there are none.
func (c *Comparison) fail(err error) {
	if !errors.Is(err, ErrTiles) {
		c.err = cmp.Or(c.err, err)
	}
}

// Seqs returns the seqs that are compared. From exceeds To if there are none.
func (c *Comparison) Seqs() wire.AuditSeqs { return wire.AuditSeqs{From: c.from, To: c.last} }

// Repair makes the comparison rewrite the tiles that are missing or wrong. earlier must be the result
// for the same seqs, with Derived set. Call it before the first line.
func (c *Comparison) Repair(earlier *Result) { c.repair = earlier }

// Line takes the next line of the files, without its line break. seq is 0 if the line does not begin
// like a record. Lines before and after the compared seqs may be given too.
func (c *Comparison) Line(seq uint64, text []byte) {
	if c.held == nil && seq < c.from && (seq != 0 || c.before) {
		c.before = true
		return
	}
	if c.next == c.from && seq != 0 && seq < c.from && c.held.seq == 0 {
		c.held, c.before = nil, true // the line without a seq stood among earlier records
		return
	}
	if c.held != nil {
		c.place(*c.held, seq)
	}
	c.slot = line{seq, tlog.RecordHash(text)}
	c.held = &c.slot
}

// place decides which leaf a line stands for, given the seq of the line after it.
func (c *Comparison) place(l line, following uint64) {
	switch jumps := (following == 0 || c.next <= following) && following < l.seq; {
	case c.next > c.last && (l.seq == 0 || l.seq > c.last):
	case l.seq == c.next || l.seq > c.next && !jumps:
		c.skipTo(l.seq)
		if l.seq <= c.last {
			c.add(&l.hash)
		}
	case c.isLeaf(l):
		c.note(wire.AuditReordered, l.seq, l.seq)
	case following == c.next+1 && c.next <= c.last:
		c.add(&l.hash) // its seq is what was changed
	default:
		c.result.Problems = addLine(c.result.Problems, wire.AuditInserted, min(c.next, c.last), l.hash)
	}
}

func (c *Comparison) isLeaf(l line) bool {
	if l.seq < c.from || l.seq > c.last {
		return false
	}
	h, ok := c.stored(l.seq)
	return ok && h == l.hash
}

// skipTo passes the seqs before seq, which have no line.
func (c *Comparison) skipTo(seq uint64) {
	if to := min(seq-1, c.last); c.next <= to {
		if from := c.excuse(c.next, to); from <= to {
			c.note(wire.AuditRemoved, from, to)
		}
		for c.next <= to {
			c.add(nil)
		}
	}
}

// stored returns the leaf that the tiles have for a seq.
func (c *Comparison) stored(seq uint64) (h tlog.Hash, ok bool) {
	index := int64(seq - c.first)
	if n := index / tileWidth; n != c.tile {
		var err error
		c.tile = n
		if c.leaves, err = c.store.readTile(tlog.Tile{H: tileHeight, N: n}); err != nil {
			c.fail(err)
		}
		c.pruning.tileGone = len(c.leaves) == 0 && c.pruning.covers(c.first+uint64(n+1)*tileWidth-1)
	}
	if at := int(index%tileWidth) * tlog.HashSize; at+tlog.HashSize <= len(c.leaves) {
		return tlog.Hash(c.leaves[at:]), true
	}
	return h, false
}

// add takes the hash of the line with seq c.next, or nil if there is none.
func (c *Comparison) add(found *tlog.Hash) {
	seq := c.next
	leaf, stored := c.stored(seq)
	if c.pruning.tileGone {
		c.passPruned()
		return
	}
	c.resume()

	c.next++
	own := leaf
	if found != nil {
		c.unmatched.Write(append(c.scratch[:0], found[:]...))
	}
	switch {
	case found == nil && !stored:
		leaf = tlog.RecordHash(Placeholder(seq))
		own = leaf
	case !stored:
		leaf, own = *found, *found
	case found == nil || *found == leaf:
	case leaf == tlog.RecordHash(Placeholder(seq)):
		c.result.Unhashed = wire.AddAuditSeqs(c.result.Unhashed, seq, seq)
	case c.repair == nil || !slices.ContainsFunc(c.repair.Problems, func(p wire.AuditProblem) bool { return p.Has(seq) }):
		own = *found
		if c.differing = addLine(c.differing, wire.AuditChanged, seq, *found); c.tiles == nil && c.lines != nil {
			c.tiles = c.lines.clone()
		}
	}
	if c.tiles != nil {
		_ = c.tiles.Add(leaf, nil)
	}
	if c.lines != nil {
		_ = c.lines.Add(own, c.checkTile)
	}
	if uint64(c.heads[0].N) == c.next-c.first {
		c.judge(c.heads[0])
		c.heads, c.matched, c.differing = c.heads[1:], seq, slices.Clone(c.changed)
	}
}

// checkTile compares a tile that follows from the lines with its file. Once lines and tiles differ
// it waits for judge, which knows which of them is wrong.
func (c *Comparison) checkTile(t tlog.Tile, data []byte) error {
	if c.tiles != nil && c.repair == nil {
		return nil
	}
	file := c.leaves
	if t.L > 0 || t.N != c.tile {
		file, _ = c.store.readTile(t) // if it cannot be read, it is stale
	}
	if !bytes.HasPrefix(file, data) {
		if c.result.Stale = true; c.repair != nil {
			c.fail(c.store.Save(t, data))
		}
	}
	return nil
}

// judge runs when the comparison has reached a head.
func (c *Comparison) judge(head tlog.Tree) {
	switch {
	case c.lines != nil && c.lines.Tree() == head:
		c.result.Stale = c.result.Stale || c.tiles != nil
	case c.tiles != nil && c.tiles.Tree() == head:
		c.lines, c.changed = c.tiles, c.differing
	default:
		c.result.Derived = false
		c.rewritten = addProblem(c.rewritten, wire.AuditRewritten, c.matched+1, c.next-1)
		c.rewritten[len(c.rewritten)-1].Digest = hex.EncodeToString(c.unmatched.Sum(nil))
		c.restart(head.N)
		return
	}
	c.tiles = nil
	c.unmatched.Reset()
	for _, t := range partialTiles(head.N) {
		_ = c.checkTile(t, c.lines.tiles[t.L])
	}
}

func (c *Comparison) note(kind string, from, to uint64) {
	c.result.Problems = addProblem(c.result.Problems, kind, from, to)
}

// addLine is addProblem for a line that the node did not write. It extends the problem's digest.
func addLine(problems []wire.AuditProblem, kind string, seq uint64, line tlog.Hash) []wire.AuditProblem {
	problems = addProblem(problems, kind, seq, seq)
	for i, p := range slices.Backward(problems) {
		if p.Kind == kind {
			problems[i].Digest = hex.EncodeToString(new(sha256.Sum256(append([]byte(p.Digest), line[:]...)))[:])
			break
		}
	}
	return problems
}

// Changed returns the problem that a Comparison finds if only this line was changed.
func Changed(seq uint64, line []byte) wire.AuditProblem {
	return addLine(nil, wire.AuditChanged, seq, tlog.RecordHash(line))[0]
}

// addProblem appends a problem, or widens the last of its kind if that adjoins it or the list is full.
func addProblem(problems []wire.AuditProblem, kind string, from, to uint64) []wire.AuditProblem {
	for i, p := range slices.Backward(problems) {
		if p.Kind != kind {
			continue
		}
		if from <= p.To+1 && p.From <= to+1 || len(problems) >= maxProblems {
			problems[i].From, problems[i].To = min(p.From, from), max(p.To, to)
			return problems
		}
		break
	}
	return append(problems, wire.AuditProblem{Kind: kind, AuditSeqs: wire.AuditSeqs{From: from, To: to}})
}

// Finish ends the comparison. Seqs without a line are AuditRemoved, unless they were pruned.
// The error is the first one from reading or writing tiles. The result then stands as if they were absent.
func (c *Comparison) Finish() (*Result, error) {
	if c.held != nil {
		c.place(*c.held, max(c.next, c.held.seq)+1)
	}
	c.skipTo(c.last + 1)
	r := &c.result
	r.Seqs = wire.AuditSeqs{From: max(c.from, c.pruning.passed+1), To: c.last}
	for _, p := range slices.Clone(r.Problems) {
		if p.Kind == wire.AuditReordered {
			r.Reclassify(p.AuditSeqs, "")
		}
	}
	r.Problems = slices.Concat(r.Problems, c.changed, c.rewritten)
	slices.SortStableFunc(r.Problems, func(a, b wire.AuditProblem) int { return cmp.Compare(a.From, b.From) })
	return r, c.err
}

// Reclassify gives the removed records among seqs another kind, or drops them if kind is "".
func (r *Result) Reclassify(seqs wire.AuditSeqs, kind string) {
	var problems []wire.AuditProblem
	add := func(kind string, from, to uint64) {
		if kind != "" && from <= to {
			problems = append(problems, wire.AuditProblem{Kind: kind, AuditSeqs: wire.AuditSeqs{From: from, To: to}})
		}
	}
	for _, p := range r.Problems {
		if from, to := max(p.From, seqs.From), min(p.To, seqs.To); p.Kind == wire.AuditRemoved && from <= to {
			add(p.Kind, p.From, from-1)
			add(kind, from, to)
			add(p.Kind, to+1, p.To)
		} else {
			problems = append(problems, p)
		}
	}
	r.Problems = problems
}
