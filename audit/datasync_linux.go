package audit

import "golang.org/x/sys/unix"

// datasync flushes the file's data to stable storage.
func datasync(fd int) error { return unix.Fdatasync(fd) }

// dropCache evicts the file's clean pages from the page cache, starting at offset.
func dropCache(fd int, offset int64) error { return unix.Fadvise(fd, offset, 0, unix.FADV_DONTNEED) }
