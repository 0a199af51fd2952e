package signettest

import (
	"os/exec"
	"syscall"
)

// stopWithParent stops the node even if the test exits without cleaning up, as it does after a timeout.
func stopWithParent(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
}
