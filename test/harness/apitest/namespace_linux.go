package apitest

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// newNamespace makes a network namespace that lives as long as the file is open.
func newNamespace() (*os.File, error) {
	runtime.LockOSThread()
	old, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return nil, err
	}
	defer func() { _ = old.Close() }()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		runtime.UnlockOSThread()
		return nil, err
	}
	ns, err := os.Open("/proc/thread-self/ns/net")
	if back := unix.Setns(int(old.Fd()), unix.CLONE_NEWNET); back != nil {
		return nil, back // keep the thread locked, so no other goroutine runs in the wrong namespace
	}
	runtime.UnlockOSThread()
	return ns, err
}

// inNamespace runs the callback on a thread that has entered ns. Sockets and processes that the
// callback creates belong to ns.
//
// Afterwards the thread returns to its original namespace. Discarding the thread is not an option:
// when a thread exits, Linux sends the parent-death signal to the processes that it started.
func inNamespace(ns *os.File, do func() error) error {
	if ns == nil {
		return do()
	}
	runtime.LockOSThread()
	old, err := os.Open("/proc/thread-self/ns/net")
	if err != nil {
		return err
	}
	defer func() { _ = old.Close() }()
	if err := unix.Setns(int(ns.Fd()), unix.CLONE_NEWNET); err != nil {
		runtime.UnlockOSThread()
		return err
	}
	err = do()
	if back := unix.Setns(int(old.Fd()), unix.CLONE_NEWNET); back != nil {
		return back
	}
	runtime.UnlockOSThread()
	return err
}
