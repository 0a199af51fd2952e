//go:build !unix

package wrap

import (
	"os"
	"os/exec"
)

func useProcessGroup(*exec.Cmd) {}

func killGroup(*exec.Cmd) {}

func owner(os.FileInfo) int { return 0 }
