//go:build linux || darwin

package offline

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/audit/merkle"
	"github.com/signet-kms/signet/client/auditproof"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/commands/auditcmd/verdict"
)

// tree is a hash tree in an audit directory, whose statement a key of the trust file has signed.
type tree struct {
	*verdict.Log
	store merkle.Store
	heads []tlog.Tree // signed ones, ascending
}

// compareTrees compares the records with the trees of dir, and adds the results to out.
func compareTrees(dir string, copies []string, o verdict.Options, out *verdict.Report, progress func(seq, last uint64) error) (r *audit.Report, err error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	// The statements come first: in a directory that is in use, the records are then no older.
	trees, faults, err := openTrees(root, o.Trust)
	if err != nil {
		return nil, err
	}
	out.Faults = faults
	h := audit.Hashed{Pruned: func() uint64 { return 0 }}
	var comparisons []*merkle.Comparison
	var previous, last uint64
	for _, t := range trees {
		c := t.store.Compare(t.FirstSeq, t.Pruned+1, t.heads)
		h.Pruned = func() uint64 { return t.prunedNow(o.Trust) }
		c.FollowPruning(h.Pruned)
		if seqs := c.Seqs(); seqs.From <= seqs.To {
			h.Seqs = append(h.Seqs, audit.Span(seqs))
		}
		comparisons = append(comparisons, c)
		last = max(last, t.LastSeq())
	}
	h.Progress = func(seq uint64) error { return progress(seq, last) }
	h.Line = func(seq uint64, line []byte) {
		for _, c := range comparisons {
			if min(previous, seq) <= c.Seqs().To { // else the lines have left this tree, and need no second hash
				c.Line(seq, line)
			}
		}
		previous = seq
	}
	if r, err = audit.VerifyHashed(dir, copies, h); err != nil {
		return nil, err
	}
	for i, t := range trees {
		result, err := comparisons[i].Finish()
		if err != nil {
			return nil, fmt.Errorf("reading the hash tiles: %w", err)
		}
		t.finish(result, r.Listed, max(r.Last, previous))
		out.Logs = append(out.Logs, t.Log)
	}
	if len(trees) == 0 {
		return r, nil
	}
	trees[len(trees)-1].Committed = r.Last
	if out.Since, err = continued(trees, o); err != nil {
		return nil, err
	}
	out.Since = append(out.Since, verdict.Unsaved(out.Logs, o.Since)...)
	return r, nil
}

// prunedNow returns the highest pruned seq according to the signed statements, which it reads again. A running node
// updates them before it deletes a segment.
func (t *tree) prunedNow(trust *auditproof.Trust) uint64 {
	trees, _, _ := openTrees(t.store.Root, trust) // a statement that can't be read excuses nothing
	for _, now := range trees {
		if now.Origin == t.Origin {
			return max(t.Pruned, now.Pruned)
		}
	}
	return t.Pruned
}

// openTrees returns the trees of a directory in the order in which they began, and the reasons for
// which others cannot be used.
func openTrees(root *os.Root, trust *auditproof.Trust) (trees []*tree, faults []string, err error) {
	entries, err := fs.ReadDir(root.FS(), audit.TreeDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, fmt.Errorf("reading the hash trees: %w", err)
	}
	for _, e := range entries {
		if e.Type().IsRegular() {
			continue // such as .DS_Store
		}
		store := merkle.Store{Root: root, Dir: path.Join(audit.TreeDir, e.Name())}
		t, err := openTree(store, trust)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			faults = append(faults, fmt.Sprintf("%s lacks its file %s or %s, so nothing proves its records; copy all of tree/", store.Dir, auditproof.StatementFile, auditproof.CheckpointFile))
		case errors.Is(err, fs.ErrPermission):
			return nil, nil, fmt.Errorf("reading the hash trees: %w", err)
		case err != nil:
			faults = append(faults, store.Dir+": "+verdict.Explain(err))
		default:
			trees = append(trees, t)
		}
	}
	if len(trees)+len(faults) == 0 {
		faults = append(faults, "the directory has no hash tree, so nothing proves its records: tree/ was taken away or not copied, "+
			"or the log is from before feature level 8, and can be verified only without --trust")
	}
	slices.SortFunc(trees, func(a, b *tree) int { return a.Began.Compare(b.Began) })
	link(trees)
	return trees, faults, nil
}

