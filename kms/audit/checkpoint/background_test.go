package checkpoint

import (
	"testing"
	"time"
)

func TestSelfCheckPauses(t *testing.T) {
	t.Parallel()
	began := cause{serving: 1, missing: 1, damaged: 1}
	for name, c := range map[string]struct {
		records    uint64
		now        cause
		work, want time.Duration
		stopped    bool
	}{
		"a small log":        {promptRecords, began, time.Millisecond, 0, false},
		"a large log":        {promptRecords + 1, began, time.Millisecond, 9 * time.Millisecond, false},
		"a stalled read":     {promptRecords + 1, began, time.Minute, maxPause, false},
		"missing records":    {promptRecords + 1, cause{serving: 1, missing: 2, damaged: 1}, time.Millisecond, 0, false},
		"a damaged segment":  {promptRecords + 1, cause{serving: 1, missing: 1, damaged: 2}, time.Millisecond, 0, false},
		"the node is sealed": {promptRecords + 1, cause{missing: 1, damaged: 1}, time.Millisecond, 0, true},
	} {
		stopped := false
		run := &selfCheck{cause: began, records: c.records, stop: func() { stopped = true }}
		if got := run.pause(c.work, c.now); got != c.want || run.paused != c.want || stopped != c.stopped {
			t.Errorf("%s: paused for %v, counted %v, stopped=%v", name, got, run.paused, stopped)
		}
	}
}
