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
	// Refill the cache sequentially, so that Check does not need a seek per page. Read errors can
	// be ignored: Check hits them again if the page is in use.
	_, _ = io.Copy(io.Discard, f)
}
