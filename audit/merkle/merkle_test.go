package merkle

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"testing"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/wire"
)

const firstSeq = 11

// testLog is a tree with its lines, and with a head after each of the given sizes.
type testLog struct {
	Store
	lines [][]byte
	heads []tlog.Tree
}

func newTestLog(t *testing.T, sizes ...int64) *testLog {
	root, err := os.OpenRoot(t.TempDir())
	must(t, err)
	t.Cleanup(func() { root.Close() })
	l := &testLog{Store: Store{Root: root, Dir: "tree/a", Access: func(*os.File) error { return nil }}}
	var head tlog.Tree
	for _, size := range sizes {
		e, err := l.Edge(head)
		must(t, err)
		for e.Size() < size {
			l.lines = append(l.lines, fmt.Appendf(nil, `{"seq":%d,"key":"release","id":"%x"}`, firstSeq+e.Size(), e.Size()))
			must(t, e.Add(tlog.RecordHash(l.lines[e.Size()]), l.Save))
		}
		must(t, l.SaveEdge(e))
		head = e.Tree()
		l.heads = append(l.heads, head)
	}
	return l
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (l *testLog) path(name string) string { return filepath.Join(l.Root.Name(), l.Dir, name) }

func (l *testLog) compare(t *testing.T, from uint64, repair *Result) *Result {
	c := l.Compare(firstSeq, from, l.heads)
	c.Repair(repair)
	for _, line := range l.lines {
		var seq uint64
		_, _ = fmt.Sscanf(string(line), `{"seq":%d`, &seq)
		c.Line(seq, line)
	}
	r, err := c.Finish()
	must(t, err)
	return r
}

// retile makes the tiles fit the lines, as a thorough forger would.
func (l *testLog) retile(t *testing.T) {
	e := new(Edge)
	for _, line := range l.lines {
		must(t, e.Add(tlog.RecordHash(line), l.Save))
	}
	must(t, l.SaveEdge(e))
}

func TestHeadsAndProofsAreThoseOfPackageTlog(t *testing.T) {
	t.Parallel()
	l := newTestLog(t, 1, 2, 255, 256, 257, 1000, 65536, 65537, 66000)
	var hashes []tlog.Hash
	stored := tlog.HashReaderFunc(func(indexes []int64) (found []tlog.Hash, _ error) {
		for _, i := range indexes {
			found = append(found, hashes[i])
		}
		return found, nil
	})
	for i, line := range l.lines {
		added, err := tlog.StoredHashes(int64(i), line, stored)
		must(t, err)
		hashes = append(hashes, added...)
	}
	last := l.heads[len(l.heads)-1]
	for _, head := range l.heads {
		want, err := tlog.TreeHash(head.N, stored)
		must(t, err)
		proof, root, err := l.ProveTree(last, head.N)
		must(t, err)
		if head.Hash != want || root != want || tlog.CheckTree(proof, last.N, last.Hash, head.N, want) != nil {
			t.Errorf("size %d: wrong root or consistency proof", head.N)
		}
		path, _, err := l.ProveRecord(last, head.N-1)
		must(t, err)
		must(t, tlog.CheckRecord(path, last.N, last.Hash, head.N-1, tlog.RecordHash(l.lines[head.N-1])))
	}
}

func TestComparisonNamesTheSeqs(t *testing.T) {
	t.Parallel()
	problem := func(kind string, from, to uint64) wire.AuditProblem {
		return wire.AuditProblem{Kind: kind, AuditSeqs: wire.AuditSeqs{From: from, To: to}}
	}
	change := func(l *testLog, seq int, from, to string) {
		l.lines[seq-firstSeq] = bytes.Replace(l.lines[seq-firstSeq], []byte(from), []byte(to), 1)
	}
	swap := func(l *testLog, a, b int) {
		l.lines[a-firstSeq], l.lines[b-firstSeq] = l.lines[b-firstSeq], l.lines[a-firstSeq]
	}
	for name, c := range map[string]struct {
		tamper func(*testing.T, *testLog)
		want   []wire.AuditProblem
	}{
		"nothing": {func(*testing.T, *testLog) {}, nil},
		"lines beyond the head": {func(_ *testing.T, l *testLog) {
			l.lines = append(l.lines, []byte(`{"seq":1011,`), []byte(`{"seq":1012,`))
		}, nil},
		"a byte":           {func(_ *testing.T, l *testLog) { change(l, 400, "release", "relaese") }, []wire.AuditProblem{problem(wire.AuditChanged, 400, 400)}},
		"the last line":    {func(_ *testing.T, l *testLog) { change(l, 1010, "release", "x") }, []wire.AuditProblem{problem(wire.AuditChanged, 1010, 1010)}},
		"a higher seq":     {func(_ *testing.T, l *testLog) { change(l, 400, "400", "900") }, []wire.AuditProblem{problem(wire.AuditChanged, 400, 400)}},
		"a lower seq":      {func(_ *testing.T, l *testLog) { change(l, 400, "400", "100") }, []wire.AuditProblem{problem(wire.AuditChanged, 400, 400)}},
		"no seq":           {func(_ *testing.T, l *testLog) { change(l, 400, "seq", "sex") }, []wire.AuditProblem{problem(wire.AuditChanged, 400, 400)}},
		"removed":          {func(_ *testing.T, l *testLog) { l.lines = slices.Delete(l.lines, 200, 500) }, []wire.AuditProblem{problem(wire.AuditRemoved, 211, 510)}},
		"all but the last": {func(_ *testing.T, l *testLog) { l.lines = slices.Delete(l.lines, 990, 999) }, []wire.AuditProblem{problem(wire.AuditRemoved, 1001, 1009)}},
		"a line before the first": {func(_ *testing.T, l *testLog) { l.lines = slices.Insert(l.lines, 0, []byte(` {"seq":400}`)) },
			[]wire.AuditProblem{problem(wire.AuditInserted, firstSeq, firstSeq)}},
		"damage before the tree": {func(_ *testing.T, l *testLog) { l.lines = slices.Insert(l.lines, 0, nil, []byte(`{"seq":9,`), nil) }, nil},
		"a cut end":              {func(_ *testing.T, l *testLog) { l.lines = l.lines[:990] }, []wire.AuditProblem{problem(wire.AuditRemoved, 1001, 1010)}},
		"neighbours":             {func(_ *testing.T, l *testLog) { swap(l, 400, 401) }, []wire.AuditProblem{problem(wire.AuditReordered, 401, 401)}},
		"far apart": {func(_ *testing.T, l *testLog) { swap(l, 100, 900) },
			[]wire.AuditProblem{problem(wire.AuditReordered, 100, 100), problem(wire.AuditReordered, 900, 900)}},
		"a second line with a seq": {func(_ *testing.T, l *testLog) { l.lines = slices.Insert(l.lines, 390, []byte(`{"seq":400,"key":"x"}`)) },
			[]wire.AuditProblem{problem(wire.AuditInserted, 401, 401)}},
		"lines and tiles": {func(t *testing.T, l *testLog) { change(l, 700, "release", "x"); l.retile(t) },
			[]wire.AuditProblem{problem(wire.AuditRewritten, 611, 1010)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newTestLog(t, 300, 600, 900, 1000)
			c.tamper(t, l)
			r := l.compare(t, 0, nil)
			for i := range r.Problems {
				r.Problems[i].Digest = ""
			}
			if !reflect.DeepEqual(r.Problems, c.want) || r.Stale && r.Derived {
				t.Errorf("got %+v, want %v", r, c.want)
			}
		})
	}
}

func TestTilesAreRebuiltFromTheLines(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(l *testLog) error{
		"all gone":       func(l *testLog) error { return os.RemoveAll(l.path("")) },
		"zeroed leaves":  func(l *testLog) error { return os.WriteFile(l.path("tile/0/001"), make([]byte, 8192), 0o600) },
		"a short edge":   func(l *testLog) error { return os.Truncate(l.path("tile/0/003"), 100) },
		"a higher level": func(l *testLog) error { return os.WriteFile(l.path("tile/1/000"), make([]byte, 96), 0o600) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newTestLog(t, 300, 1000)
			must(t, damage(l))
			r := l.compare(t, 0, nil)
			if len(r.Problems) > 0 || !r.Stale || !r.Derived {
				t.Fatalf("damaged tiles: %+v", r)
			}
			l.compare(t, 0, r)
			if r := l.compare(t, 0, nil); r.Stale {
				t.Errorf("after the repair: %+v", r)
			}
			_, _, err := l.ProveRecord(l.heads[1], 300)
			must(t, err)
		})
	}
}

