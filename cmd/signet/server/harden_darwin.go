package server

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// harden disables core dumps and sets a private umask. It returns a warning for each protection
// that is not in effect.
func harden() []string {
	unix.Umask(0o077)
	refused := []string{"memory is not locked and may be swapped, because macOS doesn't support locking it"}
	if err := unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{}); err != nil {
		refused = append(refused, fmt.Sprintf("can't disable core dumps: %v", err))
	}
	return refused
}
