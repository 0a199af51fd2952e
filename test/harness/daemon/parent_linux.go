package daemon

import (
	"os/exec"
	"syscall"
)

// SignalOnParentExit makes the child process receive a signal when this process exits for any
// reason. Call it before starting the child, and see [StartOnOwnThread].
func SignalOnParentExit(cmd *exec.Cmd, sig syscall.Signal) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: sig}
}
