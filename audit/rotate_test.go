package audit

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/audit/internal/jsonl"
	"github.com/signet-kms/signet/test/harness/poll"
)

// lastHeader returns the fields of the last segment header in recs.
func lastHeader(t *testing.T, recs []Parsed) map[string]string {
	t.Helper()
	headers := find(recs, opSegment)
	if len(headers) == 0 {
		t.Fatal("the log has no header")
	}
	return headers[len(headers)-1].Fields
}

// appendBytes appends about size bytes of long records.
func appendBytes(t *testing.T, l *Log, size int) {
	t.Helper()
	long := strings.Repeat("x", 30_000)
	for range size / len(long) {
		mustAppend(t, l, &Record{Path: long})
	}
}

// copyTruncate imitates logrotate: it copies a file and then empties it, even if the file was
// renamed meanwhile. The callback runs between the two steps.
func copyTruncate(t *testing.T, path string, between func()) (copied string) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	content, err := os.ReadFile(path)
	must(t, err, os.WriteFile(path+".1", content, 0o600))
	between()
	must(t, f.Truncate(0), f.Close())
	return path + ".1"
}

func TestRotationUnderLoad(t *testing.T) {
	t.Parallel()
	for _, d := range []Durability{DurabilityOS, DurabilitySync} {
		l := mustOpen(t, Options{Durability: d, RotateSize: 8 << 10})
		var acked sync.Map
		var wg sync.WaitGroup
		for w := range 8 {
			wg.Go(func() {
				for i := range 100 {
					r := &Record{RequestID: fmt.Sprint(w, "/", i), Operation: "sign"}
					if err := l.Append(&Record{}, r); err != nil {
						t.Error(err)
					}
					acked.Store(r.Seq, r.RequestID)
				}
			})
		}
		for range 3 {
			mustRotate(t, l)
			l.journal.flush()
			archiveNow(t, l)
			readDir(t, logDir(l))
		}
		wg.Wait()
		recs := readDir(t, logDir(l))
		for _, r := range find(recs, "sign") {
			if id, _ := acked.Load(r.Seq); id != r.RequestID {
				t.Fatalf("seq %d is %s, and was acknowledged to %v", r.Seq, r.RequestID, id)
			}
		}
		previous, headers := uint64(1), find(recs, opSegment)
		for _, h := range headers {
			if h.Fields["previous"] != fmt.Sprint(previous) || h.Fields["format"] != "1" {
				t.Errorf("header %d: %v, want previous %d", h.Seq, h.Fields, previous)
			}
			previous = h.Seq
		}
		if len(find(recs, "sign")) != 800 || len(headers) < 10 || l.Stats().Rotations != uint64(len(headers)) {
			t.Errorf("%d records, %d headers, %+v", len(recs), len(headers), l.Stats())
		}
	}
}

func TestRotationByAge(t *testing.T) {
	t.Parallel()
	c := newClock()
	o := Options{Dir: t.TempDir(), Now: c.Now}
	must(t, mustOpen(t, o).Close())
	c.add(23 * time.Hour) // time that passes while the log is closed counts towards the segment's age
	l := mustOpen(t, o)
	wantRotations := func(n uint64) {
		t.Helper()
		l.tick(c.Now())
		if got := l.Stats().Rotations; got != n {
			t.Fatalf("%d rotations, want %d", got, n)
		}
	}
	wantRotations(0)
	c.add(time.Hour)
	wantRotations(1)
	c.add(100 * time.Hour)
	mustRotate(t, l)
	wantRotations(1) // a segment with only a header is not rotated
	c.add(-1000 * time.Hour)
	mustAppend(t, l, &Record{})
	wantRotations(2)
	if h := lastHeader(t, readDir(t, o.Dir)); h["reason"] != "age" {
		t.Errorf("header %v", h)
	}
}

