package audit

import (
	"bytes"
	"slices"
	"sync"

	"golang.org/x/mod/sumdb/tlog"
)

const (
	hashAfter   = 256 << 10 // bytes of lines that wait before a goroutine hashes them
	maxUnhashed = 64 << 20  // bytes of lines that may wait; more are not hashed from memory
	maxLeaves   = 2 << 20   // hashes that wait for a checkpoint, 64 MiB; older ones are dropped
)

// Leaves are the leaf hashes (RFC 6962, section 2.1) of consecutive records.
type Leaves struct {
	First  uint64
	Hashes []tlog.Hash
}

// leafQueue hashes committed lines from memory, so that the tree has what this process wrote and not
// what is on disk later. The writer of the log only copies the lines.
type leafQueue struct {
	mu      sync.Mutex // never held while hashing
	lines   []byte     // committed, not hashed yet
	started bool       // a goroutine is on its way to hash them

	hashing sync.Mutex // guards the fields below
	spare   []byte
	runs    []Leaves // ascending
	count   int
}

func (q *leafQueue) add(lines []byte) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.lines) < maxUnhashed {
		q.lines = append(q.lines, lines...)
	}
	if len(q.lines) >= hashAfter && !q.started {
		q.started = true
		go func() {
			q.hashing.Lock()
			defer q.hashing.Unlock()
			q.hash()
		}()
	}
}

// hash turns the waiting lines into leaves. The caller holds q.hashing.
func (q *leafQueue) hash() {
	q.mu.Lock()
	lines := q.lines
	q.lines, q.spare, q.started = q.spare[:0], nil, false
	q.mu.Unlock()
	before, next := len(q.runs), uint64(0)
	for line := range bytes.Lines(lines) {
		seq := seqOf(line)
		if seq != next {
			q.runs = append(q.runs, Leaves{First: seq})
		}
		run := &q.runs[len(q.runs)-1]
		run.Hashes, next = append(run.Hashes, tlog.RecordHash(line[:len(line)-1])), seq+1
	}
	for _, run := range q.runs[before:] {
		q.count += len(run.Hashes)
	}
	for q.count > maxLeaves {
		q.dropOldest()
	}
	if cap(lines) <= keepBuffer {
		q.spare = lines
	}
}

func (q *leafQueue) dropOldest() {
	q.count -= len(q.runs[0].Hashes)
	q.runs = slices.Delete(q.runs, 0, 1)
}

// seqOf returns the seq with which a line begins, or 0.
func seqOf(line []byte) uint64 {
	rest, ok := bytes.CutPrefix(line, []byte(`{"seq":`))
	if !ok {
		return 0
	}
	seq, _ := leadingNumber(rest)
	return seq
}

// Leaves returns the leaf hashes of the records that this process has committed, ascending. It first
// forgets those up to seq after, though some of them may still be returned. The caller must not
// change them.
func (l *Log) Leaves(after uint64) []Leaves {
	q := &l.journal.file.leaves
	q.hashing.Lock()
	defer q.hashing.Unlock()
	q.hash()
	for len(q.runs) > 0 && q.runs[0].First+uint64(len(q.runs[0].Hashes)) <= after+1 {
		q.dropOldest()
	}
	return slices.Clone(q.runs)
}
