package raftstore

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// snapshotOf returns a snapshot of the test state machine that contains the given entries.
func snapshotOf(entries ...string) *recorderSnapshot {
	var indexes []uint64
	for i := range entries {
		indexes = append(indexes, uint64(i+1))
	}
	return &recorderSnapshot{newRecorder(), recorderState{entries, indexes}}
}

func seeded(t *testing.T, dir string, index uint64) Identity {
	t.Helper()
	s, err := OpenSeed(Options{Dir: dir, NodeID: "first"})
	must(t, err)
	defer s.Close()
	must(t, s.Fill(index, snapshotOf("one", "two")))
	return s.Identity()
}

// A seeded directory starts as a single-node cluster and accepts new writes.
func TestASeedBeginsACluster(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data", "raft")
	id := seeded(t, dir, 1000)
	wantPrivateModes(t, dir)
	b := newRecorder()
	s := openLeader(t, dir, b)
	if s.Identity().Incarnation != id.Incarnation || s.Identity().NodeID != "first" {
		t.Errorf("it is %+v, not %+v", s.Identity(), id)
	}
	propose(t, s, "three")
	if got := b.read(); !slices.Equal(got, []string{"one", "two", "three"}) {
		t.Errorf("it has %q", got)
	}
	servers, err := s.Servers()
	if err != nil || len(servers) != 1 || !servers[0].Voter || s.Indexes().Applied <= 1000 {
		t.Errorf("%v, %v, %+v", servers, err, s.Indexes())
	}
	closeStore(t, s)
	b = newRecorder()
	s = openLeader(t, dir, b)
	if got := b.read(); !slices.Equal(got, []string{"one", "two", "three"}) {
		t.Errorf("after a restart it has %q", got)
	}
	closeStore(t, s)
	if _, err := OpenSeed(Options{Dir: dir}); !errors.Is(err, ErrNotEmpty) {
		t.Errorf("over a cluster: %v", err)
	}
}

func TestSeedNeedsEmptyDirectory(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	must(t, os.WriteFile(filepath.Join(dir, "lock"), nil, 0o600))
	must(t, CheckSeed(dir))
	must(t, CheckSeed(filepath.Join(dir, "none")))
	other := filepath.Join(dir, "notes")
	must(t, os.WriteFile(other, []byte("x"), 0o644))
	if _, err := OpenSeed(Options{Dir: dir}); !errors.Is(err, ErrNotEmpty) || !strings.Contains(err.Error(), other) {
		t.Errorf("%v", err)
	}
	if info, err := os.Stat(other); err != nil || info.Mode().Perm() != 0o644 {
		t.Errorf("it was touched: %v, %v", info, err)
	}
}

type broken struct{ err error }

func (b broken) WriteTo(w io.Writer) (int64, error) {
	_, _ = w.Write([]byte("half"))
	return 4, b.err
}

// A directory left by a failed restore cannot be opened, and the next restore starts over.
func TestAnUnfinishedSeedIsRefusedAndReplaced(t *testing.T) {
	t.Parallel()
	dir, cause := t.TempDir(), errors.New("cause")
	s, err := OpenSeed(Options{Dir: dir, NodeID: "first"})
	must(t, err)
	if _, err := OpenSeed(Options{Dir: dir}); !errors.Is(err, ErrLocked) {
		t.Errorf("two at once: %v", err)
	}
	before := s.Identity()
	if err := s.Fill(7, broken{cause}); !errors.Is(err, cause) {
		t.Errorf("%v", err)
	}
	s.Close()
	if _, err := Open(Options{Dir: dir}, newRecorder()); !errors.Is(err, ErrUnfinished) {
		t.Errorf("a node starts on it: %v", err)
	}
	if _, err := OpenRecovery(Options{Dir: dir}, newRecorder()); !errors.Is(err, ErrUnfinished) {
		t.Errorf("it is recovered: %v", err)
	}
	if after := seeded(t, dir, 9); after.Incarnation == before.Incarnation {
		t.Error("the second attempt has the identity of the first")
	}
	b := newRecorder()
	st := openLeader(t, dir, b)
	closeStore(t, st)
	if got := b.read(); !slices.Equal(got, []string{"one", "two"}) {
		t.Errorf("it has %q", got)
	}
}

// If seeding fails on a full disk, Open rejects the directory. Seeding can be repeated once there
// is space.
func TestASeedOnAFullDisk(t *testing.T) {
	t.Parallel()
	for _, size := range []int{120, 160, 200, 240} { // KiB of the 256 KiB disk to fill beforehand
		mount := tmpfs(t, "256k")
		dir, hog := filepath.Join(mount, "data"), filepath.Join(mount, "hog")
		must(t, os.WriteFile(hog, make([]byte, size<<10), 0o600))
		s, err := OpenSeed(Options{Dir: dir, NodeID: "first"})
		if err == nil {
			err = s.Fill(7, snapshotOf(strings.Repeat("x", 120<<10)))
			s.Close()
		}
		if err == nil {
			t.Errorf("beside %d KiB it fits", size)
		}
		if _, err := Open(Options{Dir: dir}, newRecorder()); err == nil || !errors.Is(err, ErrUnfinished) && !strings.Contains(err.Error(), "no space left") {
			t.Errorf("beside %d KiB: a node starts on it: %v", size, err)
		}
		must(t, os.Remove(hog))
		again, err := OpenSeed(Options{Dir: dir, NodeID: "first"})
		if err != nil {
			t.Fatalf("beside %d KiB: it cannot be seeded again: %v", size, err)
		}
		again.Close()
	}
}
