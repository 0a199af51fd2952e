package raftstore

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"
)

func TestTheLogIsCheckedAsItIsOnDisk(t *testing.T) {
	t.Parallel()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	path := filepath.Join(t.TempDir(), logFile)
	log, err := openBolt(path)
	must(t, err)
	must(t, log.Close())
	readsDisk := func() bool {
		var before, after unix.Rusage
		must(t, unix.Getrusage(unix.RUSAGE_THREAD, &before))
		_, err := checkLogFile(path)
		must(t, err)
		must(t, unix.Getrusage(unix.RUSAGE_THREAD, &after))
		return after.Inblock > before.Inblock
	}
	f, err := os.Open(path)
	must(t, err)
	defer f.Close()
	must(t, unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED))
	if !readsDisk() {
		t.Skip("the temporary directory is not on a disk whose reads are counted")
	}
	if !readsDisk() {
		t.Error("the check read the page cache")
	}
}
