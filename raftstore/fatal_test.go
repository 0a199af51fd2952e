package raftstore

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
)

func TestFatalStopsTheMachine(t *testing.T) {
	t.Parallel()
	for _, word := range []string{"fatal:", "wrapped:", "panic:"} {
		t.Run(word, func(t *testing.T) {
			dir := t.TempDir()
			b := newRecorder()
			s := openLeader(t, dir, b)
			propose(t, s, "before")
			ctx := testContext(t)

			p, after := s.Enqueue([]byte(word)), s.Enqueue([]byte("after"))
			_, err := p.Wait(ctx)
			wantErr(t, err, ErrUnknownOutcome)
			var fatal *Fatal
			if !errors.As(err, &fatal) || !strings.Contains(err.Error(), "the recorder") {
				t.Errorf("%v does not carry the cause", err)
			}
			_, err = after.Wait(ctx)
			if !errors.Is(err, ErrUnknownOutcome) && !errors.Is(err, ErrNotProposed) {
				t.Errorf("the entry after: %v", err)
			}
			if err := fatalOf(t, s); !errors.As(err, &fatal) {
				t.Errorf("on Fatal: %v", err)
			}
			if !errors.As(s.Err(), &fatal) {
				t.Errorf("Err: %v", s.Err())
			}
			_, err = s.Propose(ctx, []byte("late"))
			wantErr(t, err, ErrNotProposed)
			for name, err := range map[string]error{"Barrier": s.Barrier(ctx), "WaitLeader": s.WaitLeader(ctx), "Snapshot": s.Snapshot(ctx)} {
				if !errors.As(err, &fatal) {
					t.Errorf("%s: %v", name, err)
				}
			}
			if s.Leading() {
				t.Error("it still leads")
			}
			closeStore(t, s)
			if got := b.read(); !slices.Equal(got, []string{"before"}) {
				t.Errorf("applied %q", got)
			}
			if applies, _ := b.count(); applies != 2 {
				t.Errorf("%d Applies, want 2", applies)
			}
		})
	}
}

// After a fatal error, the FSM adapter passes no further calls from raft to the state machine.
func TestFSMAdapterForwardsNothingAfterFatalError(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	var reported []error
	a := &adapter{machine: b, fail: func(f *Fatal) { reported = append(reported, f) }}
	first := a.Apply(&raft.Log{Index: 1, Data: []byte("fatal:")})
	if got := a.Apply(&raft.Log{Index: 2, Data: []byte("x")}); got != first {
		t.Errorf("later Apply: %v", got)
	}
	if snap, err := a.Snapshot(); snap != nil || !errors.Is(err, first.(error)) {
		t.Errorf("later Snapshot, which would lack entries: %v, %v", snap, err)
	}
	if err := a.Restore(nil); !errors.Is(err, first.(error)) {
		t.Errorf("later Restore: %v", err)
	}
	if applies, restores := b.count(); applies != 1 || restores != 0 || len(reported) != 1 {
		t.Errorf("%d Applies, %d Restores, %d reports", applies, restores, len(reported))
	}
}

func TestRestoreThatFailsIsFatal(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := openLeader(t, dir, newRecorder())
	for range 2 { // take two snapshots, to check that Open does not fall back to the older one when the newer one is refused
		propose(t, s, "a")
		if err := s.Snapshot(testContext(t)); err != nil {
			t.Fatal(err)
		}
	}
	closeStore(t, s)
	b := newRecorder()
	b.refuse = errors.New("cannot read this")
	_, err := Open(Options{Dir: dir, Dev: true}, b)
	var fatal *Fatal
	if !errors.As(err, &fatal) || !errors.Is(err, b.refuse) {
		t.Errorf("Open: %v", err)
	}
	b.refuse = nil
	openLeader(t, dir, b) // this works only if the failed Open released the directory lock
}

// faultyStorage wraps the log file and fails writes on demand.
type faultyStorage struct {
	storage
	logs, conf bool
	good       int // number of further Set calls that succeed before Set starts to fail
}

var errDisk = errors.New("input/output error")

