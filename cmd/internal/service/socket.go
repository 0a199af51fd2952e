//go:build linux || darwin

package service

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// maxSocketPath is the longest path of a unix socket on all systems (sun_path in unix(7)).
const maxSocketPath = 103

// OwnDirectory creates a directory if it is missing, and locks it until the result is closed. It refuses one
// that others can write, since they could put their own socket or public keys there.
func OwnDirectory(program, flag, path string) (_ *os.File, err error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	defer func() {
		if err != nil {
			_ = dir.Close()
			err = fmt.Errorf("%s %s: %w", flag, path, err)
		}
	}()
	info, err := dir.Stat()
	if err != nil {
		return nil, err
	}
	switch owner := int(info.Sys().(*syscall.Stat_t).Uid); {
	case owner != os.Geteuid():
		return nil, fmt.Errorf("the directory belongs to user %d, but %s runs as user %d; change its owner with chown", owner, program, os.Geteuid())
	case info.Mode().Perm()&0o022 != 0:
		return nil, errors.New("other users can write to the directory; run chmod go-w on it, or choose a private directory")
	}
	if err := unix.Access(path, unix.W_OK); err != nil {
		return nil, err
	}
	if err = unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return nil, fmt.Errorf("another %s uses this directory, or two flags name the same directory", program)
	}
	return dir, err
}

// Listen opens a socket that only its owner and root can connect to. The caller must own dir, so a socket
// that is there already is what a killed process left.
func Listen(dir, name string) (net.Listener, error) {
	path, err := filepath.Abs(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	if len(path) > maxSocketPath {
		return nil, fmt.Errorf("the socket path %s is longer than the limit of %d bytes: shorten --socket-dir", path, maxSocketPath)
	}
	if info, err := os.Lstat(path); err == nil {
		// A container runtime makes a directory where a missing socket is to be mounted.
		if info.Mode().Type() != fs.ModeSocket {
			return nil, fmt.Errorf("%s is not a socket: remove it, and let containers mount only its directory", path)
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	// On Linux, the file inherits the socket's mode, so that nobody can connect before the Chmod below.
	private := net.ListenConfig{Control: func(_, _ string, socket syscall.RawConn) error {
		return socket.Control(func(fd uintptr) { _ = unix.Fchmod(int(fd), 0o600) })
	}}
	listener, err := private.Listen(context.Background(), "unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}
