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
	try("core dumps are not off", unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}))
	try("the process can be dumped or traced", unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0))
	return warnings
}

// lockIfUnlimited lets lock succeed only if the process may lock any amount of memory.
// Under a finite limit MCL_FUTURE makes mmap fail once the heap has grown to it, and the
// Go runtime crashes.
//
// lock then runs with a limit of 0, which only CAP_IPC_LOCK overrides. So the kernel
// decides: capget(2) also shows the capability in a user namespace, where it has no effect.
func lockIfUnlimited(lock func() error) error {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit); err != nil {
		return err
	}
	during := unix.Rlimit{Cur: limit.Max, Max: limit.Max}
	if limit.Max != unix.RLIM_INFINITY {
		during.Cur = 0
		defer func() { _ = unix.Setrlimit(unix.RLIMIT_MEMLOCK, &limit) }() // exec seals inherit the limit
	}
	if err := unix.Setrlimit(unix.RLIMIT_MEMLOCK, &during); err != nil {
		return err
	}
	return lock()
}