func (b *faultyStorage) StoreLogs(l []*raft.Log) error {
	if b.logs {
		return errDisk
	}
	return b.storage.StoreLogs(l)
}

func (b *faultyStorage) Set(k, v []byte) error {
	if b.conf {
		if b.good == 0 {
			return errDisk
		}
		b.good--
	}
	return b.storage.Set(k, v)
}

func TestFailedWriteStopsTheNode(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := newRecorder()
	s := openLeader(t, dir, b)
	propose(t, s, "before")
	disk := &faultyStorage{storage: s.logStore.db, logs: true}
	s.logStore.db = disk
	_, err := s.Propose(testContext(t), []byte("lost"))
	wantErr(t, err, ErrUnknownOutcome, ErrStorageFailed, errDisk)
	wantErr(t, fatalOf(t, s), ErrStorageFailed, errDisk)
	disk.logs = false // the disk works again, but the store must still refuse to write
	if err := s.logStore.StoreLog(&raft.Log{Index: 99, Term: 9}); !errors.Is(err, ErrStorageFailed) {
		t.Errorf("a write after a failed one: %v", err)
	}
	closeStore(t, s)
	again := newRecorder()
	openLeader(t, dir, again)
	if got := again.read(); !slices.Equal(got, []string{"before"}) {
		t.Errorf("replayed %q", got)
	}
}

// A failure to write the term must stop the node with an error; raft alone would panic. The first
// iteration fails a write in Bootstrap. Later iterations fail raft's own writes, such as those of
// the election.
func TestFailedTermWriteStopsNode(t *testing.T) {
	t.Parallel()
	for _, good := range []int{0, 1, 2, 3} {
		dir := t.TempDir()
		s := open(t, dir, newRecorder())
		s.logStore.db = &faultyStorage{storage: s.logStore.db, conf: true, good: good}
		wantErr(t, s.Bootstrap(testContext(t)), ErrStorageFailed, errDisk)
		wantErr(t, fatalOf(t, s), ErrStorageFailed, errDisk)
		closeStore(t, s)
		b := newRecorder()
		s = openLeader(t, dir, b) // the node starts normally once the disk works again
		propose(t, s, "a")
	}
}

// A node stops if a write fails because the disk is full. The test disables the free-space reserve,
// which would otherwise refuse the write earlier.
func TestFullDiskWhileWriting(t *testing.T) {
	t.Parallel()
	mount := tmpfs(t, "4m")
	s, err := Open(Options{Dir: filepath.Join(mount, "data"), Dev: true}, newRecorder())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.reserve = 0
	waitReady(t, s)
	acknowledged := 0
	for ; ; acknowledged++ {
		ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
		_, err = s.Propose(ctx, make([]byte, 256<<10))
		cancel()
		if err != nil || acknowledged > 100 {
			break
		}
	}
	wantErr(t, err, ErrUnknownOutcome, ErrStorageFailed)
	wantErr(t, fatalOf(t, s), ErrStorageFailed)
	closeStore(t, s)

	// While the disk is full, Open may succeed or fail, but must not report corruption.
	if s, err = Open(Options{Dir: filepath.Join(mount, "data"), Dev: true}, newRecorder()); err == nil {
		closeStore(t, s)
	} else if wantErr(t, err, ErrStorageFailed); errors.Is(err, ErrCorruptStore) {
		t.Errorf("a full disk is called corruption: %v", err)
	}
	// After the data is copied to a larger disk, every acknowledged entry must be present.
	bigger := filepath.Join(t.TempDir(), "data")
	if err := os.CopyFS(bigger, os.DirFS(filepath.Join(mount, "data"))); err != nil {
		t.Fatal(err)
	}
	again := newRecorder()
	openLeader(t, bigger, again)
	if got := len(again.read()); got != acknowledged && got != acknowledged+1 {
		t.Errorf("%d entries, %d acknowledged", got, acknowledged)
	}
}

