package raftstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
)

func TestCorruptLogFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openLeader(t, dir, newRecorder())
	var want []string
	for i := range 50 {
		want = append(want, fmt.Sprint("entry ", i))
	}
	propose(t, s, want...)
	closeStore(t, s)
	path := filepath.Join(dir, logFile)
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	page := os.Getpagesize()
	for name, damage := range map[string]func([]byte) []byte{
		"empty":        func([]byte) []byte { return nil },
		"one byte":     func(b []byte) []byte { return b[:1] },
		"two pages":    func(b []byte) []byte { return b[:2*page] },
		"half":         func(b []byte) []byte { return b[:len(b)/2/page*page] },
		"meta page 0":  func(b []byte) []byte { b[20] ^= 1; return b },
		"meta page 1":  func(b []byte) []byte { b[page+50] ^= 1; return b },
		"both metas":   func(b []byte) []byte { clear(b[:2*page]); return b },
		"all zero":     func(b []byte) []byte { clear(b); return b },
		"all one":      func(b []byte) []byte { return bytes.Repeat([]byte{0xff}, len(b)) },
		"zeroed data":  func(b []byte) []byte { clear(b[2*page:]); return b },
		"one entry":    func(b []byte) []byte { return bytes.Replace(b, []byte("entry 20"), []byte("entry 2O"), -1) },
		"a text":       func([]byte) []byte { return []byte("this is no bolt file") },
		"root astray":  func(b []byte) []byte { return forgeMetas(b, 16, 1<<40) },
		"root is meta": func(b []byte) []byte { return forgeMetas(b, 16, 1) },
		"many pages":   func(b []byte) []byte { return forgeMetas(b, 40, 1<<50) },
	} {
		t.Run(name, func(t *testing.T) {
			if err := os.WriteFile(path, damage(slices.Clone(whole)), 0o600); err != nil {
				t.Fatal(err)
			}
			b := newRecorder()
			s, err := Open(Options{Dir: dir, Dev: true}, b)
			if err == nil {
				s.Close()
			}
			wantErr(t, err, ErrCorruptStore)
			var damage *Corruption
			if errors.As(err, &damage) && damage.File != path {
				t.Errorf("it names %s", damage.File)
			}
			if applies, _ := b.count(); applies != 0 {
				t.Error("the machine was given something")
			}
		})
	}
	if err := os.WriteFile(path, whole, 0o600); err != nil {
		t.Fatal(err)
	}
	b := newRecorder()
	openLeader(t, dir, b)
	if got := b.read(); !slices.Equal(got, want) {
		t.Errorf("entries %q", got)
	}
}

// forgeMetas writes n at the given offset in both of bbolt's meta pages, and recomputes their
// checksums.
func forgeMetas(file []byte, at int, n uint64) []byte {
	const boltHeaderSize, boltMetaSize = 16, 64
	for page := range 2 {
		meta := file[page*os.Getpagesize()+boltHeaderSize:]
		binary.NativeEndian.PutUint64(meta[at:], n)
		sum := fnv.New64a()
		sum.Write(meta[:boltMetaSize-8])
		binary.NativeEndian.PutUint64(meta[boltMetaSize-8:], sum.Sum64())
	}
	return file
}

func TestGapInTheLog(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openLeader(t, dir, newRecorder())
	propose(t, s, "a", "b", "c", "d")
	last, err := s.logStore.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.logStore.DeleteRange(last-2, last-2); err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	_, err = Open(Options{Dir: dir, Dev: true}, newRecorder())
	wantErr(t, err, ErrCorruptStore)
}

func TestStableValues(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "data")
	dir, err := openDataDir(file)
	if err != nil {
		t.Fatal(err)
	}
	defer dir.close()
	r, _, err := openLogStore(dir, func(err error) { t.Error(err) })
	if err != nil {
		t.Fatal(err)
	}
	defer r.db.Close()
	if _, err := r.Get([]byte("missing")); err == nil || err.Error() != "not found" {
		t.Errorf("a missing key gives %v, which raft does not know", err)
	}
	if err := r.SetUint64([]byte("n"), 1<<63); err != nil {
		t.Fatal(err)
	}
	if n, err := r.GetUint64([]byte("n")); n != 1<<63 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	summed := logfile.WithSum([]byte("k"), []byte("v"))
	for name, err := range map[string]error{
		"other key": func() error { _, err := logfile.VerifyValue([]byte("l"), summed); return err }(),
		"cut":       func() error { _, err := logfile.VerifyValue([]byte("k"), summed[1:]); return err }(),
		"empty":     func() error { _, err := logfile.VerifyValue([]byte("k"), nil); return err }(),
	} {
		if err == nil {
			t.Errorf("%s: not noticed", name)
		}
	}
}