// If another program renames, removes or replaces the log file, no request fails and no record is
// lost, whichever operation notices the change first.
func TestLogFileMovedOrRemoved(t *testing.T) {
	t.Parallel()
	rename := func(p string) error { return os.Rename(p, p+".1") }
	for name, c := range map[string]struct {
		take    func(path string) error
		reason  string
		foreign bool
	}{
		"renamed":             {rename, "moved", false},
		"removed":             {os.Remove, "moved", false},
		"renamed and created": {func(p string) error { return errors.Join(rename(p), os.WriteFile(p, nil, 0o666)) }, "moved", false},
		"emptied":             {func(p string) error { return os.Truncate(p, 0) }, "cut", false},
		"renamed and emptied": {func(p string) error { return errors.Join(rename(p), os.Truncate(p+".1", 0)) }, "cut", false},
		"replaced":            {func(p string) error { return errors.Join(rename(p), os.WriteFile(p, []byte("x"), 0o600)) }, "moved", true},
		"replaced by a link":  {func(p string) error { return errors.Join(rename(p), os.Symlink(p+".1", p)) }, "moved", true},
	} {
		for finder, find := range map[string]func(*Log) error{
			"append": func(l *Log) error { return l.Append(&Record{}) },
			"tick":   func(l *Log) error { l.tick(time.Now()); return l.Err() },
			"signal": func(l *Log) error { _, err := l.Rotate(ReasonSignal); return err },
			"close":  (*Log).Close,
		} {
			t.Run(name+"/"+finder, func(t *testing.T) {
				l := mustOpen(t, Options{})
				mustAppend(t, l, &Record{RequestID: "before"})
				hang(l.journal)
				err := c.take(logPath(l))
				unhang(l.journal)
				must(t, err, find(l))
				must(t, os.WriteFile(logPath(l)+".1", []byte("shredded"), 0o600))
				recs := readDir(t, logDir(l))
				h := lastHeader(t, recs)
				if recs[1].RequestID != "before" || h["reason"] != c.reason || h["previous"] != "1" || h["missing"] != "" {
					t.Errorf("header %v of %+v", h, recs)
				}
				_, err = os.Lstat(filepath.Join(logDir(l), h["foreign"]))
				if err != nil || c.foreign != (h["foreign"] != "") || c.foreign != (l.Stats().Foreign == 1) {
					t.Errorf("foreign file %q: %v", h["foreign"], err)
				}
				checkMode(t, logPath(l), 0o600)
			})
		}
	}
}

// logrotate copies the file and then truncates it, which drops any lines written between the two
// steps. The node must restore those lines from memory, even if it rotated the log meanwhile.
// Records that survive only in logrotate's copy are listed as missing.
func TestCopyTruncate(t *testing.T) {
	t.Parallel()
	for _, closed := range []bool{false, true} {
		dir := t.TempDir()
		must(t, mustOpen(t, Options{Dir: dir}).Close()) // record 1 comes from an earlier run, so l cannot restore it from memory and counts it as missing
		l := mustOpen(t, Options{Dir: dir})
		l.archive.working.Lock()
		copied := copyTruncate(t, logPath(l), func() {
			mustAppend(t, l, &Record{Operation: "between"})
			if closed {
				mustRotate(t, l)
			}
		})
		l.archive.working.Unlock()
		mustAppend(t, l, &Record{Operation: "after"})
		archiveNow(t, l)
		recs := withGaps(t, dir)
		if s := l.Stats(); len(find(recs, "between")) != 1 || len(find(recs, "after")) != 1 || s.Missing != 1 || s.Damaged != 0 {
			t.Errorf("closed %v: %+v, %+v", closed, recs, s)
		}
		readDir(t, dir, copied)
	}
}

