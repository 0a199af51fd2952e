package audit

import (
	"bytes"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// threeMembers returns a log whose first segment is closed and has seqs 1 to 2100. Record n has the
// jti "jn". The archiver runs only when asked.
func threeMembers(t *testing.T, compressed bool) *Log {
	l := mustOpen(t, Options{Durability: DurabilityOS})
	l.archive.stop()
	var recs []*Record
	for seq := 2; seq <= 2100; seq++ {
		recs = append(recs, &Record{JTI: fmt.Sprint("j", seq)})
	}
	mustAppend(t, l, recs...)
	if mustRotate(t, l); compressed {
		archiveNow(t, l)
	}
	return l
}

func editFile(t *testing.T, path string, edit func([]byte) []byte) {
	t.Helper()
	b, err := os.ReadFile(path)
	must(t, err, os.WriteFile(path, edit(b), 0o600))
}

// drainReader checks that r returns each seq from next on once. It returns the seq after them.
func drainReader(t *testing.T, r *Reader, next uint64) (_ uint64, holes []Hole) {
	t.Helper()
	for {
		e, err := r.Next(t.Context())
		if err == io.EOF {
			return next, holes
		}
		must(t, err)
		s := Span{e.Record.Seq, e.Record.Seq}
		if e.Hole != nil {
			s, holes = Span{e.Hole.From, e.Hole.To}, AddHole(holes, *e.Hole)
		}
		if s.From != next || e.Record.JTI != "" && e.Record.JTI != fmt.Sprint("j", next) {
			t.Fatalf("want seq %d, got %v: %s", next, s, e.Line)
		}
		next = s.To + 1
	}
}

func scanBack(t *testing.T, l *Log, terms ...[]Term) (records int, holes []Hole) {
	t.Helper()
	must(t, l.Scan(t.Context(), Scan{Seqs: Span{1, math.MaxUint64}, Backward: true, Terms: terms, Visit: func(batch []Entry) bool {
		if h := batch[0].Hole; h != nil {
			holes = AddHole(holes, *h)
		} else {
			records += len(batch)
		}
		return true
	}}))
	return records, holes
}

func TestReadersNameDamage(t *testing.T) {
	t.Parallel()
	replace := func(old, with string) func([]byte) []byte {
		return func(b []byte) []byte { return bytes.Replace(b, []byte(old), []byte(with), 1) }
	}
	flip := func(b []byte) []byte { b[len(b)*3/4] ^= 1; return b }
	for name, c := range map[string]struct {
		suffix  string
		noIndex bool
		edit    func([]byte) []byte
		want    string
	}{
		"bad field":        {plainSuffix, false, replace(`"jti":"j50"`, `"jtx":"j50"`), "[{50 50 damaged}]"},
		"seq too high":     {plainSuffix, false, replace(`"seq":150,`, `"seq":950,`), "[{150 150 damaged}]"},
		"seq too low":      {plainSuffix, false, replace(`"seq":950,`, `"seq":150,`), "[{950 950 damaged}]"},
		"joined lines":     {plainSuffix, false, replace("\"j50\"}\n", `"j50"} `), "[{50 51 damaged}]"},
		"long line":        {plainSuffix, false, replace(`j50"`, strings.Repeat("x", 3*MaxRecord)), "[{50 50 damaged}]"},
		"torn":             {plainSuffix, false, func(b []byte) []byte { return b[:len(b)-1] }, "[{2100 2100 damaged}]"},
		"shortened":        {plainSuffix, false, func(b []byte) []byte { return b[:bytes.Index(b, []byte(`{"seq":2000,`))] }, "[{2000 2100 missing}]"},
		"flipped bit":      {gzipSuffix, false, flip, "[{1001 2000 damaged}]"},
		"flipped, noindex": {gzipSuffix, true, flip, "[{1001 2100 damaged}]"},
		"torn gzip":        {gzipSuffix, false, func(b []byte) []byte { return b[:len(b)-3] }, "[{2001 2100 damaged}]"},
		"empty gzip":       {gzipSuffix, false, func([]byte) []byte { return nil }, "[{1 2100 damaged}]"},
		"one gzip member": {gzipSuffix, false, func(b []byte) []byte {
			var out bytes.Buffer
			r, _ := gzip.NewReader(bytes.NewReader(b))
			w := gzip.NewWriter(&out)
			_, _ = io.Copy(w, r)
			_ = w.Close()
			return out.Bytes()
		}, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			l := threeMembers(t, c.suffix == gzipSuffix)
			scanBack(t, l) // the damage must be found in spite of a cached layout
			editFile(t, segmentPath(l, 1, c.suffix), c.edit)
			if c.noIndex {
				must(t, os.Remove(segmentPath(l, 1, indexSuffix)))
			}
			next, forward := drainReader(t, l.NewReader(1), 1)
			if _, backward := scanBack(t, l); next != 2102 || fmt.Sprint(forward) != c.want || fmt.Sprint(backward) != c.want {
				t.Errorf("to %d: %v and %v, want %s", next, forward, backward, c.want)
			}
			if archiveNow(t, l); c.suffix == plainSuffix {
				if _, holes := scanBack(t, l, []Term{{Value: "absent"}}); fmt.Sprint(holes) != c.want {
					t.Errorf("a look-up reports %v", holes)
				}
			}
		})
	}
}

