package raftstore

import (
	"runtime"
	"testing"
	"weak"

	"github.com/signet-kms/signet/test/harness/poll"
)

// largeResults is a state machine that allocates a new result for each entry, as the one in package
// kms does.
type largeResults struct{ *recorder }

func (largeResults) Apply(uint64, []byte) any { return new([1024]byte) }

func TestTheLogCacheKeepsNoResultAlive(t *testing.T) {
	t.Parallel()
	s := openLeader(t, t.TempDir(), largeResults{newRecorder()})
	result, err := s.Propose(testContext(t), []byte("first"))
	if err != nil {
		t.Fatal(err)
	}
	kept := weak.Make(result.(*[1024]byte))
	propose(t, s, "second")
	poll.Eventually(t, "the first result is collected", func() bool {
		runtime.GC()
		return kept.Value() == nil
	})
}
