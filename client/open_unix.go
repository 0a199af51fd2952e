//go:build unix

package client

import "syscall"

// openFlags prevent open from blocking if the token file has been replaced with a FIFO.
const openFlags = syscall.O_NONBLOCK | syscall.O_CLOEXEC

// othersModes are the permission bits for group and others.
const othersModes = 0o077