func TestBadIndexHidesNothingAndIsRebuilt(t *testing.T) {
	t.Parallel()
	l := threeMembers(t, true)
	path, filters := segmentPath(l, 1, indexSuffix), indexHead+3*indexRow+8
	foreign, err := os.ReadFile(segmentPath(threeMembers(t, true), 1, indexSuffix))
	must(t, err)
	for name, edit := range map[string]func([]byte) []byte{
		"format 1":        func([]byte) []byte { return []byte(`{"format":1,"size":9000,"last_seq":2100,"members":[]}`) },
		"of another log":  func([]byte) []byte { return foreign },
		"huge count":      func(b []byte) []byte { b[indexHead-2] = 1; return b },
		"wrong table":     func(b []byte) []byte { b[indexHead] ^= 1; return b },
		"no filters":      func(b []byte) []byte { return b[:filters] },
		"zeroed filters":  func(b []byte) []byte { clear(b[filters:]); return b },
		"shifted filters": func(b []byte) []byte { return slices.Delete(b, filters, filters+bucketSize) },
	} {
		editFile(t, path, edit)
		if n, holes := scanBack(t, l, []Term{{Field: "jti", Value: "j1500"}}); n != 1 || holes != nil || l.archive.dir.indexIntact(1) {
			t.Errorf("%s: %d records, %v", name, n, holes)
		}
		if l.archive.round(t.Context(), false, false); !l.archive.dir.indexIntact(1) {
			t.Fatalf("%s: not rebuilt", name)
		}
	}
	read := 0
	for i := range 300 {
		n, _ := scanBack(t, l, []Term{{Value: fmt.Sprint("absent", i), Respelled: true}})
		read += n / memberLines
	}
	if read > 4 {
		t.Errorf("the filters let %d of 600 members pass", read)
	}
}

func TestReaderFollowsAChangingLog(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{Durability: DurabilityOS, RotateSize: 8000})
	r, next := l.NewReader(0), uint64(1)
	read := func() {
		t.Helper()
		var holes []Hole
		end := l.Committed()
		if next, holes = drainReader(t, r, next); holes != nil || next <= end {
			t.Fatalf("at %d of %d: %v", next, end, holes)
		}
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() {
		for i := range 1000 {
			if _ = l.Append(&Record{Key: "k"}); i%200 == 0 {
				archiveNow(t, l)
			}
		}
	})
	for next < 1000 && l.Err() == nil {
		read()
		time.Sleep(100 * time.Microsecond)
	}
	wg.Wait()
	for _, disturb := range []func(string) error{os.Remove, func(p string) error { return os.Truncate(p, 0) }} {
		mustAppend(t, l, &Record{})
		must(t, disturb(logPath(l)))
		read()
	}
}

func TestReadersShowOnlyCommittedLines(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	f, err := os.OpenFile(logPath(l), os.O_APPEND|os.O_WRONLY, 0)
	must(t, err)
	_, err = f.Write(jsonl.AppendBody(new(jsonl.Stamper).Append(jsonl.AppendSeq(nil, 2), time.Now()), &Record{}, ""))
	must(t, err, f.Close())
	next, _ := drainReader(t, l.NewReader(1), 1)
	if n, _ := scanBack(t, l); next != 2 || n != 1 {
		t.Errorf("read to %d, scanned %d", next, n)
	}
}

