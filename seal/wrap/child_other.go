//go:build !linux && !darwin

package wrap

import (
	"errors"
	"net"
	"os/exec"
)

func startConnected(*exec.Cmd) (net.Conn, error) { return nil, errors.ErrUnsupported }
