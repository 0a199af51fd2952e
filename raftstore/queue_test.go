package raftstore

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// batchRecorder is a test state machine that records the applied entries and the size of each
// batch.
type batchRecorder struct {
	*recorder
	sizes []int
}

func (b *batchRecorder) ApplyBatch(entries []Entry) []any {
	b.sizes = append(b.sizes, len(entries))
	var results []any
	for _, e := range entries {
		results = append(results, b.Apply(e.Index, e.Data))
	}
	return results
}

// Entries proposed while a batch is being applied form the next batch, in the order they were
// proposed.
func TestQueuedEntriesAreBatchedInOrder(t *testing.T) {
	b := &batchRecorder{recorder: newRecorder()}
	s := openLeader(t, t.TempDir(), b)
	first := s.Enqueue([]byte("block:"))
	<-b.blocked
	had := s.node.Load().raft.LastIndex()
	var proposals []*Proposal
	want := []string{"block:"}
	for i := range 40 {
		entry := fmt.Sprint("entry", i)
		proposals, want = append(proposals, s.Enqueue([]byte(entry))), append(want, entry)
	}
	time.Sleep(50 * time.Millisecond)
	if has := s.node.Load().raft.LastIndex(); has != had {
		t.Errorf("raft was given %d more while it was busy", has-had)
	}
	close(b.block)
	for _, p := range append(proposals, first) {
		if _, err := p.Wait(testContext(t)); err != nil {
			t.Fatal(err)
		}
	}
	if got := b.read(); !slices.Equal(got, want) {
		t.Errorf("applied %q", got)
	}
	if len(b.sizes) > 3 {
		t.Errorf("batches of %d", b.sizes)
	}
}

// Store.Barrier is ordered after earlier Enqueue calls, even if their entries have not reached raft
// yet.
func TestBarrierIsOrderedAfterQueuedEntries(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	s := openLeader(t, t.TempDir(), b)
	for i := range 50 {
		entry := fmt.Sprint("entry", i)
		s.Enqueue([]byte(entry))
		if err := s.Barrier(testContext(t)); err != nil {
			t.Fatal(err)
		}
		if got := b.read(); len(got) == 0 || got[len(got)-1] != entry {
			t.Fatalf("after the barrier %q is not applied", entry)
		}
	}
}

// Enqueue does not block for long when raft stalls, because its caller may hold a contended lock.
func TestEnqueueWaitIsBoundedWhenRaftStalls(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	s := openLeader(t, t.TempDir(), b)
	s.enqueueTimeout = 50 * time.Millisecond
	disk := stalledStorage{s.logStore.db, make(chan struct{})}
	s.logStore.db = disk
	var proposals []*Proposal
	var longest time.Duration
	elapsed := clockWithoutPauses(t)
	for i := range 5 * maxQueued {
		began := elapsed()
		proposals = append(proposals, s.Enqueue([]byte(fmt.Sprint("entry", i))))
		longest = max(longest, elapsed()-began)
	}
	close(disk.resume)
	if longest > maxQueued*s.enqueueTimeout/2 {
		t.Errorf("one waited for %v", longest)
	}
	var want []string
	refused := 0
	for i, p := range proposals {
		switch _, err := p.Wait(testContext(t)); {
		case err == nil:
			want = append(want, fmt.Sprint("entry", i))
		case errors.Is(err, ErrNotProposed) && errors.Is(err, raft.ErrEnqueueTimeout) && !errors.Is(err, ErrUnknownOutcome):
			refused++
		default:
			t.Errorf("entry%d: %v", i, err)
		}
	}
	if got := b.read(); refused == 0 || !slices.Equal(got, want) {
		t.Errorf("%d refused; applied %q, not %q", refused, got, want)
	}
}

// clockWithoutPauses returns a clock that stands still while a busy machine doesn't run this process, because a ticker
// drops the ticks that it misses.
func clockWithoutPauses(t *testing.T) (elapsed func() time.Duration) {
	const step = 10 * time.Millisecond
	var ticks atomic.Int64
	ctx := t.Context()
	go func() {
		for tick := time.Tick(step); ctx.Err() == nil; <-tick {
			ticks.Add(1)
		}
	}()
	return func() time.Duration { return time.Duration(ticks.Load()) * step }
}

// stalledStorage blocks log writes until resume is closed.
type stalledStorage struct {
	storage
	resume chan struct{}
}

func (s stalledStorage) StoreLogs(logs []*raft.Log) error {
	<-s.resume
	return s.storage.StoreLogs(logs)
}
