package audit

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// archivedLog returns a log with so many compressed segments of two records. Its archiver runs only on request.
func archivedLog(t *testing.T, o Options, segments int) *Log {
	l := mustOpen(t, o)
	l.archive.stop()
	for range segments {
		mustAppend(t, l, &Record{})
		mustRotate(t, l)
	}
	archiveNow(t, l)

	return l
}

func TestTilesCountOnlyWhileSpaceIsShort(t *testing.T) {
	t.Parallel()
	const gib = 1 << 30

	// Each of ten segments takes 1 GiB, and its tiles take another.
	const records = gib / 32
	v := view{end: mark{segment: 10*records + 1}}
	for i := range uint64(10) {
		v.closed = append(v.closed, segment{first: i*records + 1, files: segmentFiles{zipped: true}, size: gib})
	}
	l := archivedLog(t, Options{}, 0)

	for name, c := range map[string]struct {
		keepSize int64
		disk     diskSpace
		want     int
	}{
		"room":                       {11 * gib, diskSpace{size: 100 * gib, free: 3 * gib}, 0},
		"room on a small disk":       {11 * gib, diskSpace{size: 4 * gib, free: gib}, 0},
		"room, but over the limit":   {8 * gib, diskSpace{size: 100 * gib, free: 3 * gib}, 2},
		"a little short":             {11 * gib, diskSpace{size: 100 * gib, free: 2 * gib}, 1},
		"full":                       {11 * gib, diskSpace{size: 100 * gib}, 2},
		"short of inodes":            {11 * gib, diskSpace{free: 9 * gib, inodes: 80, freeInodes: 9}, 1},
		"filled by another program":  {21 * gib, diskSpace{size: 100 * gib}, 0},
		"full, but without any rule": {0, diskSpace{size: 100 * gib}, 0},
	} {
		l.SetRetention(Retention{KeepSize: c.keepSize})
		if got := len(l.archive.due(&v, c.disk)); got != c.want {
			t.Errorf("%s: %d segments are due, want %d", name, got, c.want)
		}
	}
}

func TestAFullDiskLosesOnlyIndexesUntilPruningIsAnnounced(t *testing.T) {
	t.Parallel()
	mount := tmpfs(t, "2m")
	l := archivedLog(t, Options{Dir: filepath.Join(mount, "audit")}, 3)
	l.BeforePruning(func(Span, bool) bool { return false })
	fill(t, mount)

	l.SetRetention(Retention{KeepSize: 1})
	archiveNow(t, l)

	if pruned := l.Stats().Pruned; pruned != 0 {
		t.Errorf("%d segments were pruned without an announcement", pruned)
	}
	if free, _ := l.archive.dir.free(); free == 0 {
		t.Error("no space was freed for the announcement")
	}
}

func TestAnAnnouncementDoesNotCoverRemovedSegments(t *testing.T) {
	t.Parallel()
	l := archivedLog(t, Options{}, 4)
	must(t, os.Remove(segmentPath(l, 5, gzipSuffix)))

	var announced []Span
	l.BeforePruning(func(seqs Span, _ bool) bool {
		announced = append(announced, seqs)
		return true
	})
	l.SetRetention(Retention{KeepSize: 1})
	archiveNow(t, l)

	if diff := cmp.Diff([]Span{{1, 4}, {7, 8}}, announced); diff != "" {
		t.Errorf("announcements (-want +got):\n%s", diff)
	}
}

func TestVerifyAcceptsPruningThatOvertakesIt(t *testing.T) {
	t.Parallel()
	l := archivedLog(t, Options{}, 3)

	r, err := Verify(logDir(l), nil, func(_ []byte, rec Parsed) error {
		if rec.Seq == 1 {
			mustAppend(t, l, &Record{})
			mustRotate(t, l)
			l.SetRetention(Retention{KeepSize: 1})
			archiveNow(t, l)
		}
		return nil
	})

	must(t, err)
	must(t, r.Err())
	if r.Pruned != 8 {
		t.Errorf("the report has records pruned up to seq %d, want 8", r.Pruned)
	}
}
