package raftstore

import (
	"runtime"
	"testing"
	"weak"
)

// largeResults answers each entry with an object of its own, as kms does with a state.
type largeResults struct{ *book }

func (largeResults) Apply(uint64, []byte) any { return new([1024]byte) }

func TestTheLogCacheKeepsNoResultAlive(t *testing.T) {
	t.Parallel()
	s := lead(t, t.TempDir(), largeResults{newBook()})
	result, err := s.Propose(testContext(t), []byte("first"))
	if err != nil {
		t.Fatal(err)
	}
	kept := weak.Make(result.(*[1024]byte))
	propose(t, s, "second")
	until(t, "the first result is collected", func() bool {
		runtime.GC()
		return kept.Value() == nil
	})
}
