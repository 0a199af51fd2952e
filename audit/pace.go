package audit

import (
	"runtime"
	"sync"
	"syscall"
	"time"
)

const (
	// While the node is busy, all scans together get scanShare of its cores. They can save up their
	// share of scanSaving, so that a short look-up is not slowed. That makes at most 8% in any three
	// seconds.
	scanShare  = 0.03
	scanSaving = 5 * time.Second

	// Scans read one member at a time above activeRate records a second. The node is busy above
	// yieldRate or, with costly requests such as RSA signatures, if it is active and work other than
	// scans takes busyShare of its cores. It stays busy for busyHold, to bridge a stalled disk.
	yieldRate  = 1000
	busyHold   = time.Second
	activeRate = 20
	busyShare  = 0.3

	paceSample = 100 * time.Millisecond
	maxDebt    = 2 * time.Second // so that one stalled read does not stop all scans for long
)

// Priority says whether a scan may spend the share that scans have saved up.
type Priority int

const (
	Interactive Priority = iota // a caller is waiting for the result
	Deferrable                  // the scan waits until the savings are full again, so that it doesn't slow look-ups
)

// delay adjusts a wait from pacer.charge, which is 0 unless the node is busy, and negative while there are savings.
func (p Priority) delay(wait time.Duration) time.Duration {
	if p == Deferrable && wait != 0 {
		return wait + scanSaving
	}
	return wait
}

// pacer rations the time of a log's scans. The zero value is ready to use.
type pacer struct {
	mu        sync.Mutex
	last      usage
	scanned   time.Duration // work of scans since last
	active    bool
	busyUntil time.Time
	repaid    time.Time // when the scans' share will have covered their work so far
}

// usage is a sample of the node's counters.
type usage struct {
	at      time.Time
	records uint64
	cpu     time.Duration
	cores   int
}

func (l *Log) usage() usage {
	var r syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &r) // cannot fail with these arguments
	return usage{time.Now(), l.Committed(), time.Duration(r.Utime.Nano() + r.Stime.Nano()), runtime.GOMAXPROCS(0)}
}

// charge accounts for a scan's work. It returns how long the scan must still wait, and how many
// members it may then read at once.
func (p *pacer) charge(now usage, work time.Duration) (wait time.Duration, width int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.scanned += work
	if elapsed := now.at.Sub(p.last.at); elapsed >= paceSample {
		rate := (float64(now.records) - float64(p.last.records)) / elapsed.Seconds()
		others := float64(now.cpu-p.last.cpu-p.scanned) / float64(elapsed)
		if rate > yieldRate || rate > activeRate && others > busyShare*float64(now.cores) {
			p.busyUntil = now.at.Add(busyHold)
		}
		p.active, p.last, p.scanned = rate > activeRate, now, 0
	}
	if now.at.After(p.busyUntil) {
		if p.active {
			return 0, 1
		}
		return 0, maxWidth
	}
	share := scanShare * float64(now.cores)
	if saved := now.at.Add(-scanSaving); p.repaid.Before(saved) {
		p.repaid = saved
	}
	p.repaid = p.repaid.Add(time.Duration(float64(work) / share))
	if limit := now.at.Add(maxDebt); p.repaid.After(limit) {
		p.repaid = limit
	}
	return p.repaid.Sub(now.at), 1
}