func openTree(store merkle.Store, trust *auditproof.Trust) (*tree, error) {
	signed, err := store.ReadNote(auditproof.CheckpointFile) // first, since the node writes it last
	if err != nil {
		return nil, err
	}
	statement, err := store.ReadNote(auditproof.StatementFile)
	if err != nil {
		return nil, err
	}
	if !strings.Contains(string(signed), "\n\n") {
		return nil, errors.New("its checkpoint is empty or damaged")
	}
	checkpoint, quorum := trust.OpenCheckpoint(signed)
	if checkpoint == nil {
		return nil, quorum
	}
	described, err := auditproof.OpenStatement(statement, trust)
	if _, unsigned := errors.AsType[*note.UnverifiedNoteError](err); unsigned {
		return nil, errors.New("its statement is not signed by a key of the trust file")
	} else if err != nil {
		return nil, err
	}
	if described.Origin != checkpoint.Origin || described.ID != path.Base(store.Dir) {
		return nil, errors.New("its statement or its checkpoint belongs to another tree")
	}
	t := &tree{Log: &verdict.Log{Trusted: true, Cosigned: checkpoint.Cosigned}, store: store, heads: auditproof.Heads(described)}
	t.AuditTree, t.Checkpoint, t.State = *described, string(signed), wire.AuditTreeActive
	if len(t.Cosigned) > 0 {
		t.CosignedTo = t.FirstSeq + uint64(checkpoint.N) - 1
	}
	if quorum != nil {
		t.Faults = append(t.Faults, verdict.Explain(quorum))
	}
	// The two files may have been copied at different times. The records must match both.
	switch i, found := slices.BinarySearchFunc(t.heads, checkpoint.N, func(h tlog.Tree, n int64) int { return cmp.Compare(h.N, n) }); {
	case !found:
		if t.heads = slices.Insert(t.heads, i, checkpoint.Tree); checkpoint.N > t.Size {
			t.Size, t.Root = checkpoint.N, checkpoint.Hash[:]
		}
	case t.heads[i] != checkpoint.Tree:
		t.Faults = append(t.Faults, "its statement and its checkpoint are of two different histories")
	}
	if cut := t.cut(); cut != nil {
		t.heads = slices.DeleteFunc(t.heads, func(h tlog.Tree) bool { return t.FirstSeq+uint64(h.N) > cut.From })
	}
	return t, nil
}

// sameNode reports whether two origins name the same node of the same cluster.
func sameNode(a, b string) bool { return path.Dir(a) == path.Dir(b) }

// link relates the trees of each node: the newest one's Pruned holds for all, and none may be absent.
// Another node's statement says nothing about them, or it could be brought in to excuse a gap.
func link(trees []*tree) {
	for i, t := range trees {
		for _, later := range trees[i+1:] {
			if sameNode(later.Origin, t.Origin) {
				t.Pruned, t.State = later.Pruned, wire.AuditTreeRemoved
			}
		}
		if slices.ContainsFunc(trees, func(next *tree) bool { return next.Previous == t.ID }) {
			t.State = wire.AuditTreeEnded
		} else if t.HasFinding(wire.AuditCut) || t.HasFinding(wire.AuditReplaced) {
			t.Faults = append(t.Faults, "this tree has ended, and the one that follows it is not in the directory; copy all of tree/")
		}
		var before *tree
		for _, earlier := range trees[:i] {
			if sameNode(earlier.Origin, t.Origin) {
				before = earlier
			}
		}
		between := wire.AuditSeqs{From: t.Pruned + 1, To: t.FirstSeq - 1}
		if before != nil {
			between.From = max(between.From, before.lastInPlace()+1)
		}
		switch {
		case t.Previous != "" && (before == nil || before.ID != t.Previous):
			t.Faults = append(t.Faults, fmt.Sprintf("it follows the tree %s, which could not be continued and is not in the directory; "+
				"signet audit verify without a directory shows the finding that ended it", t.Previous))
		case between.From > between.To:
		case t.Previous == "":
			t.Faults = append(t.Faults, fmt.Sprintf("%s came before this tree and were not pruned, but their tree is not in the directory; copy all of tree/", between))
		default:
			t.Uncovered = []wire.AuditSeqs{between}
		}
	}
}

// cut returns the cut that ended a tree, or nil. Its seqs were used again, so they are not compared.
func (t *tree) cut() *wire.AuditProblem {
	for _, f := range t.Findings {
		if f.Kind == wire.AuditCut {
			return &f.AuditProblem
		}
	}
	return nil
}

// lastInPlace returns the last seq that a tree can prove.
func (t *tree) lastInPlace() uint64 {
	if len(t.heads) == 0 {
		return t.FirstSeq - 1
	}
	return t.FirstSeq + uint64(t.heads[len(t.heads)-1].N) - 1
}

