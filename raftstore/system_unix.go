//go:build linux || darwin

package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/raftstore/lease"
)

// bootTime reads a clock that keeps running while the host is suspended, unlike Go's monotonic
// clock. The call cannot fail on any kernel that Go supports.
func bootTime() lease.Instant {
	var ts unix.Timespec
	if err := unix.ClockGettime(clockSinceBoot, &ts); err != nil {
		return 0 // no lease is valid at time 0, so the node stops serving
	}
	return lease.Instant(ts.Nano())
}

// openLock locks dir through its lock file. The kernel releases the lock when the process exits for
// any reason. Errors: ErrLocked, file system errors.
func openLock(dir string) (*os.File, error) {
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR|os.O_CREATE|unix.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the lock file: %w", err)
	}
	err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		return f, nil
	}
	f.Close()
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, fmt.Errorf("%w: %s", ErrLocked, dir)
	}
	return nil, fmt.Errorf("locking %s: %w", dir, err)
}

// closeLock releases the lock explicitly. Closing the file is not enough while a child process,
// between fork and exec, holds a copy of the descriptor.
func closeLock(f *os.File) {
	_ = unix.Flock(int(f.Fd()), unix.LOCK_UN)
	f.Close()
}

// freeSpace returns the bytes that an unprivileged process may still write at path.
func freeSpace(path string) (uint64, error) {
	var st unix.Statfs_t
	if err := unix.Statfs(path, &st); err != nil {
		return 0, err
	}
	return st.Bavail * uint64(st.Bsize), nil
}
