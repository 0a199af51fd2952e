package raftstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Proposal is a submitted entry whose outcome may still be pending.
type Proposal struct {
	store  *Store
	done   chan struct{} // closed once result and err are set
	result any
	err    error
}

// Enqueue submits data to the log without waiting for the write; Wait returns the outcome. Entries
// are appended in call order, so callers that need an order must serialize their calls. Enqueue may
// block for a few seconds if the queue is full. The caller must not modify data afterwards.
func (s *Store) Enqueue(data []byte) *Proposal {
	p := &Proposal{store: s, done: make(chan struct{})}
	r, err := s.admit(data)
	if err != nil {
		p.finish(nil, err)
		return p
	}
	s.queue.add(queued{p, r.raft, data})
	return p
}

func (p *Proposal) finish(result any, err error) {
	p.result, p.err = result, err
	close(p.done)
}

// admit rejects an entry that cannot succeed, before the entry reaches raft. If admit returns no
// error, the caller must call s.proposals.Done.
func (s *Store) admit(data []byte) (*node, error) {
	switch {
	case len(data) == 0:
		return nil, notProposed(ErrEmpty)
	case len(data) > MaxEntry:
		return nil, notProposed(fmt.Errorf("%w: %d bytes exceed the limit of %d", ErrTooLarge, len(data), MaxEntry))
	}
	if fault := s.LogFault(); fault != nil {
		return nil, notProposed(fault)
	}
	// Reject the entry if the disk is nearly full, because a failed log write would stop the node.
	switch room, err := s.space.hasRoom(s.reserve, s.dir.free); {
	case err != nil:
		return nil, notProposed(err)
	case !room:
		return nil, notProposed(ErrStorageFull)
	}
	r, err := s.beginOperation()
	if err != nil {
		return nil, notProposed(err)
	}
	return r, nil
}

// Full reports whether new entries are being rejected for lack of disk space.
func (s *Store) Full() bool {
	free, err := s.dir.free()
	return err != nil || free < s.reserve
}

// beginOperation registers a pending raft operation for Close to wait on. It returns an error if
// the store has failed or is closing. On success the caller must call s.proposals.Done.
func (s *Store) beginOperation() (*node, error) {
	if err := s.Err(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r := s.node.Load()
	switch {
	case s.closing:
		return nil, ErrClosed
	case r == nil:
		return nil, ErrNotBootstrapped
	}
	s.proposals.Add(1)
	return r, nil
}

// Wait returns the proposal's outcome, which is one of:
//
//   - applied: the state machine's result and a nil error;
//   - rejected: the state machine's error, unchanged;
//   - ErrNotLeader or ErrNotProposed: the entry was not and will not be appended;
//   - ErrUnknownOutcome: the entry may or may not take effect.
//
// If ctx ends first, the error is ErrUnknownOutcome and a later call may still get the result. Wait
// may be called repeatedly and concurrently.
func (p *Proposal) Wait(ctx context.Context) (any, error) {
	var cause error
	select {
	case <-p.done:
		return p.result, p.err
	case <-ctx.Done():
		cause = ctx.Err()
	case <-p.store.failed:
		cause = p.store.failure
	case <-p.store.stopped:
		cause = ErrClosed
	}
	select {
	case <-p.done: // the wait was interrupted, but the result is ready too, so prefer it
		return p.result, p.err
	default:
		return nil, unknownOutcome(cause)
	}
}

// Propose calls Enqueue and Wait. It returns ErrNotProposed if ctx has already ended.
func (s *Store) Propose(ctx context.Context, data []byte) (any, error) {
	if err := ctx.Err(); err != nil {
		return nil, notProposed(err)
	}
	return s.Enqueue(data).Wait(ctx)
}

// outcome waits for a raft future and classifies the result. It is the only place that separates
// the state machine's results from raft's errors.
func outcome(future raft.ApplyFuture) (any, error) {
	switch err := future.Error(); {
	case err == nil:
		return result(future.Response())

	// The entry was not appended: this node is a follower, a candidate, or a leader that has just
	// removed itself.
	case errors.Is(err, raft.ErrNotLeader):
		return nil, ErrNotLeader

	// The entry was not appended, because a leadership transfer is in progress.
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return nil, notProposed(err)

	// Apply timed out before the entry reached raft's queue.
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return nil, notProposed(err)

	// After any other error the entry may be in the log:
	//
	//   - ErrLeadershipLost: it was appended, and the next leader may commit it.
	//   - ErrRaftShutdown: raft was already down (beginOperation catches that, barring a race),
	//     or the entry was committed and not yet applied.
	//   - ErrAbortedByRestore: it was appended, and the restore decides whether it survives.
	//   - Log write errors: they can occur before, while or after the bytes reach the disk.
	default:
		return nil, unknownOutcome(err)
	}
}

// result classifies the state machine's return value.
func result(response any) (any, error) {
	err, refused := response.(error)
	if !refused {
		return response, nil
	}
	// After a fatal error the entry is committed but not fully applied. The next start applies it
	// again.
	var fatal *Fatal
	if errors.As(err, &fatal) {
		return nil, unknownOutcome(err)
	}
	return nil, err
}

// Barrier waits until the state machine has applied everything committed before the call. It works
// only on the leader. Errors: ErrNotLeader, ErrNotBootstrapped, ErrClosed, the store's fatal error,
// ctx.Err().
func (s *Store) Barrier(ctx context.Context) error {
	r, err := s.beginOperation()
	if err != nil {
		return err
	}
	answer := make(chan error, 1)
	go func() {
		defer s.proposals.Done()
		s.queue.flush() // hand all queued proposals to raft first, so that the barrier waits for them too
		answer <- r.raft.Barrier(s.enqueueTimeout).Error()
	}()
	select {
	case err = <-answer:
	case <-ctx.Done():
		return ctx.Err()
	case <-s.failed:
	case <-s.stopped:
		return ErrClosed
	}
	// Raft's barrier succeeds even if the state machine has failed and applies nothing.
	if err := s.Err(); err != nil {
		return err
	}
	s.noteTransfer(errors.Is(err, raft.ErrLeadershipTransferInProgress))
	switch {
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipLost),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	case errors.Is(err, raft.ErrRaftShutdown):
		return ErrClosed
	}
	return err
}

// Snapshot takes a snapshot and waits until it is on disk. It does nothing if no entry has been
// applied. If ctx ends first, the snapshot still completes. Errors: ErrNotBootstrapped, ErrClosed,
// the store's fatal error, ctx.Err(), write errors.
func (s *Store) Snapshot(ctx context.Context) error {
	r := s.node.Load()
	if r == nil {
		return ErrNotBootstrapped
	}
	answer := make(chan error, 1)
	go func() { answer <- r.raft.Snapshot().Error() }()
	select {
	case err := <-answer:
		switch {
		case errors.Is(err, raft.ErrNothingNewToSnapshot):
			return nil
		case s.Err() != nil:
			return s.Err()
		case errors.Is(err, raft.ErrRaftShutdown):
			return ErrClosed
		}
		return err
	case <-ctx.Done():
		return ctx.Err()
	case <-s.failed:
		return s.failure
	case <-s.stopped:
		return ErrClosed
	}
}
