//go:build linux || darwin

package wrap

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"syscall"
)

// startConnected starts cmd with one end of a socket pair as its descriptor 3, and returns the other end.
func startConnected(cmd *exec.Cmd) (net.Conn, error) {
	ours, theirs, err := socketPair()
	if err != nil {
		return nil, err
	}
	defer func() {
		_ = ours.Close()
		_ = theirs.Close()
	}()

	conn, err := net.FileConn(ours)
	if err != nil {
		return nil, err
	}

	cmd.ExtraFiles = []*os.File{theirs}
	cmd.SysProcAttr = childAttributes()
	if err := cmd.Start(); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// socketPair returns two connected sockets that no other program inherits. macOS has no SOCK_CLOEXEC.
func socketPair() (ours, theirs *os.File, err error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()

	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("socketpair: %w", err)
	}
	syscall.CloseOnExec(fds[0])
	syscall.CloseOnExec(fds[1])
	return os.NewFile(uintptr(fds[0]), "server's socket"), os.NewFile(uintptr(fds[1]), "child's socket"), nil
}
