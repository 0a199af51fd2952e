//go:build !linux

package daemon

import (
	"errors"
	"fmt"
)

// ReserveAddress fails on this platform.
func ReserveAddress() (string, error) {
	return "", fmt.Errorf("reserving a port needs Linux: %w", errors.ErrUnsupported)
}
