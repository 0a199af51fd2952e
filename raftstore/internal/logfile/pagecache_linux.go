package logfile

import (
	"io"
	"os"

	"golang.org/x/sys/unix"
)

// reloadFromDisk replaces a file's cached pages with the contents of the disk. After a failed
// fdatasync, Linux keeps the unwritten pages and marks them clean. A restarted node would otherwise
// verify and rely on entries that vanish when those pages are evicted.
func reloadFromDisk(f *os.File) {
	if unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED) != nil {
		return // fadvise is not supported
	}
	// A sequential read saves the check one seek per page. Errors matter only for pages in use, and
	// the check will hit those again.
	_, _ = io.Copy(io.Discard, f)
}
