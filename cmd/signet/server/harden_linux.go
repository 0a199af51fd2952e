package server

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// harden protects process memory from swapping, core dumps and other processes of the same user,
// and sets a private umask. It returns a warning for each step that failed.
func harden() []string {
	unix.Umask(0o077)
	var warnings []string
	try := func(warning string, err error) {
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("%s: %v", warning, err))
		}
	}
	// ONFAULT locks pages when they are first touched. Without it the whole
	// reserved address space of the Go runtime would be made resident at once.
	try("memory is not locked and may be swapped (CAP_IPC_LOCK or an unlimited RLIMIT_MEMLOCK is needed: LimitMEMLOCK=infinity, ulimit -l unlimited)",
		lockIfUnlimited(func() error { return unix.Mlockall(unix.MCL_CURRENT | unix.MCL_FUTURE | unix.MCL_ONFAULT) }))
	try("can't disable core dumps", unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}))
	try("can't prevent other processes from tracing this one", unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0))
	return warnings
}

// lockIfUnlimited locks memory through the callback, and fails unless the process may lock an
// unlimited amount. Locking under a finite RLIMIT_MEMLOCK is dangerous: once the heap reaches the
// limit, MCL_FUTURE makes mmap fail and the Go runtime crashes.
//
// A process with CAP_IPC_LOCK is exempt from the limit. A finite limit is therefore lowered to 0
// during the callback, so that only an exempt process succeeds. capget(2) cannot detect the
// exemption: inside a user namespace it reports CAP_IPC_LOCK although the limit still applies.
func lockIfUnlimited(lock func() error) error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return err
	}
	during := unix.Rlimit{Cur: limit.Max, Max: limit.Max}
	if limit.Max != unix.RLIM_INFINITY {
		during.Cur = 0
		defer func() { _ = unix.Setrlimit(unix.RLIMIT_MEMLOCK, &limit) }() // restore the limit, or the program that an exec seal runs would inherit the 0
	}
	if err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &during); err != nil {
		return err
	}
	return lock()
}
