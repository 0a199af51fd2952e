package audit

import "golang.org/x/sys/unix"

// datasync flushes the file to stable storage. On macOS, fsync(2) can leave the data in the drive's
// cache, so this uses F_FULLFSYNC.
func datasync(fd int) error {
	_, err := unix.FcntlInt(uintptr(fd), unix.F_FULLFSYNC, 0)
	return err
}

// dropCache does nothing: macOS has no posix_fadvise.
func dropCache(int, int64) error { return nil }
