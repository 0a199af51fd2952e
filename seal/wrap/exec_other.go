//go:build !unix

package wrap

import (
	"os"
	"os/exec"
)

func inOneGroup(*exec.Cmd) {}

func killGroup(*exec.Cmd) {}

func owner(os.FileInfo) int { return 0 }
