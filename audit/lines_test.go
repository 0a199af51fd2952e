package audit

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/tlog"
)

func TestLinesAreThoseOfTheFiles(t *testing.T) {
	t.Parallel()
	edit := func(change func([]byte) []byte) func(string) error {
		return func(path string) error {
			text, _ := os.ReadFile(path)
			return os.WriteFile(path, change(text), 0o600)
		}
	}
	for name, c := range map[string]struct {
		tamper func(plainSegment string) error
		want   []uint64
	}{
		"untouched":       {func(string) error { return nil }, []uint64{1, 2, 3, 4, 5, 6}},
		"gone":            {os.Remove, []uint64{1, 2, 5, 6}},
		"a directory":     {func(path string) error { _ = os.Remove(path); return os.Mkdir(path, 0o700) }, []uint64{1, 2, 5, 6}},
		"a link outside":  {func(path string) error { _ = os.Remove(path); return os.Symlink(t.TempDir(), path) }, []uint64{1, 2, 5, 6}},
		"an unended line": {edit(func(text []byte) []byte { return append(text, `{"seq":9,`...) }), []uint64{1, 2, 3, 4, 9, 5, 6}},
		"a long prefix":   {edit(func(text []byte) []byte { return append(bytes.Repeat([]byte("x"), 4*MaxRecord), text...) }), []uint64{1, 2, 0, 4, 5, 6}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := mustOpen(t, Options{Dir: t.TempDir()})
			l.archive.stop()
			mustAppend(t, l, &Record{})
			second := mustRotate(t, l)
			archiveNow(t, l)
			mustAppend(t, l, &Record{})
			mustRotate(t, l)
			mustAppend(t, l, &Record{})
			must(t, c.tamper(filepath.Join(logDir(l), segmentName(second, plainSuffix))))
			var got []uint64
			must(t, l.Lines(t.Context(), Span{1, l.Committed()}, Pace{Yield: true}, func(seq uint64, _ []byte) { got = append(got, seq) }))
			if !slices.Equal(got, c.want) {
				t.Errorf("seqs %v, want %v", got, c.want)
			}
		})
	}
}

func TestLeavesAreTheHashesOfTheLines(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{Dir: t.TempDir(), Durability: DurabilityOS, RotateSize: 100 << 10})
	for range 3000 {
		mustAppend(t, l, new(full()))
	}
	var got, want []tlog.Hash
	for _, run := range l.Leaves(0) {
		if run.First != uint64(len(got))+1 {
			t.Fatalf("seq %d follows %d leaves", run.First, len(got))
		}
		got = append(got, run.Hashes...)
	}
	last := uint64(len(got))
	must(t, l.Lines(t.Context(), Span{1, last}, Pace{}, func(_ uint64, line []byte) { want = append(want, tlog.RecordHash(line)) }))
	if !slices.Equal(got, want) || last < 3000 {
		t.Errorf("%d leaves differ from %d lines", len(got), len(want))
	}
	if left := l.Leaves(last - 1); len(left) != 1 || len(l.Leaves(last)) != 0 {
		t.Errorf("%d runs have the last leaf, or it is never forgotten", len(left))
	}
}

func TestLeavesAreBounded(t *testing.T) {
	t.Parallel()
	q := &leafQueue{runs: []Leaves{{First: 1, Hashes: make([]tlog.Hash, maxLeaves)}}, count: maxLeaves}
	q.add([]byte("{\"seq\":9999999,\n"))
	if q.hash(); q.count != 1 || q.runs[0].First != 9999999 {
		t.Errorf("%d leaves wait", q.count)
	}
}

func TestALogWithATreePrunesOnlyWhatIsAnnounced(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{Dir: t.TempDir(), KeepSize: 1})
	l.archive.stop()
	must(t, l.Tree("a").Keep(0))
	last := mustRotate(t, l) - 1
	if archiveNow(t, l); l.Stats().Pruned != 0 {
		t.Fatal("pruned before anybody could announce it")
	}
	l.BeforePruning(func(seqs Span, _ bool) bool { return seqs.To == last })
	if archiveNow(t, l); l.Stats().Pruned != 1 {
		t.Error("not pruned after the announcement")
	}
}

func TestLinesPauses(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{Dir: t.TempDir()})
	mustAppend(t, l, &Record{})
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	pace := Pace{Pause: func(time.Duration) time.Duration { return time.Hour }}
	err := l.Lines(ctx, Span{1, l.Committed()}, pace, func(uint64, []byte) { t.Error("a line was read during the pause") })
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}
