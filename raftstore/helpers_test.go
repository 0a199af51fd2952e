package raftstore

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/signet-kms/signet/test/harness/poll"
)

func TestMain(m *testing.M) {
	if dir := os.Getenv(childEnv); dir != "" {
		os.Exit(child(dir))
	}
	// When raft stops, it drops entries queued for the state machine without resolving their
	// futures. Goroutines waiting on them leak, which is acceptable because a failed node exits
	// soon.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/raft.(*deferError).Error"), goleak.IgnoreAnyFunction("github.com/signet-kms/signet/raftstore.(*Store).drain.func1"))
}

var errRefused = errors.New("rejected by the recorder")

// recorder is a Machine that records entries in order. Prefixes such as "fatal:" and "block:"
// trigger special behavior; see Apply.
type recorder struct {
	mu       sync.Mutex
	entries  []string
	indexes  []uint64
	applies  int // number of Apply calls
	restores int
	released int
	block    chan struct{} // channel that Apply waits on when it gets a "block:" entry
	blocked  chan struct{} // channel that Apply signals before it waits on block
	refuse   error         // error for Restore to return, if any
}

func newRecorder() *recorder {
	return &recorder{block: make(chan struct{}), blocked: make(chan struct{}, 1)}
}

func (b *recorder) Apply(index uint64, data []byte) any {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.applies++
	word, _, _ := strings.Cut(string(data), ":")
	switch word {
	case "refuse":
		return fmt.Errorf("entry %d: %w", index, errRefused)
	case "fatal":
		return &Fatal{Err: errors.New("the recorder failed")}
	case "wrapped":
		return fmt.Errorf("around: %w", &Fatal{Err: errors.New("the recorder failed")})
	case "panic":
		panic("the recorder panicked")
	case "block":
		b.blocked <- struct{}{}
		<-b.block
	}
	b.entries = append(b.entries, string(data))
	b.indexes = append(b.indexes, index)
	return len(b.entries)
}

type recorderState struct {
	Entries []string
	Indexes []uint64
}

type recorderSnapshot struct {
	recorder *recorder
	state    recorderState
}

func (b *recorder) Snapshot() (Snapshot, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &recorderSnapshot{b, recorderState{b.entries[:len(b.entries):len(b.entries)], b.indexes[:len(b.indexes):len(b.indexes)]}}, nil
}

func (s *recorderSnapshot) WriteTo(w io.Writer) (int64, error) {
	var buf bytes.Buffer
	if err := gob.NewEncoder(&buf).Encode(s.state); err != nil {
		return 0, err
	}
	return buf.WriteTo(w)
}

func (s *recorderSnapshot) Release() {
	s.recorder.mu.Lock()
	defer s.recorder.mu.Unlock()
	s.recorder.released++
}

func (b *recorder) Restore(r io.Reader) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.refuse != nil {
		return b.refuse
	}
	var state recorderState
	if err := gob.NewDecoder(r).Decode(&state); err != nil {
		return err
	}
	b.entries, b.indexes = state.Entries, state.Indexes
	b.restores++
	return nil
}

func (b *recorder) read() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return append([]string(nil), b.entries...)
}

func (b *recorder) count() (applies, restores int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.applies, b.restores
}

// testTimeout bounds the wait for an event that must happen.
const testTimeout = poll.Timeout

// beforeIdleTimeout replaces testTimeout where the idle timeout of a connection could otherwise make the test pass.
const beforeIdleTimeout = 20 * time.Second

func testContext(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	t.Cleanup(cancel)
	return ctx
}

// open opens a store in dir and closes it at the end of the test.
func open(t *testing.T, dir string, m Machine) *Store {
	t.Helper()
	s, err := Open(Options{Dir: dir, Dev: true}, m)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}

// openLeader opens a store and waits until it is the leader and has applied its whole log.
func openLeader(t *testing.T, dir string, m Machine) *Store {
	t.Helper()
	s := open(t, dir, m)
	waitReady(t, s)
	return s
}

func waitReady(t *testing.T, s *Store) {
	t.Helper()
	ctx := testContext(t)
	if !s.Bootstrapped() {
		if err := s.Bootstrap(ctx); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.WaitLeader(ctx); err != nil {
		t.Fatal(err)
	}
	if err := s.Barrier(ctx); err != nil {
		t.Fatal(err)
	}
}

func propose(t testing.TB, s *Store, entries ...string) {
	t.Helper()
	for _, e := range entries {
		if _, err := s.Propose(testContext(t), []byte(e)); err != nil {
			t.Fatalf("%s: %v", e, err)
		}
	}
}

func closeStore(t testing.TB, s *Store) {
	t.Helper()
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}

func wantErr(t *testing.T, err error, wants ...error) {
	t.Helper()
	for _, want := range wants {
		if !errors.Is(err, want) {
			t.Errorf("error is %v, want one that is %v", err, want)
		}
	}
}

func fatalOf(t *testing.T, s *Store) error {
	t.Helper()
	select {
	case err := <-s.Fatal():
		return err
	case <-time.After(testTimeout):
		t.Fatal("nothing on Fatal")
		return nil
	}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
