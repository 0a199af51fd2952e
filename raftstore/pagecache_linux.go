package raftstore

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// reloadFromDisk replaces the cached pages of a file with those on the disk. After a failed
// fdatasync Linux marks the unwritten pages clean and keeps them: a restarted node would
// check, and build on, entries that are gone once they are evicted.
func reloadFromDisk(f *os.File) {
	if unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) != nil {
		return // the system lacks the call
	}
	// One pass in order spares the check a seek for each page. An error matters only in a
	// page that is in use, where the check meets it again.
	_, _ = io.Copy(io.Discard, f)
}
