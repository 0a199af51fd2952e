package daemon

import (
	"os/exec"
	"syscall"
)

// SignalOnParentExit arranges for cmd, which must not have started yet, to receive sig when this
// process exits for any reason.
func SignalOnParentExit(cmd *exec.Cmd, sig syscall.Signal) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: sig}
}
