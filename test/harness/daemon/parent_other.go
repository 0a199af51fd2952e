//go:build !linux

package daemon

import (
	"os/exec"
	"syscall"
)

// SignalOnParentExit does nothing on this platform.
func SignalOnParentExit(*exec.Cmd, syscall.Signal) {}
