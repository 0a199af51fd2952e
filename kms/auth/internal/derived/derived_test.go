package derived

import (
	"runtime"
	"testing"

	"github.com/signet-kms/signet/test/harness/poll"
)

func TestValueLastsAsLongAsItsRecord(t *testing.T) {
	t.Parallel()
	type record struct{ name string }
	var c Cache[record, int]
	calls := 0
	count := func(*record) int { calls++; return calls }
	a, b := &record{"a"}, &record{"a"}
	if got := [3]int{c.Get(a, count), c.Get(b, count), c.Get(a, count)}; got != [3]int{1, 2, 1} {
		t.Errorf("values: %v", got)
	}
	poll.Eventually(t, "the values are freed with their records", func() bool {
		runtime.GC()
		empty := true
		c.values.Range(func(_, _ any) bool { empty = false; return false })
		return empty
	})
}
