package raftstore

import (
	"testing"

	"golang.org/x/sys/unix"
)

// Closing the directory must release its lock even if a forked child still has the lock file open.
// A duplicated descriptor simulates that child.
func TestCloseUnlocksDespiteAnInheritedDescriptor(t *testing.T) {
	t.Parallel()
	dir, err := openDataDir(t.TempDir())
	must(t, err)
	inherited, err := unix.FcntlInt(dir.lock.Fd(), unix.F_DUPFD_CLOEXEC, 0)
	must(t, err)
	defer unix.Close(inherited)
	dir.close()
	dir, err = openDataDir(dir.path)
	must(t, err)
	dir.close()
}
