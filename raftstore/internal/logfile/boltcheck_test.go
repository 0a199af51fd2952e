package logfile

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// dump verifies a raft log file and returns its records, each as {bucket, key, value}.
func dump(file []byte) (records [][3]string, err error) {
	var check recordCheck
	err = checkBolt(bytes.NewReader(file), int64(len(file)), func(bucket string, key, value []byte) error {
		records = append(records, [3]string{bucket, string(key), string(value)})
		return check.record(bucket, key, value)
	})
	return records, err
}

// equivalent reports whether two records from dump are equal. It ignores raft.Log.AppendedAt, which
// is only informational.
func equivalent(a, b [3]string) bool {
	if a == b || a[0] != "logs" || a[1] != b[1] {
		return a == b
	}
	var logs [2]raft.Log
	for i, value := range []string{a[2], b[2]} {
		if codec.NewDecoderBytes([]byte(value), &codec.MsgpackHandle{}).Decode(&logs[i]) != nil {
			return false
		}
		logs[i].AppendedAt = time.Time{}
	}
	return reflect.DeepEqual(logs[0], logs[1])
}

// aLogFile returns a log file with branch pages, overflow pages and free pages.
func aLogFile(t testing.TB) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), logFile)
	r := openSummed(t, path)
	for i := range uint64(40) {
		size := 60
		if i%15 == 7 {
			size = 5000
		}
		if err := r.StoreLog(&raft.Log{Index: i + 1, Term: 1 + i/10, Data: bytes.Repeat([]byte{byte(i)}, size)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(r.DeleteRange(1, 3), r.SetUint64([]byte("CurrentTerm"), 4), r.Set([]byte("LastVoteCand"), []byte("me"))); err != nil {
		t.Fatal(err)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// A flipped bit is either detected or changes no record.
func TestEveryFlippedBitIsNoticed(t *testing.T) {
	t.Parallel()
	file := aLogFile(t)
	want, err := dump(file)
	if err != nil || len(want) != 39 {
		t.Fatalf("%d records, %v", len(want), err)
	}
	var offsets []int
	rng := rand.New(rand.NewPCG(1, 2))
	for page := 0; page < len(file); page += os.Getpagesize() {
		file[page+8] ^= 0x80 // damage the page type to find out whether the page is in use
		_, err := dump(file)
		file[page+8] ^= 0x80
		if page >= 2*os.Getpagesize() && err == nil {
			continue // the damage went unnoticed, so the page is not in use
		}
		for at := range 96 { // the first 96 bytes hold the page header and the start of the element table
			offsets = append(offsets, page+at)
		}
		for range 60 {
			offsets = append(offsets, page+rng.IntN(os.Getpagesize()))
		}
	}
	noticed := 0
	for i, at := range offsets {
		bit := byte(1) << (i % 8)
		file[at] ^= bit
		got, err := dump(file)
		file[at] ^= bit
		switch {
		case err != nil:
			noticed++
		case !slices.EqualFunc(got, want, equivalent):
			t.Fatalf("bit %d of byte %d (page %d, offset %d): other records and no error", bit, at, at/os.Getpagesize(), at%os.Getpagesize())
		}
	}
	t.Logf("%d of %d flips noticed, the others change no record", noticed, len(offsets))
	if noticed == 0 {
		t.Error("nothing noticed")
	}
}

// Free pages hold old records with good checksums, and a damaged page id can lead to one.
func TestAChildMustBeginWithItsParentsKey(t *testing.T) {
	t.Parallel()
	file, size := aLogFile(t), os.Getpagesize()
	for at := 2 * size; at < len(file); at += size {
		if elements, _, err := parseElements(file[at : at+size]); err == nil && elements.kind == boltBranch {
			clear(elements.list[0].key) // still in order
		}
	}
	if _, err := dump(file); err == nil || !strings.Contains(err.Error(), "doesn't match its parent") {
		t.Errorf("got %v", err)
	}
}

// The check accepts every file that bbolt writes. A false alarm would keep a healthy node from
// starting.
func TestValidBoltFilesPassCheck(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), logFile)
	r := openSummed(t, path)
	defer func() { r.Close() }()
	rng := rand.New(rand.NewPCG(3, 4))
	first, last := uint64(1), uint64(0)
	for step := range 250 {
		var err error
		switch n := rng.IntN(10); {
		case n < 6:
			var batch []*raft.Log
			for range 1 + rng.IntN(40) {
				last++
				size := rng.IntN(300)
				if rng.IntN(20) == 0 {
					size = rng.IntN(40_000)
				}
				batch = append(batch, &raft.Log{Index: last, Term: last / 100, Data: make([]byte, size)})
			}
			err = r.StoreLogs(batch)
		case n < 8 && last >= first: // delete a prefix or the whole log, as compaction does
			to := first + rng.Uint64N(last-first+1)
			err = r.DeleteRange(first, to)
			first = to + 1
		case n < 9 && last >= first: // delete a suffix, as raft does after a conflict
			from := first + rng.Uint64N(last-first+1)
			err = r.DeleteRange(from, last)
			last = from - 1
		default:
			err = r.SetUint64([]byte("CurrentTerm"), rng.Uint64())
		}
		if err != nil {
			t.Fatal(err)
		}
		summary, err := Check(path)
		if err != nil {
			t.Fatalf("step %d: %v", step, err)
		}
		if last >= first && (summary.RunStart != first || summary.Last != last) || last < first && summary.Last != 0 {
			t.Fatalf("step %d: %+v, want %d to %d", step, summary, first, last)
		}
		if step%60 == 59 { // simulate a restart
			if err := r.Close(); err != nil {
				t.Fatal(err)
			}
			r = openSummed(t, path)
		}
	}
}

// aSmallLogFile returns a small log file to seed the fuzzer. It has 1 KiB pages and ends after the
// last page in use.
func aSmallLogFile(t testing.TB) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), logFile)
	bolt, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{PageSize: 1024, NoFreelistSync: true}})
	if err != nil {
		t.Fatal(err)
	}
	r := summed{bolt}
	for i := range uint64(8) {
		if err := r.StoreLog(&raft.Log{Index: i + 1, Term: 1, Data: make([]byte, 100+i%2*900)}); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(r.SetUint64([]byte("CurrentTerm"), 4), bolt.Close()); err != nil {
		t.Fatal(err)
	}
	file, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	file = bytes.TrimRight(file, "\x00")
	file = append(file, make([]byte, -len(file)&1023)...)
	if records, err := dump(file); err != nil || len(records) != 9 {
		t.Fatalf("%d records, %v", len(records), err)
	}
	return file
}