func TestReaderNamesRemovedSegments(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	l.archive.stop()
	for range 4 {
		mustAppend(t, l, &Record{})
		mustRotate(t, l)
	}
	must(t, os.Remove(segmentPath(l, 1, plainSuffix)), os.Remove(segmentPath(l, 5, plainSuffix)))
	_, all := drainReader(t, l.NewReader(2), 2)
	_, fromOldest := drainReader(t, l.NewReader(0), 3)
	if got := fmt.Sprint(all, fromOldest); got != "[{2 2 missing} {5 6 missing}] [{5 6 missing}]" {
		t.Error(got)
	}
}

func TestScansYieldToLoad(t *testing.T) {
	for name, c := range map[string]struct{ rate, cores, seconds float64 }{ // seconds for 4 s of work
		"idle": {0, 0, 4}, "light": {300, 0.1, 4}, "many requests": {10_000, 0.5, 60}, "costly requests": {300, 1, 60},
	} {
		var p pacer
		var elapsed, worked time.Duration
		for begin, step := time.Now(), 5*time.Millisecond; worked < 4*time.Second; {
			elapsed, worked = elapsed+step, worked+step
			wait, _ := p.charge(usage{begin.Add(elapsed), uint64(c.rate * elapsed.Seconds()), worked + time.Duration(c.cores*float64(elapsed)), 2}, step)
			elapsed += max(wait, 0)
		}
		if math.Abs(elapsed.Seconds()/c.seconds-1) > 0.05 {
			t.Errorf("%s: %s", name, elapsed)
		}
	}
}

func TestShortScansShareOneAllowance(t *testing.T) {
	const period, work = 3 * time.Second, 2 * time.Millisecond
	for _, cores := range []int{1, 2, 8} {
		begin := time.Now()
		p := pacer{last: usage{at: begin.Add(-time.Minute)}}
		var elapsed, worked time.Duration
		charge := func(d time.Duration) time.Duration {
			elapsed, worked = elapsed+d, worked+d
			wait, _ := p.charge(usage{at: begin.Add(elapsed), records: uint64(10_000 * (time.Minute + elapsed).Seconds()), cores: cores}, d)
			return max(wait, 0)
		}
		for elapsed < period {
			charge(work) // a scan does not wait at its end, but the next one does at its start
			wait := charge(0)
			elapsed += wait
		}
		if share := worked.Seconds() / period.Seconds() / float64(cores); share > 0.085 {
			t.Errorf("scans took %.0f%% of %d cores", 100*share, cores)
		}
	}
}

func TestHeadStartDefersYielding(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	var err error
	for range 10 { // a scan that yields misses its deadline every time, one that stalls only once
		l.archive.pacer.mu.Lock()
		l.archive.pacer.busyUntil, l.archive.pacer.repaid = time.Now().Add(time.Hour), time.Now().Add(time.Hour)
		l.archive.pacer.mu.Unlock()
		ctx, cancel := context.WithTimeout(t.Context(), maxDebt*9/10)
		err = l.Scan(ctx, Scan{Seqs: Span{1, 1}, HeadStart: time.Hour, Visit: func([]Entry) bool { return true }})
		if cancel(); err == nil {
			break
		}
	}
	must(t, err)
}

// A layout that is interrupted, as by a deadline, continues where it stopped.
func TestLayoutIsResumed(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{Durability: DurabilityOS})
	l.archive.stop()
	appendBytes(t, l, 5*memberBytes/2)
	last := mustRotate(t, l) - 1
	v := l.view()
	for _, compressed := range []bool{false, true} {
		if compressed {
			archiveNow(t, l)
			must(t, os.Remove(segmentPath(l, 1, indexSuffix)))
		}
		for i, want := range []error{io.ErrNoProgress, io.ErrNoProgress, nil} {
			r, err := l.openReader(&v, Span{1, last}, func() error { return io.ErrNoProgress })
			if err != want {
				t.Fatalf("attempt %d: %v", i, err)
			} else if err == nil {
				r.close()
			}
		}
		if next, holes := drainReader(t, l.NewReader(1), 1); next != last+2 || holes != nil {
			t.Errorf("read to %d: %v", next, holes)
		}
	}
}

func TestDeferredSegmentsAreLaidOut(t *testing.T) {
	t.Parallel()
	l := threeMembers(t, false)
	if deferred := l.archive.round(t.Context(), true, false); deferred && len(l.archive.layouts.byFirst[1].members) != 3 {
		t.Error("no layout")
	}
}
