package deviceserver

import "syscall"

// denyTracing keeps other processes of the same user from reading this one's memory.
func denyTracing() error {
	if _, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_DUMPABLE, 0, 0); errno != 0 {
		return errno
	}
	return nil
}
