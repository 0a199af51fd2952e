package audit

import "golang.org/x/sys/unix"

// datasync waits until what a file holds is on the disk.
func datasync(fd int) error { return unix.Fdatasync(fd) }

// dropCache has the kernel forget the clean pages of a file from an offset on.
func dropCache(fd int, offset int64) error { return unix.Fadvise(fd, offset, 0, unix.FADV_DONTNEED) }
