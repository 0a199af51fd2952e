//go:build unix

package wrap

import (
	"os"
	"os/exec"
	"syscall"
)

// useProcessGroup makes cmd run in its own process group, and kills the whole group on
// cancellation. If only cmd were killed, its child processes would survive and keep its pipes open.
func useProcessGroup(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}

// killGroup kills any processes left behind by a finished command.
func killGroup(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }

// owner returns the user id of a file's owner.
func owner(info os.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