func TestRaftThatStopsByItself(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	s := openLeader(t, t.TempDir(), b)
	s.node.Load().raft.Shutdown() // simulate raft shutting itself down after the node's removal from the cluster
	wantErr(t, fatalOf(t, s), ErrStopped)
	_, err := s.Propose(testContext(t), []byte("x"))
	wantErr(t, err, ErrNotProposed, ErrStopped)
	closeStore(t, s)
}

// An entry that is corrupted while the node runs must not reach the state machine.
func TestEntryCorruptedWhileRunning(t *testing.T) {
	t.Parallel()
	s := openLeader(t, t.TempDir(), newRecorder())
	propose(t, s, "a")
	last, err := s.logStore.LastIndex()
	if err != nil {
		t.Fatal(err)
	}
	var l raft.Log
	if err := s.logStore.db.GetLog(last, &l); err != nil {
		t.Fatal(err)
	}
	for name, spoil := range map[string]func(*raft.Log){
		"data":  func(l *raft.Log) { l.Data = append([]byte("x"), l.Data...) },
		"term":  func(l *raft.Log) { l.Term++ },
		"type":  func(l *raft.Log) { l.Type = raft.LogNoop },
		"index": func(l *raft.Log) { l.Index++ },
		"sum":   func(l *raft.Log) { l.Extensions = nil },
	} {
		bad := l
		spoil(&bad)
		if err := logfile.VerifyEntry(last, &bad); err == nil {
			t.Errorf("%s: not noticed", name)
		}
	}
	l.Data = []byte("b")
	if err := s.logStore.db.StoreLog(&l); err != nil {
		t.Fatal(err)
	}
	returned := false
	runIsolated(func() error {
		s.logStore.GetLog(last, new(raft.Log))
		returned = true
		return nil
	})
	if returned {
		t.Error("raft would have gone on with it")
	}
	var c *Corruption
	if err := fatalOf(t, s); !errors.As(err, &c) || !errors.Is(err, ErrCorruptStore) || c.File != s.logStore.path {
		t.Errorf("%v", err)
	}
	if got := fmt.Sprint(s.Err()); !strings.Contains(got, "raft.db") {
		t.Errorf("%s does not name the file", got)
	}
}

// From a batch of log entries, the FSM adapter passes only the commands to the state machine, and
// returns each result at its entry's position. After a fatal result, all remaining commands fail.
func TestFSMAdapterApplyBatch(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	var reported []error
	a := &adapter{machine: b, fail: func(f *Fatal) { reported = append(reported, f) }}
	conf := &raft.Log{Index: 1, Type: raft.LogConfiguration, Data: []byte("x")}
	if got := a.ApplyBatch([]*raft.Log{conf}); len(got) != 1 || got[0] != nil {
		t.Errorf("a configuration alone: %v", got)
	}
	if snap, err := a.Snapshot(); snap != nil || err != raft.ErrNothingNewToSnapshot {
		t.Errorf("a snapshot of nothing: %v, %v", snap, err)
	}
	entry := func(i uint64, text string) *raft.Log { return &raft.Log{Index: i, Data: []byte(text)} }
	got := a.ApplyBatch([]*raft.Log{entry(2, "a"), conf, entry(4, "refuse:"), entry(5, "b")})
	if err, ok := got[2].(error); len(got) != 4 || got[0] == nil || got[1] != nil || !ok || !errors.Is(err, errRefused) || got[3] == nil || got[3] == got[0] {
		t.Errorf("%v", got)
	}
	if snap, err := a.Snapshot(); snap == nil || err != nil {
		t.Errorf("a snapshot: %v", err)
	}
	got = a.ApplyBatch([]*raft.Log{entry(6, "c"), entry(7, "fatal:"), conf, entry(9, "d")})
	for i, want := range []bool{false, true, false, true} {
		var fatal *Fatal
		if err, ok := got[i].(error); (ok && errors.As(err, &fatal)) != want {
			t.Errorf("result %d: %v", i, got[i])
		}
	}
	if applies, _ := b.count(); applies != 5 || len(reported) != 1 {
		t.Errorf("%d Applies, %d reports", applies, len(reported))
	}
}
