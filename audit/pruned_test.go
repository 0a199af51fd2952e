package audit

import (
	"fmt"
	"os"
	"testing"
)

func TestOnlyRecordedPruningIsPruning(t *testing.T) {
	t.Parallel()
	l := mustOpen(t, Options{})
	l.archive.stop()
	for range 3 {
		mustAppend(t, l, &Record{})
		mustRotate(t, l)
	}
	oldest := dueSegment{segment: l.archive.list()[0], seqs: Span{1, 2}, rule: ruleSize}
	must(t, l.archive.remove(oldest), os.Remove(segmentPath(l, 3, plainSuffix)))
	mustAppend(t, l, &Record{Type: TypeRequest, Operation: opPrune, Fields: map[string]string{"pruned": "3-4"}})
	for start := range 3 {
		_, backward := scanBack(t, l)
		_, forward := drainReader(t, l.NewReader(1), 1)
		_, inside := drainReader(t, l.NewReader(4), 4)
		if got := fmt.Sprint(forward, backward, inside); got != "[{1 2 pruned} {3 4 missing}] [{3 4 missing} {1 2 pruned}] [{4 4 missing}]" {
			t.Errorf("start %d: %s", start, got)
		}
		if start == 1 {
			mustRotate(t, l)
			archiveNow(t, l)
		}
		must(t, l.Close())
		l = mustOpen(t, Options{Dir: logDir(l)})
	}
}
