//go:build linux || darwin

package cli

import (
	"os"

	"golang.org/x/sys/unix"
)

// leadsForeground reports whether this process leads the terminal's foreground process group. A shell
// arranges that for a command that was typed, but not for one in a script or in the background.
func leadsForeground(terminal *os.File) bool {
	group, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && group == os.Getpid()
}
