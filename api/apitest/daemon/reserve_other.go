//go:build !linux

package daemon

import (
	"errors"
	"fmt"
)

// reservePorts fails on this platform.
func reservePorts(int) (int, error) {
	return 0, fmt.Errorf("reserving a port needs Linux: %w", errors.ErrUnsupported)
}