func TestRecentLinesAreBounded(t *testing.T) {
	t.Parallel()
	var r recent
	var sizes []int
	for seq := range uint64(1000) {
		sizes = append(sizes, 1+int(seq*7919%90_000))
		r.add(seq, make([]byte, sizes[seq]))
	}
	var out strings.Builder
	must(t, r.writeTo(&out))
	want := 0
	for _, size := range sizes[r.first():] {
		want += size
	}
	if out.Len() != want || want < recentSize || want > recentSize+3*blockSize {
		t.Errorf("%d bytes from seq %d on, which had %d", out.Len(), r.first(), want)
	}
}

// Requests still succeed after a failed rotation. They fail if another program then truncates the
// log.
func TestARotationFails(t *testing.T) {
	t.Parallel()
	for _, obstacle := range []string{nextName, closingName, segmentName(1, gzipSuffix)} {
		l := mustOpen(t, Options{})
		must(t, os.MkdirAll(filepath.Join(logDir(l), obstacle, "x"), 0o700))
		if _, err := l.Rotate(ReasonCommand); !errors.Is(err, ErrUnavailable) || strings.Contains(err.Error(), "/") || l.Stats().Failures != 1 {
			t.Fatalf("%s: %v", obstacle, err)
		}
		mustAppend(t, l, &Record{Operation: "kept"})
		must(t, os.Truncate(logPath(l), 0))
		mustRefuse(t, l, ErrUnavailable)
		must(t, os.Rename(filepath.Join(logDir(l), obstacle), filepath.Join(logDir(l), "gone")))
		poll.Eventually(t, "service resumes", func() bool { return l.Err() == nil })
		if recs := readDir(t, logDir(l)); len(find(recs, "kept")) != 1 || len(find(recs, "")) != 0 {
			t.Errorf("%s: %+v", obstacle, recs)
		}
	}
}

func TestMovedOnAFullDisk(t *testing.T) {
	t.Parallel()
	mount := tmpfs(t, "2m")
	l := mustOpen(t, Options{Dir: filepath.Join(mount, "audit")})
	appendBytes(t, l, 200_000)
	free := fill(t, mount)
	must(t, os.Rename(logPath(l), logPath(l)+".1"))
	mustRefuse(t, l, errFull)
	free()
	poll.Eventually(t, "service resumes", func() bool { return l.Err() == nil })
	readDir(t, logDir(l))
	readDir(t, logDir(l), logPath(l)+".1")
}

// If the log file was changed while the node was down, Open records the change. It must not reuse a
// sequence number.
func TestChangedWhileDown(t *testing.T) {
	t.Parallel()
	keep := func(from, to int) func(string) error {
		return func(p string) error {
			b, err := os.ReadFile(p)
			return errors.Join(err, os.WriteFile(p, []byte(strings.Join(strings.SplitAfter(string(b), "\n")[from:to], "")), 0o600))
		}
	}
	for name, c := range map[string]struct {
		change  func(path string) error
		missing string
	}{
		"removed":     {os.Remove, "2-5"},
		"emptied":     {keep(0, 0), "2-5"},
		"last group":  {keep(3, 4), "2-4"},
		"end cut off": {keep(0, 2), "4-5"},
		"both ends":   {keep(1, 3), "2-2,5-5"},
		"another log": {func(p string) error { return os.WriteFile(p, line(1, time.Now(), &Record{}), 0o600) }, "2-5"},
	} {
		t.Run(name, func(t *testing.T) {
			l := mustOpen(t, Options{})
			mustRotate(t, l)
			mustAppend(t, l, &Record{}, &Record{}, &Record{})
			must(t, l.Close(), c.change(logPath(l)))
			if _, r := verified(t, logDir(l)); r.Err() == nil {
				t.Error("Verify finds nothing")
			}
			for range 2 {
				must(t, mustOpen(t, Options{Dir: logDir(l)}).Close())
			}
			recs := withGaps(t, logDir(l))
			if h := recs[len(recs)-3]; h.Seq != 6 || h.Fields["missing"] != c.missing || h.Fields["reason"] != "start" {
				t.Errorf("header %+v", h)
			}
		})
	}
}

