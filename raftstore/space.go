package raftstore

import (
	"sync/atomic"
	"time"
)

// Checking free space is a system call that costs more than the rest of Enqueue. So a result at
// least spaceMargin above the reserve is cached for spaceCacheTTL. Using up the margin in that time
// takes over a gigabyte per second, and would still leave the reserve. Closer to the reserve, every
// entry checks.
const (
	spaceCacheTTL = 50 * time.Millisecond
	spaceMargin   = 64 << 20 // bytes above the reserve
)

// spaceCache briefly remembers that the disk is far from full.
type spaceCache struct {
	plentyUntil atomic.Int64 // nanoseconds since start; 0 if nothing is cached
	start       time.Time
}

// hasRoom reports whether at least reserve bytes are free. Errors come from free.
func (s *spaceCache) hasRoom(reserve uint64, free func() (uint64, error)) (bool, error) {
	now := time.Since(s.start)
	if int64(now) < s.plentyUntil.Load() {
		return true, nil
	}
	n, err := free()
	if err != nil {
		return false, err
	}
	if n >= reserve+spaceMargin {
		// Count from before the system call, so that a slow call does not extend the cache time.
		s.plentyUntil.Store(int64(now + spaceCacheTTL))
	}
	return n >= reserve, nil
}
