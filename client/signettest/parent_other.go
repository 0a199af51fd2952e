//go:build !linux

package signettest

import "os/exec"

// stopWithParent does nothing, because only Linux can signal a process when its parent exits.
func stopWithParent(*exec.Cmd) {}
