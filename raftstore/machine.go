package raftstore

import (
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

// Machine is the state machine that raftstore drives. Its methods are never called concurrently,
// but WriteTo of an earlier Snapshot may run concurrently with Apply.
type Machine interface {
	// Apply applies one committed entry. Indexes increase strictly, with gaps for raft's internal
	// entries. Apply may retain data but must not modify it.
	//
	// If the entry was proposed on this node, the proposer receives the result unchanged. An error
	// result means that the entry was rejected. A *Fatal result or a panic stops the node, and
	// Apply is never called again.
	Apply(index uint64, data []byte) any

	// Snapshot captures the state after the last Apply, in constant time.
	Snapshot() (Snapshot, error)

	// Restore replaces the whole state with the output of Snapshot.WriteTo, whose checksum has
	// already been verified. An error stops the node.
	Restore(r io.Reader) error
}

// Entry is one committed entry of the log.
type Entry struct {
	Index uint64
	Data  []byte // the entry's payload; the Machine may retain it but must not modify it
}

// BatchMachine is an optional interface for a Machine that can apply entries in batches.
type BatchMachine interface {
	Machine

	// ApplyBatch applies entries in order and returns one result for each. It must stop after a
	// *Fatal result; the outcome of that entry and all later ones is then unknown.
	ApplyBatch(entries []Entry) []any
}

// Snapshot is a state captured at one moment.
type Snapshot interface {
	// WriteTo writes the captured state. It runs concurrently with later calls of Apply.
	io.WriterTo
	// Release is called once, after WriteTo or instead of it.
	Release()
}

// adapter implements raft's FSM on top of a Machine. After a failure, every call returns the same
// error without reaching the machine. The failed entry may be partly applied, so neither applying
// more entries nor taking a snapshot would be safe.
type adapter struct {
	machine   Machine
	fail      func(*Fatal)
	committed func(*raft.Log) // optional callback; gets the last entry of each batch before the batch is applied

	mu       sync.Mutex // guards the fields below, which both raft.NewRaft and raft's FSM goroutine use
	failed   *Fatal
	hasState bool // whether the machine has applied an entry or been restored, and so has state to snapshot
}

// Apply implements raft.FSM.
func (a *adapter) Apply(l *raft.Log) any { return a.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM. Raft also passes configuration changes, which are
// filtered out.
func (a *adapter) ApplyBatch(logs []*raft.Log) []any {
	if a.committed != nil {
		a.committed(logs[len(logs)-1])
	}
	results := make([]any, len(logs))
	entries, places := make([]Entry, 0, len(logs)), make([]int, 0, len(logs))
	for i, l := range logs {
		if l.Type == raft.LogCommand {
			entries, places = append(entries, Entry{l.Index, l.Data}), append(places, i)
		}
	}
	if len(entries) == 0 {
		return results
	}
	var got []any
	err := a.call(func() error {
		a.hasState = true
		got = a.applyAll(entries)
		if len(got) > 0 {
			var fatal *Fatal
			if err, ok := got[len(got)-1].(error); ok && errors.As(err, &fatal) {
				got = got[:len(got)-1]
				return err
			}
		}
		if len(got) != len(entries) {
			return fmt.Errorf("the state machine returned %d results for %d log entries", len(got), len(entries))
		}
		return nil
	})
	for k, i := range places {
		if k < len(got) {
			results[i] = got[k]
		} else {
			results[i] = err
		}
	}
	return results
}

// applyAll applies entries in order and stops after the first *Fatal result.
func (a *adapter) applyAll(entries []Entry) []any {
	if m, ok := a.machine.(BatchMachine); ok {
		return m.ApplyBatch(entries)
	}
	var results []any
	for _, e := range entries {
		result := a.machine.Apply(e.Index, e.Data)
		results = append(results, result)
		var fatal *Fatal
		if err, ok := result.(error); ok && errors.As(err, &fatal) {
			break
		}
	}
	return results
}

// Snapshot implements raft.FSM. If the machine returns a non-fatal error, raft logs it and retries
// later.
func (a *adapter) Snapshot() (raft.FSMSnapshot, error) {
	var snap Snapshot
	var refusal error
	err := a.call(func() error {
		var fatal *Fatal
		if !a.hasState { // the log has held only raft's internal entries so far
			refusal = raft.ErrNothingNewToSnapshot
			return nil
		}
		snap, refusal = a.machine.Snapshot()
		if errors.As(refusal, &fatal) {
			return refusal
		}
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case refusal != nil:
		return nil, refusal
	}
	return persister{snap}, nil
}

// Restore implements raft.FSM. snapshots.Open has already verified the stream.
func (a *adapter) Restore(r io.ReadCloser) error {
	return a.call(func() error {
		a.hasState = true
		return a.machine.Restore(r)
	})
}

// call runs f unless the machine has already failed. An error or panic in f is fatal.
func (a *adapter) call(f func() error) (err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed != nil {
		return a.failed
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic in the state machine: %v", p)
		}
		if err == nil {
			return
		}
		var fatal *Fatal
		if !errors.As(err, &fatal) {
			fatal = &Fatal{Err: err}
		}
		a.failed, err = fatal, fatal
		a.fail(fatal)
	}()
	return f()
}

// stop waits for the current call into the machine and rejects all later ones.
func (a *adapter) stop() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.failed == nil {
		a.failed = &Fatal{Err: ErrClosed}
	}
}

// persister writes a captured state into raft's sink. Raft closes the sink when
// Persist succeeds and cancels it when it fails.
type persister struct{ Snapshot }

// Persist implements raft.FSMSnapshot. It turns a panic in WriteTo into an ordinary error, because
// the panic spoils only this snapshot and leaves the state intact.
func (p persister) Persist(sink raft.SnapshotSink) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panic while writing the snapshot: %v", r)
		}
	}()
	_, err = p.WriteTo(sink)
	return err
}