// finish takes the result of the comparison, and tells the kinds of absent records apart: those that the
// log lists as missing, and those after its last line.
func (t *tree) finish(result *merkle.Result, listed []audit.Span, last uint64) {
	for _, seqs := range listed {
		result.Reclassify(wire.AuditSeqs(seqs), wire.AuditMissing)
	}
	result.Reclassify(wire.AuditSeqs{From: last + 1, To: t.LastSeq()}, wire.AuditCut)
	t.Done, t.Problems, t.Unhashed = true, result.Problems, result.Unhashed
	if result.Seqs.From <= result.Seqs.To {
		t.Compared = &result.Seqs
	}
	if cut := t.cut(); cut != nil && cut.To > t.Pruned {
		t.Problems = append(t.Problems, *cut)
	}
	for _, f := range t.Findings {
		if f.Kind == wire.AuditMissing && t.Compared != nil && t.Compared.Has(f.From) && t.Compared.Has(f.To) &&
			!slices.ContainsFunc(t.Problems, func(p wire.AuditProblem) bool { return p.From <= f.To && f.From <= p.To }) {
			t.Supplied = append(t.Supplied, f.Number)
		}
	}
}

// continued checks the saved checkpoints of the directory's node. Their file lists trees in the order in
// which they began. One that began before those of the directory may have had another directory.
func continued(trees []*tree, o verdict.Options) (all []verdict.Since, err error) {
	newest := trees[len(trees)-1].Origin
	find := func(saved auditproof.SavedCheckpoint) int {
		return slices.IndexFunc(trees, func(t *tree) bool { return t.Origin == saved.Origin })
	}
	firstHere := slices.IndexFunc(o.Since, func(saved auditproof.SavedCheckpoint) bool { return find(saved) >= 0 })
	for _, saved := range o.Since {
		began := slices.IndexFunc(o.Since, func(s auditproof.SavedCheckpoint) bool { return s.Origin == saved.Origin })
		if i := find(saved); i >= 0 {
			s, err := trees[i].Continues(saved, o.Trust, func() (wire.AuditConsistency, error) { return trees[i].prove(saved.N, o.Trust) })
			if err != nil {
				return nil, err
			}
			all = append(all, s)
		} else if sameNode(saved.Origin, newest) && began > firstHere {
			all = append(all, verdict.About(saved, verdict.Fork, "this tree is not in the directory, which is an older copy, was rolled back, or has replaced the node's earlier one"))
		}
	}
	return all, nil
}

// prove returns the consistency proof from an earlier size, as the node would.
func (t *tree) prove(size int64, trust *auditproof.Trust) (out wire.AuditConsistency, err error) {
	proof, _, err := t.store.ProveTree(auditproof.TreeOf(t.AuditTreeHead), size)
	switch {
	case errors.Is(err, merkle.ErrTiles) && t.FirstSeq+uint64(size)-1 <= t.prunedNow(trust):
		return wire.AuditConsistency{Why: wire.AuditPruned}, nil
	case errors.Is(err, merkle.ErrTiles):
		return wire.AuditConsistency{Why: wire.AuditRewritten}, nil
	}
	for _, h := range proof {
		out.Proof = append(out.Proof, h[:])
	}
	return out, err
}

// absentTrees returns the origins that the trust file has for the nodes of logs, and that logs lack.
func absentTrees(logs []*verdict.Log, trust *auditproof.Trust) []string {
	return slices.DeleteFunc(trust.Origins(), func(origin string) bool {
		return !slices.ContainsFunc(logs, func(l *verdict.Log) bool { return sameNode(l.Origin, origin) }) ||
			slices.ContainsFunc(logs, func(l *verdict.Log) bool { return l.Origin == origin })
	})
}

// whichIsTrue says what the trees tell about two lines with one seq. They have seen only the one that was used.
func whichIsTrue(d *audit.DifferenceError, logs []*verdict.Log) string {
	for _, l := range slices.Backward(logs) {
		if l.Compared == nil || !l.Compared.Has(d.Seq) || slices.ContainsFunc(l.Unhashed, func(s wire.AuditSeqs) bool { return s.Has(d.Seq) }) {
			continue
		}
		if i := slices.IndexFunc(l.Problems, func(p wire.AuditProblem) bool { return p.Has(d.Seq) }); i < 0 {
			return "the line in the first matches the tree"
		} else if l.Problems[i].Kind == wire.AuditChanged {
			return "the line in the first does not match the tree, and the other was not compared"
		}
	}
	return "either may be the true one"
}
