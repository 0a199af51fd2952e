package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
	"github.com/signet-kms/signet/test/harness/poll"
)

func TestSnapshotAndTail(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := newRecorder()
	s := openLeader(t, dir, b)
	propose(t, s, "a", "b", "c")
	if err := s.Snapshot(testContext(t)); err != nil {
		t.Fatal(err)
	}
	if i := s.Indexes(); i.LastSnapshot == 0 || i.LastSnapshot > i.Applied {
		t.Errorf("indexes %+v", i)
	}
	propose(t, s, "d", "e")
	closeStore(t, s)
	if b.released != 1 {
		t.Errorf("snapshot released %d times", b.released)
	}

	again := newRecorder()
	s = openLeader(t, dir, again)
	if got := again.read(); !slices.Equal(got, []string{"a", "b", "c", "d", "e"}) {
		t.Errorf("entries %q", got)
	}
	if applies, restores := again.count(); applies != 2 || restores != 1 {
		t.Errorf("%d Applies and %d Restores, want 2 and 1", applies, restores)
	}
	if s.Indexes().LastSnapshot == 0 {
		t.Error("the snapshot is not counted after a restart")
	}
}

func TestSnapshotWithoutEntries(t *testing.T) {
	t.Parallel()
	s := openLeader(t, t.TempDir(), newRecorder())
	closeStore(t, s)
	s = open(t, t.TempDir(), newRecorder())
	if err := s.createCluster(); err != nil {
		t.Fatal(err)
	}
	if err := s.Snapshot(testContext(t)); err != nil {
		t.Error(err)
	}
}

// Snapshots are taken automatically, the log is compacted, and old snapshots are deleted.
func TestAutomaticSnapshots(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s, err := Open(Options{Dir: dir, Dev: true, SnapshotThreshold: 20, SnapshotInterval: 5 * time.Millisecond, TrailingLogs: 5}, newRecorder())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	waitReady(t, s)
	var want []string
	for round := range 4 {
		before := s.Indexes().LastSnapshot
		for i := range 25 {
			want = append(want, fmt.Sprint(round, "-", i))
			propose(t, s, want[len(want)-1])
		}
		poll.Eventually(t, "a snapshot is taken", func() bool { return s.Indexes().LastSnapshot != before })
	}
	closeStore(t, s) // closing waits for the log compaction that follows a snapshot
	summary, err := logfile.Check(filepath.Join(dir, logFile))
	if err != nil {
		t.Fatal(err)
	}
	if summary.RunStart < 50 {
		t.Errorf("the log still begins at %d", summary.RunStart)
	}
	if names, _ := os.ReadDir(filepath.Join(dir, snapshotsDir)); len(names) != keepSnapshots {
		t.Errorf("snapshots on disk: %v", names)
	}
	again := newRecorder()
	openLeader(t, dir, again)
	if got := again.read(); !slices.Equal(got, want) {
		t.Errorf("%d entries, want %d", len(got), len(want))
	}
}

// withSnapshots creates a data directory with two snapshots and one later entry. It also returns
// the path of the newest snapshot.
func withSnapshots(t *testing.T) (dir, newest string) {
	t.Helper()
	dir = t.TempDir()
	s := openLeader(t, dir, newRecorder())
	for _, e := range []string{"a", "b"} {
		propose(t, s, e)
		if err := s.Snapshot(testContext(t)); err != nil {
			t.Fatal(err)
		}
	}
	propose(t, s, "tail")
	metas, err := s.snapshots.List()
	if err != nil || len(metas) != 1 {
		t.Fatal(metas, err)
	}
	closeStore(t, s)
	return dir, filepath.Join(dir, snapshotsDir, metas[0].ID)
}