func TestOpenWithCorruptPositionFile(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	mustAppend(t, l, &Record{})
	mustRotate(t, l)
	archiveNow(t, l)
	bad := strings.Replace(string(position{mark{3, 3, 0}, 3}.encode(nil)), "numbered=3", "numbered=9", 1)
	must(t, l.Close(), os.Remove(logPath(l)), os.WriteFile(filepath.Join(logDir(l), positionName), []byte(bad), 0o600))
	mustOpen(t, Options{Dir: logDir(l)})
	if recs := readDir(t, logDir(l)); len(recs) != 4 || !isOwn(&recs[2], opSegment) {
		t.Errorf("%+v", recs)
	}
}

func TestALaterFormatIsRefused(t *testing.T) {
	t.Parallel()
	dir, h := t.TempDir(), header{}.record()
	h.Fields["format"] = "2"
	must(t, os.WriteFile(filepath.Join(dir, fileName), line(7, time.Now(), h), 0o600))
	if _, err := Open(Options{Dir: dir}); err == nil || !strings.Contains(err.Error(), "later release") {
		t.Error(err)
	}
}

// In a long file, Open checks only the tail and any unsynced data. Damage nearer the start is found
// later, by the archiver.
func TestOpenChecksOnlyTail(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	first := line(1, time.Now(), &Record{})
	content := append(first[:len(first):len(first)], "damage\n"...)
	_, rest, _ := strings.Cut(string(line(1, time.Now(), &Record{Path: strings.Repeat("x", 30_000)})), ",")
	seq := uint64(3)
	for ; len(content) < scanAtLeast+MaxRecord; seq++ {
		content = append(append(jsonl.AppendSeq(content, seq), ','), rest...)
	}
	must(t, os.WriteFile(filepath.Join(dir, fileName), content, 0o600))
	must(t, os.WriteFile(filepath.Join(dir, positionName), position{mark{1, 1, int64(len(first))}, seq - 1}.encode(nil), 0o600))
	if _, err := Open(Options{Dir: dir}); !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "line 2 ") {
		t.Fatalf("damage after the position: %v", err)
	}
	must(t, os.Remove(filepath.Join(dir, positionName)))
	l := mustOpen(t, Options{Dir: dir, RotateSize: 1 << 20})
	archiveNow(t, l)
	if h := l.journal.file.firstRecord(fileName); h.Seq != seq+1 || l.Stats().Damaged != 1 {
		t.Errorf("header %+v, %+v", h, l.Stats())
	}
}

func TestModeAndGroup(t *testing.T) {
	t.Parallel()
	gid := os.Getegid()
	if os.Geteuid() == 0 {
		gid = 4321
	}
	l := mustOpen(t, Options{Dir: filepath.Join(t.TempDir(), "audit")})
	mustRotate(t, l)
	archiveNow(t, l)
	must(t, l.Close())
	l = mustOpen(t, Options{Dir: logDir(l), Mode: 0o640, GID: &gid})
	mustRotate(t, l)
	archiveNow(t, l)
	must(t, l.Close())
	files, _ := filepath.Glob(filepath.Join(logDir(l), "*"))
	for _, f := range files {
		checkMode(t, f, 0o640)
	}
	for _, f := range append(files, logDir(l)) {
		var st unix.Stat_t
		if must(t, unix.Stat(f, &st)); int(st.Gid) != gid {
			t.Errorf("%s has group %d", f, st.Gid)
		}
	}
	var said strings.Builder
	must(t, mustOpen(t, Options{Dir: logDir(l), Logger: hclog.New(&hclog.LoggerOptions{Output: &said})}).Close())
	checkMode(t, logDir(l), 0o750)
	checkMode(t, files[0], 0o600)
	if len(files) != 6 || !strings.Contains(said.String(), `mode = "0640"`) {
		t.Errorf("files %v, log %s", files, &said)
	}
}
