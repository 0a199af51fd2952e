//go:build linux || darwin

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// Names of the sockets in the socket directory.
const (
	signerSocket  = "signer.sock"
	secretsSocket = "kms.sock"
)

// maxSocketPath is the longest path of a unix socket on all systems (sun_path in unix(7)).
const maxSocketPath = 103

// ownDirectory creates a directory if it is missing, and locks it until the result is closed. It refuses one
// that others can write, since they could put their own socket or public keys there.
func ownDirectory(flag, path string) (_ *os.File, err error) {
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
		return nil, fmt.Errorf("it belongs to user %d, and signet-kube runs as %d: chown it", owner, os.Geteuid())
	case info.Mode().Perm()&0o022 != 0:
		return nil, errors.New("other users can write it: chmod go-w it, or name a directory of its own")
	}
	if err := unix.Access(path, unix.W_OK); err != nil {
		return nil, err
	}
	if err = unix.Flock(int(dir.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errors.New("another signet-kube uses it, or both directories are the same")
	}
	return dir, err
}

// listenOn opens a socket that only its owner and root can connect to. The caller must own dir, so a socket
// that is there already is what a killed process left.
func listenOn(dir, name string) (net.Listener, error) {
	path, err := filepath.Abs(filepath.Join(dir, name))
	if err != nil {
		return nil, err
	}
	if len(path) > maxSocketPath {
		return nil, fmt.Errorf("%s is longer than the %d bytes that a socket's path may have: shorten --socket-dir", path, maxSocketPath)
	}
	if info, err := os.Lstat(path); err == nil {
		// A container runtime makes a directory where a missing socket is to be mounted.
		if info.Mode().Type() != fs.ModeSocket {
			return nil, fmt.Errorf("%s is no socket: remove it, and let Pods mount only its directory", path)
		}
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	listener, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return listener, nil
}
