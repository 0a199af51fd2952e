package audit

import "golang.org/x/sys/unix"

// datasync waits until what a file holds is on the disk. fsync(2) of macOS hands it to the
// drive alone, which may keep it in its own memory; F_FULLFSYNC waits for the drive.
func datasync(fd int) error {
	_, err := unix.FcntlInt(uintptr(fd), unix.F_FULLFSYNC, 0)
	return err
}

// dropCache does nothing: macOS has no posix_fadvise.
func dropCache(int, int64) error { return nil }
