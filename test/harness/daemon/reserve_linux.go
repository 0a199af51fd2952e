package daemon

import (
	"errors"
	"os"
	"syscall"
)

// reservePorts reserves n consecutive ports and returns the first.
//
// A socket stays bound to each port without listening, so the kernel gives the port to no other
// process. A server can still bind it by number if it sets SO_REUSEADDR, as servers do.
func reservePorts(n int) (first int, err error) {
	for range 100 {
		if first, err = reservePort(0); err != nil {
			break
		}
		for i := 1; i < n && err == nil; i++ {
			_, err = reservePort(first + i)
		}
		if !errors.Is(err, syscall.EADDRINUSE) {
			break
		}
	}
	return first, err
}

// reservePort reserves the given port, or any free one for 0.
func reservePort(port int) (int, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, os.NewSyscallError("socket", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port}); err != nil {
		return 0, errors.Join(os.NewSyscallError("bind", err), syscall.Close(fd))
	}
	// Set before the bind, the option would let this socket share another test's reserved port.
	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return 0, os.NewSyscallError("setsockopt", err)
	}
	bound, err := syscall.Getsockname(fd)
	if err != nil {
		return 0, os.NewSyscallError("getsockname", err)
	}
	return bound.(*syscall.SockaddrInet4).Port, nil
}
