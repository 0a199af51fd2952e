package state

import (
	"bytes"
	"errors"
	"fmt"
	"math/bits"
	"reflect"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/sumdb/tlog"
	"pgregory.net/rapid"

	"github.com/signet-kms/signet/kms/state/auditstate"
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/feature"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// hashedLog holds the stored hashes of a log whose records are their own numbers.
type hashedLog []tlog.Hash

// newHashedLog hashes size records. The one at index changed, if there is one, has another text.
func newHashedLog(size, changed int64) (l hashedLog) {
	for i := range size {
		hashes, _ := tlog.StoredHashes(i, fmt.Append(nil, i, i == changed), l)
		l = append(l, hashes...)
	}
	return l
}

func (l hashedLog) ReadHashes(indexes []int64) (hashes []tlog.Hash, _ error) {
	for _, i := range indexes {
		hashes = append(hashes, l[i])
	}
	return hashes, nil
}

// checkpoint returns the command that takes the tree "log" from one size to another.
func (l hashedLog) checkpoint(from, size int64) *auditstate.Checkpoint {
	root, _ := tlog.TreeHash(size, l)
	c := &auditstate.Checkpoint{Tree: "log", From: from, Size: size, Root: root[:]}
	proof, _ := tlog.ProveTree(size, from, l) // there is none from the empty tree
	for _, h := range proof {
		c.Proof = append(c.Proof, h[:])
	}
	return c
}

// withTree returns a machine with the tree "log", which begins at seq 1 and has the given size.
func withTree(t testing.TB, l hashedLog, size int64) *machine {
	m := raised(t)
	m.ok(&auditstate.BeginTree{ID: "log", Node: "n1", Incarnation: "i", First: 1})
	m.ok(l.checkpoint(0, size))
	return m
}

func problem(kind string, from, to uint64) auditstate.Problem {
	return auditstate.Problem{Kind: kind, Seqs: auditstate.Seqs{From: from, To: to}}
}

func found(tree string, problems ...auditstate.Problem) *auditstate.AddFindings {
	return &auditstate.AddFindings{Tree: tree, Problems: problems}
}

// The state accepts a head only with the proof that it extends the head that the state holds.
func TestOnlyAProvenExtensionBecomesTheHead(t *testing.T) {
	t.Parallel()
	l := newHashedLog(80, -1)
	rapid.Check(t, func(rt *rapid.T) {
		held := rapid.Int64Range(1, 40).Draw(rt, "held")
		size := rapid.Int64Range(held, 80).Draw(rt, "size")
		m := withTree(t, l, held)
		refused := func(what string, c *auditstate.Checkpoint, want error) {
			before := m.s.Trees.ByID("log")
			if _, err := m.do(c); !errors.Is(err, want) || m.s.Trees.ByID("log") != before {
				rt.Fatalf("%s: got %v, want %v", what, err, want)
			}
		}
		edited := func(edit func(*auditstate.Checkpoint)) *auditstate.Checkpoint {
			c := l.checkpoint(held, size)
			edit(c)
			return c
		}
		flip := func(h []byte) { h[rapid.IntRange(0, 31).Draw(rt, "byte")] ^= 1 }
		fork := newHashedLog(size, rapid.Int64Range(0, held-1).Draw(rt, "changed"))
		refused("a fork", fork.checkpoint(held, size), stateerr.ErrInconsistentTree)
		refused("a fork from the start", fork.checkpoint(0, size), stateerr.ErrStale)
		refused("a smaller head", l.checkpoint(held-1, max(held-1, 1)), stateerr.ErrStale)
		refused("another root", edited(func(c *auditstate.Checkpoint) { flip(c.Root) }), stateerr.ErrInconsistentTree)
		refused("a longer proof", edited(func(c *auditstate.Checkpoint) { c.Proof = append(c.Proof, c.Root) }), stateerr.ErrInconsistentTree)
		refused("another tree", edited(func(c *auditstate.Checkpoint) { c.Tree = "other" }), stateerr.ErrStale)
		if size > held {
			refused("no proof", edited(func(c *auditstate.Checkpoint) { c.Proof = nil }), stateerr.ErrInconsistentTree)
			refused("a wrong proof", edited(func(c *auditstate.Checkpoint) { flip(rapid.SampledFrom(c.Proof).Draw(rt, "hash")) }), stateerr.ErrInconsistentTree)
		}
		c := l.checkpoint(held, size)
		m.ok(c)
		if tree := m.s.Trees.ByID("log"); tree.Last() != uint64(size) || !bytes.Equal(tree.Head.Root, c.Root) {
			rt.Fatalf("the head is %+v", tree.Head)
		}
	})
}

func TestMalformedTreeCommandsDoNotDecode(t *testing.T) {
	t.Parallel()
	root, cut, long := hash("r"), problem("cut", 1, 2), strings.Repeat("x", auditstate.MaxText+1)
	for what, c := range map[string]Command{
		"a tree without an id":         &auditstate.BeginTree{Node: "n1", First: 1},
		"a tree without a node":        &auditstate.BeginTree{ID: "log", First: 1},
		"a tree from seq 0":            &auditstate.BeginTree{ID: "log", Node: "n1"},
		"a tree that begins pruned":    &auditstate.BeginTree{ID: "log", Node: "n1", First: 1, Pruned: 1},
		"a next tree without finding":  &auditstate.BeginTree{ID: "next", Node: "n1", First: 1, Previous: "log"},
		"a first tree with a finding":  &auditstate.BeginTree{ID: "log", Node: "n1", First: 1, Finding: &cut},
		"a next tree that adopts":      &auditstate.BeginTree{ID: "next", Node: "n1", First: 1, Previous: "log", Finding: &cut, Adopted: 3},
		"a next tree without a kind":   &auditstate.BeginTree{ID: "next", Node: "n1", First: 1, Previous: "log", Finding: &auditstate.Problem{}},
		"a head below its start":       &auditstate.Checkpoint{From: 2, Size: 1, Root: root},
		"an empty head":                &auditstate.Checkpoint{Root: root},
		"a negative start":             &auditstate.Checkpoint{From: -1, Size: 1, Root: root},
		"a head that overflows":        &auditstate.Checkpoint{Size: 1 << 62, Root: root},
		"a short root":                 &auditstate.Checkpoint{Size: 1, Root: root[1:]},
		"a short hash in the proof":    &auditstate.Checkpoint{Size: 1, Root: root, Proof: [][]byte{root[1:]}},
		"a finding with reversed seqs": found("log", problem("cut", 2, 1)),
		"a long finding":               found("log", auditstate.Problem{Kind: "cut", Detail: long}),
		"no reason":                    &auditstate.Acknowledge{Numbers: []uint64{1}},
		"a long reason":                &auditstate.Acknowledge{Reason: long},
		"a long name":                  &auditstate.Acknowledge{Reason: "r", By: long},
	} {
		b, err := Encode(&Numbered{Epoch: 1, Seq: 1, Command: c})
		if err == nil {
			_, err = Decode(b)
		}
		if corruption := (*stateerr.Corruption)(nil); !errors.As(err, &corruption) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestANodeCannotLeaveItsTreeInSilence(t *testing.T) {
	t.Parallel()
	l, cut := newHashedLog(9, -1), problem("cut", 3, 5)
	m := withTree(t, l, 5)
	next := func(id, previous string) *auditstate.BeginTree {
		return &auditstate.BeginTree{ID: id, Node: "n1", Incarnation: "i", First: 4, Previous: previous, Finding: &cut}
	}
	m.refused(&auditstate.BeginTree{ID: "next", Node: "n1", Incarnation: "i", First: 1}, stateerr.ErrStale)
	m.refused(&auditstate.BeginTree{ID: "log", Node: "n2", First: 1}, stateerr.ErrStale)
	m.refused(&auditstate.BeginTree{ID: "next", Node: "n2", First: 1, Previous: "log", Finding: &cut}, stateerr.ErrStale)
	m.refused(next("next", "other"), stateerr.ErrStale)
	m.ok(next("next", "log"))
	m.refused(next("third", "log"), stateerr.ErrStale)
	m.refused(l.checkpoint(5, 9), stateerr.ErrStale)
	old, current := m.s.Trees.ByID("log"), m.s.Trees.Current("n1", "i")
	if !old.Ended || old.Head.Size != 5 || !old.Knows(cut) || current.ID != "next" || current.Previous != "log" || current.Last() != 3 {
		t.Errorf("%+v is followed by %+v", old, current)
	}
	m.ok(&auditstate.BeginTree{ID: "a", Node: "n1", Incarnation: "rejoined", First: 1})
	if all := m.s.Trees.OfNode("n1"); len(all) != 3 || all[0] != old || all[1] != current || all[2].ID != "a" {
		t.Errorf("the trees of the node are %+v", all)
	}
}

// Few earlier heads stay, yet a change is dated to within a constant factor of its age.
func TestEarlierHeadsThinOutWithAge(t *testing.T) {
	t.Parallel()
	const heads = 600
	l := newHashedLog(heads, -1)
	m := withTree(t, l, 1)
	for size := int64(2); size <= heads; size++ {
		m.ok(l.checkpoint(size-1, size))
		m.ok(l.checkpoint(size, size)) // the same head again does not count
		tree, from := m.s.Trees.ByID("log"), int64(0)
		if len(tree.Earlier) > 2*bits.Len64(uint64(size)) || tree.Head.Number != uint64(size) {
			t.Fatalf("%d earlier heads before head %d of size %d", len(tree.Earlier), tree.Head.Number, size)
		}
		for _, h := range append(slices.Clone(tree.Earlier), tree.Head) {
			if h.Size <= from || h.Size-from > max(1, size-h.Size) || !bytes.Equal(h.Root, l.checkpoint(0, h.Size).Root) {
				t.Fatalf("at size %d, the head after size %d is %+v", size, from, h)
			}
			from = h.Size
		}
	}
}

// However often a node restarts, the ranges are bounded, and no record that was read back loses its mark.
func TestReadBackStaysMarkedUntilPruned(t *testing.T) {
	t.Parallel()
	l := newHashedLog(2000, -1)
	rapid.Check(t, func(rt *rapid.T) {
		m, size, pruned := withTree(t, l, 1), int64(1), uint64(0)
		var marked []uint64
		for range rapid.IntRange(1, 3).Draw(rt, "checkpoints") {
			var ranges []auditstate.Seqs
			last := uint64(size)
			for range rapid.SampledFrom([]int{0, 3, 150}).Draw(rt, "ranges") {
				last += rapid.Uint64Range(1, 4).Draw(rt, "gap")
				ranges, marked = append(ranges, auditstate.Seqs{From: last, To: last}), append(marked, last)
			}
			c := l.checkpoint(size, int64(last))
			c.ReadBack, c.Pruned = ranges, rapid.Uint64Range(0, last+5).Draw(rt, "pruned")
			m.ok(c)
			size, pruned = c.Size, max(pruned, min(c.Pruned, last))
		}
		tree := m.s.Trees.ByID("log")
		if len(tree.ReadBack) > 128 || tree.Pruned != pruned {
			rt.Fatalf("%d ranges; pruned up to %d, want %d", len(tree.ReadBack), tree.Pruned, pruned)
		}
		for _, seq := range marked {
			if seq > pruned && !slices.ContainsFunc(tree.ReadBack, func(s auditstate.Seqs) bool { return s.From <= seq && seq <= s.To }) {
				rt.Fatalf("seq %d is not in %v", seq, tree.ReadBack)
			}
		}
	})
}

func TestFindingsAreNumberedAndAcknowledged(t *testing.T) {
	t.Parallel()
	m := withTree(t, newHashedLog(9, -1), 9)
	m.ok(&auditstate.BeginTree{ID: "other", Node: "n2", First: 1})
	m.refused(found("unknown", problem("changed", 1, 1)), stateerr.ErrStale)
	m.ok(found("log", problem("changed", 2, 4), problem("changed", 3, 3)))
	m.ok(found("other", problem("changed", 2, 4)))
	m.ok(found("log", problem("removed", 2, 4), problem("changed", 4, 5)))
	before := m.s
	m.ok(&auditstate.Acknowledge{Numbers: []uint64{1, 2}, By: "ann", Reason: "first"})
	m.ok(&auditstate.Acknowledge{Numbers: []uint64{2, 4, 99}, By: "bob", Reason: "second"})
	m.ok(found("log", problem("changed", 2, 4))) // every later check sees it again
	for s, want := range map[*State]string{
		before:         "log 1 changed;log 3 removed;log 4 changed;other 2 changed;",
		reread(t, m.s): "log 1 changed ann first;log 3 removed;log 4 changed bob second;other 2 changed ann first;",
	} {
		got := ""
		for _, tree := range s.Trees.All() {
			for _, f := range tree.Findings {
				got += fmt.Sprintf("%s %d %s", tree.ID, f.Number, f.Problem.Kind)
				if a := f.Acknowledged; a != nil {
					got += " " + a.By + " " + a.Reason
				}
				got += ";"
			}
		}
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRepairsAreMergedAndBounded(t *testing.T) {
	t.Parallel()
	m := withTree(t, newHashedLog(1, -1), 1)
	repair := func(number, from, to uint64) *auditstate.AddFindings {
		seqs := []auditstate.Seqs{{From: from, To: to}}
		return &auditstate.AddFindings{Tree: "log", Repairs: []auditstate.Repaired{{Finding: number, Seqs: seqs}}}
	}
	m.ok(found("log", problem("removed", 1, 1000)))
	before := m.s
	for _, c := range []*auditstate.AddFindings{repair(1, 8, 9), repair(1, 2, 3), repair(1, 4, 5), repair(99, 6, 7)} {
		m.ok(c)
	}
	tree := reread(t, m.s).Trees.ByID("log")
	if r := tree.Findings[0].Repaired; fmt.Sprint(r.Seqs) != "[{2 5} {8 9}]" || before.Trees.ByID("log").Findings[0].Repaired != nil {
		t.Errorf("the repair is %+v, or an earlier state was changed", r)
	}
	if !tree.Knows(problem("removed", 6, 7)) || tree.Knows(problem("removed", 7, 8)) {
		t.Error("the finding should explain exactly the seqs that were not repaired")
	}
	for seq := uint64(100); seq < 400; seq += 3 {
		m.ok(repair(1, seq, seq))
	}
	if r := m.s.Trees.ByID("log").Findings[0].Repaired; len(r.Seqs) != 16 || !r.Covers(auditstate.Seqs{From: 250, To: 250}) {
		t.Errorf("after many repairs: %+v", r)
	}
	if c := repair(1, 1, 1); LevelOf(c) != 11 || LevelOf(At(c, 10)) != feature.AuditTrees {
		t.Error("a repair must not reach a member below feature level 11")
	}
	for _, c := range []*auditstate.AddFindings{repair(1, 0, 1), repair(1, 2, 1), {Repairs: make([]auditstate.Repaired, 1)}} {
		if c.Validate() == nil {
			t.Errorf("%+v is accepted", c)
		}
	}
}

// A flood of findings neither grows the state without bound, nor hides a later one behind an acknowledgement.
func TestFindingsBeyondTheLimitWidenTheLast(t *testing.T) {
	t.Parallel()
	m := withTree(t, newHashedLog(1, -1), 1)
	flood, all := found("log"), &auditstate.Acknowledge{Reason: "r"}
	for i := range uint64(300) {
		flood.Problems, all.Numbers = append(flood.Problems, problem("changed", 2*i+1, 2*i+1)), append(all.Numbers, i+1)
	}
	m.ok(flood)
	m.ok(all)
	m.ok(found("log", problem("changed", 1000, 1000), problem("removed", 7, 7)))
	tree := m.s.Trees.ByID("log")
	if len(tree.Findings) != 257 || slices.ContainsFunc(flood.Problems, func(p auditstate.Problem) bool { return !tree.Knows(p) }) {
		t.Fatalf("%d findings, or one is lost", len(tree.Findings))
	}
	if wide, other := tree.Findings[255], tree.Findings[256]; wide.Number != 256 || wide.Problem.Seqs.To != 1000 || wide.Acknowledged != nil || other.Number != 257 {
		t.Errorf("the last findings are %+v and %+v", wide, other)
	}
}

func TestACheckpointIsNoChange(t *testing.T) {
	t.Parallel()
	l := newHashedLog(40, -1)
	rapid.Check(t, func(rt *rapid.T) {
		m, size := withTree(t, l, 1), int64(1)
		want := m.s.Index - 1
		for range rapid.IntRange(0, 30).Draw(rt, "commands") {
			m.index += rapid.Uint64Range(0, 2).Draw(rt, "raft's own entries")
			switch rapid.IntRange(0, 4).Draw(rt, "kind") {
			case 0:
				m.ok(&authstate.PutPolicy{Policy: authstate.Policy{Name: "p"}})
				want = m.index
			case 1:
				m.ok(found("log", problem("changed", 1, 1)))
				want = m.index
			case 2:
				m.s = reread(rt, m.s)
			default:
				m.ok(l.checkpoint(size, size+1))
				size++
			}
			if got := m.s.LastChange(); got != want {
				rt.Fatalf("the last change is at %d, want %d", got, want)
			}
		}
	})
}

func TestRestoresAndTrees(t *testing.T) {
	t.Parallel()
	l := newHashedLog(9, -1)
	m := withTree(t, l, 3)
	m.ok(found("log", problem("changed", 1, 1)))
	tombstones := m.s
	m.ok(l.checkpoint(3, 5))
	backup := m.s
	m.ok(l.checkpoint(5, 9))
	m.ok(found("log", problem("removed", 7, 7)))
	m.ok(&auditstate.Acknowledge{Numbers: []uint64{1}, Reason: "r"})

	if merged, _ := Merge(m.s, backup, hash("root")); !reflect.DeepEqual(merged.Trees.All(), m.s.Trees.All()) {
		t.Errorf("a restore into the running cluster took something back: %+v", merged.Trees.ByID("log"))
	}
	if staged := backupOf(t, backup); len(staged.Trees.All()) != 0 {
		t.Error("the trees go through the raft log, though no merge reads them")
	}
	// Only a checkpoint lies between the tombstones and the backup, so they are not older.
	rebuilt, _ := disasterRestore(t, backup, tombstones)
	if !reflect.DeepEqual(rebuilt.Trees.All(), backup.Trees.All()) || rebuilt.LastChange() != rebuilt.Index {
		t.Errorf("a disaster restore has %+v, and its last change at %d", rebuilt.Trees.ByID("log"), rebuilt.LastChange())
	}
}

// A member at level 7 stops at a header field or a format that it does not know.
func TestNothingOfLevel8ReachesAMemberOfLevel7(t *testing.T) {
	t.Parallel()
	headerOf := func(s *State) (format int, ofTrees bool) {
		var buf bytes.Buffer
		var h struct {
			header
			Trees *int              `codec:"H"`
			Quiet *auditstate.Quiet `codec:"Q"`
		}
		if err := errors.Join(s.Write(&buf), msgpack.NewDecoder(&buf).Decode(&h)); err != nil {
			t.Fatal(err)
		}
		return h.Format, h.Trees != nil || h.Quiet != nil
	}
	m := newMachine(t)
	m.ok(&SetClusterLevel{Level: 7, Version: m.s.Membership.Version + 1})
	m.ok(&clusterstate.Tick{})
	if format, ofTrees := headerOf(m.s); format != 7 || ofTrees {
		t.Errorf("level 7 writes format %d; with fields of trees: %t", format, ofTrees)
	}
	newer := withTree(t, newHashedLog(1, -1), 1).s
	if format, ofTrees := headerOf(newer); format < 8 || !ofTrees {
		t.Errorf("level 8 writes format %d; with fields of trees: %t", format, ofTrees)
	}
	if err := errors.Join(MayRestore(newer, m.s, false), MayRestore(newer, newer, false)); err != nil {
		t.Error(err)
	}
	if MayRestore(m.s, newer, true) != stateerr.ErrNewerBackup || mayMerge(m.s, newer, true) != stateerr.ErrNewerBackup {
		t.Error("a backup of level 8 goes into a cluster at level 7")
	}
}

func TestAdoptionEndsAtItsLastRecord(t *testing.T) {
	t.Parallel()
	for size, want := range map[int64]int{0: 100, 500: 50, 999: 1, 1000: 0, 1001: 0} {
		if got := (&auditstate.Tree{First: 11, Adopted: 1010, Head: auditstate.Head{Size: size}}).AdoptionLeft(); got != want {
			t.Errorf("%d %% are left after %d of 1000 records, want %d", got, size, want)
		}
	}
}
