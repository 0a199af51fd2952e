//go:build unix

package deviceserver

import (
	"os"
	"syscall"
)

// socketDescriptor is where the server passes its connection. A vendor's library is free to print to stdout.
const socketDescriptor = 3

func serverSocket() (*os.File, error) {
	if _, err := syscall.Getsockname(socketDescriptor); err != nil {
		return nil, ErrNoServer
	}
	syscall.CloseOnExec(socketDescriptor)
	return os.NewFile(socketDescriptor, "server"), nil
}

func denyCoreDumps() error { return syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}) }