func TestRepairKeepsTheLeafOfAChangedLine(t *testing.T) {
	t.Parallel()
	l := newTestLog(t, 300, 1000)
	l.lines[5] = append(l.lines[5], ' ')
	must(t, os.Remove(l.path("tile/0/002")))
	l.compare(t, 0, l.compare(t, 0, nil))
	if r := l.compare(t, 0, nil); r.Stale || len(r.Problems) != 1 || r.Problems[0].String() != "seq 16: changed" {
		t.Errorf("got %+v", r)
	}
}

func TestPruningKeepsWhatProofsNeed(t *testing.T) {
	t.Parallel()
	l := newTestLog(t, 300, 600, 900, 2000)
	must(t, l.Keep(300))
	must(t, l.Prune(0, 1100, []int64{900}))
	l.lines = l.lines[1100:]
	if r := l.compare(t, firstSeq+1100, nil); len(r.Problems) > 0 || r.Stale {
		t.Errorf("after pruning: %+v", r)
	}
	for size, want := range map[int64]error{300: nil, 600: ErrTiles, 900: nil} {
		if _, _, err := l.ProveTree(l.heads[3], size); !errors.Is(err, want) {
			t.Errorf("proof from size %d: %v, want %v", size, err, want)
		}
	}
}

func TestProblemsAreBounded(t *testing.T) {
	t.Parallel()
	l := newTestLog(t, 1000)
	for i := 0; i < len(l.lines); i += 2 {
		l.lines[i] = append(l.lines[i], ' ')
	}
	if p := l.compare(t, 0, nil).Problems; len(p) != maxProblems || p[maxProblems-1].To != firstSeq+998 {
		t.Errorf("%d problems, the last %v", len(p), p[len(p)-1])
	}
}

func TestADigestFollowsTheLinesAndNotTheHeads(t *testing.T) {
	t.Parallel()
	for kind, forge := range map[string]func(*testing.T, *testLog){
		wire.AuditChanged:   func(*testing.T, *testLog) {},
		wire.AuditRewritten: func(t *testing.T, l *testLog) { l.retile(t) },
		wire.AuditInserted:  nil,
	} {
		l := newTestLog(t, 100, 300, 600)
		if forge == nil {
			l.lines = slices.Insert(l.lines, 299, nil, nil)
		}
		change := func(lines ...int) wire.AuditProblem {
			for _, i := range lines {
				l.lines[i] = append(l.lines[i], ' ')
			}
			if forge != nil {
				forge(t, l)
			}
			return l.compare(t, 0, nil).Problems[0]
		}
		first := change(299, 300)
		l.heads = slices.Delete(l.heads, 1, 2)
		if same, other := change(), change(299); first.Kind != kind || same != first || other.Digest == first.Digest {
			t.Errorf("%s: %#v, with fewer heads %#v, with another line %#v", kind, first, same, other)
		}
	}
}