func TestCorruptSnapshot(t *testing.T) {
	t.Parallel()
	dir, newest := withSnapshots(t)
	state, meta := filepath.Join(newest, snapshotStateFile), filepath.Join(newest, snapshotMetaFile)
	replace := func(old, new string) func([]byte) []byte {
		return func(b []byte) []byte {
			out := strings.Replace(string(b), old, new, 1)
			if out == string(b) {
				t.Fatalf("%q is not in %s", old, b)
			}
			return []byte(out)
		}
	}
	for name, c := range map[string]struct {
		file   string
		damage func([]byte) []byte // returns the file's corrupted contents; if this func is nil, the file is deleted
	}{
		"first bit of the state": {state, func(b []byte) []byte { b[0] ^= 1; return b }},
		"last bit of the state":  {state, func(b []byte) []byte { b[len(b)-33] ^= 0x80; return b }},
		"bit of the checksum":    {state, func(b []byte) []byte { b[len(b)-1] ^= 1; return b }},
		"cut":                    {state, func(b []byte) []byte { return b[:len(b)-1] }},
		"grown":                  {state, func(b []byte) []byte { return append(b, 0) }},
		"empty":                  {state, func([]byte) []byte { return nil }},
		"no state":               {state, nil},
		"no meta":                {meta, nil},
		"empty meta":             {meta, func([]byte) []byte { return nil }},
		"index":                  {meta, replace(`"Index":`, `"Index":1`)},
		"term":                   {meta, replace(`"Term":`, `"Term":1`)},
		"size":                   {meta, replace(`"Size":`, `"Size":1`)},
		"negative size":          {meta, replace(`"Size":`, `"Size":-`)},
		"version":                {meta, replace(`"Version":1`, `"Version":0`)},
		"servers":                {meta, replace(`"Suffrage":0`, `"Suffrage":1`)},
		"servers index":          {meta, replace(`"ConfigurationIndex":`, `"ConfigurationIndex":1`)},
		"id":                     {meta, replace(`"ID":"`, `"ID":"1`)},
	} {
		t.Run(name, func(t *testing.T) {
			whole, err := os.ReadFile(c.file)
			if err != nil {
				t.Fatal(err)
			}
			defer os.WriteFile(c.file, whole, 0o600)
			if c.damage == nil {
				err = os.Remove(c.file)
			} else {
				err = os.WriteFile(c.file, c.damage(slices.Clone(whole)), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			b := newRecorder()
			s, err := Open(Options{Dir: dir, Dev: true}, b)
			if err == nil {
				s.Close()
			}
			wantErr(t, err, ErrCorruptSnapshot)
			var damage *Corruption
			if errors.As(err, &damage) && filepath.Dir(damage.File) != newest {
				t.Errorf("it names %s", damage.File)
			}
			if _, restores := b.count(); restores != 0 {
				t.Error("the machine was given the damaged bytes")
			}
		})
	}
	b := newRecorder()
	openLeader(t, dir, b) // the store opens again, now that the damage has been undone
	if got := b.read(); !slices.Equal(got, []string{"a", "b", "tail"}) {
		t.Errorf("entries %q", got)
	}
}

// An operator may delete a damaged snapshot. The node then starts only if the log still has the
// entries needed to rebuild the state.
func TestSnapshotRemovedByHand(t *testing.T) {
	t.Parallel()
	dir, newest := withSnapshots(t)
	if err := os.RemoveAll(newest); err != nil {
		t.Fatal(err)
	}
	b := newRecorder()
	s := openLeader(t, dir, b)
	if got := b.read(); !slices.Equal(got, []string{"a", "b", "tail"}) {
		t.Errorf("entries %q", got)
	}
	// Compact the raft log, so that the state cannot be rebuilt without a snapshot.
	if err := s.logStore.DeleteRange(1, s.Indexes().Applied-1); err != nil {
		t.Fatal(err)
	}
	closeStore(t, s)
	if err := os.RemoveAll(filepath.Join(dir, snapshotsDir)); err != nil {
		t.Fatal(err)
	}
	_, err := Open(Options{Dir: dir, Dev: true}, newRecorder())
	wantErr(t, err, ErrCorruptStore)
	if err == nil || !strings.Contains(err.Error(), "missing") {
		t.Errorf("%v", err)
	}
}

func FuzzSnapshotName(f *testing.F) {
	for _, seed := range []string{"2-9-1700000000000", "2-9-1", "02-9-1", "2-9-1.tmp", "2-9", "", "-1-2-3", "2-9-1 "} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if n, ok := parseSnapshotName(s); ok && n.String() != s {
			t.Errorf("%q parses to %v", s, n)
		}
	})
}
