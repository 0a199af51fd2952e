package raftstore

import (
	"context"
	"errors"
	"runtime"
	"testing"

	"github.com/hashicorp/raft"
)

func TestProposalResults(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	s := openLeader(t, t.TempDir(), b)
	ctx := testContext(t)

	if got, err := s.Propose(ctx, []byte("fine")); got != 1 || err != nil {
		t.Errorf("applied: %v, %v", got, err)
	}

	got, err := s.Propose(ctx, []byte("refuse:"))
	if got != nil || !errors.Is(err, errRefused) {
		t.Errorf("refused: %v, %v", got, err)
	}
	for _, other := range []error{ErrUnknownOutcome, ErrNotProposed, ErrNotLeader} {
		if errors.Is(err, other) {
			t.Errorf("a refusal is %v", other)
		}
	}

	p := s.Enqueue([]byte("block:"))
	<-b.blocked
	short, cancel := context.WithCancel(ctx)
	cancel()
	got, err = p.Wait(short)
	if got != nil {
		t.Errorf("unknown: %v", got)
	}
	wantErr(t, err, ErrUnknownOutcome, context.Canceled)
	close(b.block)
	if got, err := p.Wait(ctx); got != 2 || err != nil {
		t.Errorf("asked again: %v, %v", got, err)
	}
	if got, err := p.Wait(short); got != 2 || err != nil {
		t.Errorf("an outcome that is there is not given: %v, %v", got, err)
	}
}

func TestEndedContextProposesNothing(t *testing.T) {
	t.Parallel()
	b := newRecorder()
	s := openLeader(t, t.TempDir(), b)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := s.Propose(ctx, []byte("x"))
	wantErr(t, err, ErrNotProposed, context.Canceled)
	if err := s.Barrier(testContext(t)); err != nil {
		t.Fatal(err)
	}
	if got := b.read(); len(got) != 0 {
		t.Errorf("proposed all the same: %q", got)
	}
}

func TestSizesAreBounded(t *testing.T) {
	t.Parallel()
	s := openLeader(t, t.TempDir(), newRecorder())
	ctx := testContext(t)
	_, err := s.Propose(ctx, nil)
	wantErr(t, err, ErrNotProposed, ErrEmpty)
	_, err = s.Propose(ctx, make([]byte, MaxEntry+1))
	wantErr(t, err, ErrNotProposed, ErrTooLarge)
	if _, err := s.Propose(ctx, make([]byte, MaxEntry)); err != nil {
		t.Errorf("the largest entry: %v", err)
	}
}

// While the state machine is blocked the queues fill up, and further entries fail with
// ErrNotProposed.
func TestEnqueueTimeout(t *testing.T) {
	b := newRecorder()
	s := openLeader(t, t.TempDir(), b)
	s.enqueueTimeout = 1e6
	first := s.Enqueue([]byte("block:"))
	<-b.blocked
	var accepted []*Proposal
	var err error
	for err == nil {
		p := s.Enqueue([]byte("more"))
		select {
		case <-p.done:
			_, err = p.Wait(context.Background())
		default:
			accepted = append(accepted, p)
		}
		if len(accepted) > 100_000 {
			t.Fatal("never full")
		}
		// A proposal may report its enqueue timeout after Enqueue has returned, so check the last
		// three again.
		for _, p := range accepted[max(0, len(accepted)-3):] {
			select {
			case <-p.done:
				_, err = p.Wait(context.Background())
			default:
			}
		}
	}
	wantErr(t, err, ErrNotProposed, raft.ErrEnqueueTimeout)
	if errors.Is(err, ErrUnknownOutcome) {
		t.Error("also unknown")
	}
	close(b.block)
	if _, err := first.Wait(testContext(t)); err != nil {
		t.Fatal(err)
	}
	applied := 1
	for _, p := range accepted {
		if _, err := p.Wait(testContext(t)); err == nil {
			applied++
		} else if !errors.Is(err, ErrNotProposed) {
			t.Errorf("%v", err)
		}
	}
	if got := len(b.read()); got != applied {
		t.Errorf("%d entries for %d proposals that were applied", got, applied)
	}
}

// If Close runs while the state machine is blocked, pending proposals have an unknown outcome and
// new ones fail with ErrNotProposed.
func TestCloseWithProposalsUnderWay(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	b := newRecorder()
	s := openLeader(t, dir, b)
	s.drainTimeout = 1e6
	p := s.Enqueue([]byte("block:"))
	<-b.blocked
	closed := make(chan error)
	go func() { closed <- s.Close() }()
	for s.node.Load().raft.State() != raft.Shutdown { // wait until Close gives up on the proposal and shuts raft down
		runtime.Gosched()
	}
	_, err := s.Propose(testContext(t), []byte("late"))
	wantErr(t, err, ErrNotProposed, ErrClosed)
	close(b.block)
	if err := <-closed; err != nil {
		t.Fatal(err)
	}
	if got, err := p.Wait(testContext(t)); !errors.Is(err, ErrUnknownOutcome) && got != 1 {
		t.Errorf("%v, %v", got, err)
	}
	again := newRecorder()
	again.block = b.block // replaying the "block:" entry waits on this channel, which is already closed
	openLeader(t, dir, again)
	if got := again.read(); len(got) != 1 || got[0] != "block:" {
		t.Errorf("replayed %q", got)
	}
}

// Each error of raft's Apply maps to exactly one outcome.
func TestRaftApplyErrorsMapToOutcomes(t *testing.T) {
	t.Parallel()
	refusal := errors.New("no")
	for _, c := range []struct {
		err      error
		response any
		want     error // expected error; nil if the entry was applied
	}{
		{nil, "result", nil},
		{nil, refusal, refusal},
		{nil, &Fatal{Err: refusal}, ErrUnknownOutcome},
		{raft.ErrNotLeader, nil, ErrNotLeader},
		{raft.ErrLeadershipTransferInProgress, nil, ErrNotProposed},
		{raft.ErrEnqueueTimeout, nil, ErrNotProposed},
		{raft.ErrLeadershipLost, nil, ErrUnknownOutcome},
		{raft.ErrRaftShutdown, nil, ErrUnknownOutcome},
		{raft.ErrAbortedByRestore, nil, ErrUnknownOutcome},
		{ErrStorageFailed, nil, ErrUnknownOutcome},
	} {
		got, err := outcome(resolvedFuture{err: c.err, response: c.response})
		if c.want == nil {
			if got != c.response || err != nil {
				t.Errorf("%v: %v, %v", c.err, got, err)
			}
			continue
		}
		if got != nil {
			t.Errorf("%v: a result beside an error: %v", c.err, got)
		}
		wantErr(t, err, c.want)
		for _, other := range []error{ErrNotLeader, ErrNotProposed, ErrUnknownOutcome} {
			if other != c.want && errors.Is(err, other) {
				t.Errorf("%v is %v and %v", c.err, c.want, other)
			}
		}
	}
}

// resolvedFuture is a raft future that has already completed.
type resolvedFuture struct {
	raft.ApplyFuture
	err      error
	response any
}

func (a resolvedFuture) Error() error  { return a.err }
func (a resolvedFuture) Response() any { return a.response }