func FuzzCheckBolt(f *testing.F) {
	file := aSmallLogFile(f)
	f.Add(file)
	f.Add(file[:2048])
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, file []byte) {
		dump(file) // must not panic or hang
	})
}

// FuzzCheckBoltBehindMetas leaves the meta pages intact, because a fuzzer would almost never get
// past their checksums.
func FuzzCheckBoltBehindMetas(f *testing.F) {
	file := aSmallLogFile(f)
	for page := 2 * 1024; page < len(file); page += 1024 {
		f.Add(page, file[page:page+64])
	}
	f.Add(2048, []byte{0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 255, 255, 255, 255, 255, 255})
	f.Fuzz(func(t *testing.T, at int, patch []byte) {
		if at < 2048 || at > len(file) || len(patch) > len(file)-at {
			return
		}
		damaged := slices.Clone(file)
		copy(damaged[at:], patch)
		dump(damaged)
	})
}

func FuzzParseElements(f *testing.F) {
	file := aSmallLogFile(f)
	for page := 2 * 1024; page < len(file); page += 1024 {
		f.Add(file[page : page+1024])
	}
	f.Fuzz(func(t *testing.T, page []byte) {
		if len(page) < boltHeaderSize {
			return
		}
		p, end, err := parseElements(page)
		if err != nil {
			return
		}
		used := boltHeaderSize + len(p.list)*boltElementSize
		for _, e := range p.list {
			used += len(e.key) + len(e.value)
		}
		if used != end || end > len(page) {
			t.Errorf("%d bytes used, end at %d of %d", used, end, len(page))
		}
	})
}
