package audit

import (
	"runtime"
	"time"
)

// A write costs the same system calls for one record as for many, so a group's leader lets others join
// before it writes. A client that stays alone does not wait. DESIGN.md explains the limits.
const (
	gatherYields = 6
	maxYieldFor  = 500 * time.Microsecond // one yield to a long computation can take 10 ms
	companyLasts = 64                     // groups whose leaders yield after one that had company

	minCrowd     = 4                      // fewest recent appenders for which a leader waits
	minSlowSync  = 200 * time.Microsecond // shortest fdatasync that is worth a wait
	maxGatherFor = 2 * time.Millisecond
	restFor      = 20 * time.Millisecond // time without waits after one that was in vain
)

// gather returns when the pending group t should be written. The caller must be its leader and hold mu,
// which gather releases meanwhile.
func (j *journal) gather(t *commitGroup) {
	switch {
	case j.sync && j.crowd >= minCrowd && t.requests-t.writes < j.crowd && j.stats.LastSync >= minSlowSync && time.Since(j.missed) > restFor:
		j.awaitCrowd(t, maxGatherFor)
	case j.company > 0:
		j.mu.Unlock()
		for i, start := 0, time.Now(); i < gatherYields && time.Since(start) < maxYieldFor; i++ {
			runtime.Gosched()
		}
		j.mu.Lock()
	}
}

// awaitCrowd waits until t has j.crowd appenders other than writes, for at most limit.
func (j *journal) awaitCrowd(t *commitGroup, limit time.Duration) {
	gathered, timer := make(chan struct{}), time.NewTimer(limit)
	t.gathered = gathered
	j.mu.Unlock()
	select {
	case <-gathered:
		timer.Stop()
	case <-timer.C:
	}
	j.mu.Lock()
	if t.gathered != nil {
		j.missed = time.Now()
	}
}

// joined ends the leader's wait if the pending group is now large enough. The caller must hold mu.
func (j *journal) joined() {
	if t := j.pending; t.gathered != nil && t.requests-t.writes >= j.crowd {
		close(t.gathered)
		t.gathered = nil
	}
}

// countCrowd notes how many appenders there were during the write of group t. The caller must hold mu.
func (j *journal) countCrowd(t *commitGroup) {
	all, writes := t.requests, t.writes
	if j.pending != nil {
		all, writes = all+j.pending.requests, writes+j.pending.writes
	}
	j.crowd = all - writes // a write spends its next milliseconds in raft, so nobody waits for it
	if j.company = max(j.company-1, 0); all > 1 {
		j.company = companyLasts
	}
}
