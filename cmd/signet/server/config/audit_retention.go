//go:build linux || darwin

package config

import (
	"errors"
	"time"
)

// ParseRetention reads the values of keep_for and keep_size as the audit block does. An empty value gives zero.
func ParseRetention(keepFor, keepSize string) (age time.Duration, size int64, err error) {
	err = errors.Join(
		parseField(&age, "keep_for", keepFor, parseRetention),
		parseField(&size, "keep_size", keepSize, parseSize),
	)
	return age, size, err
}
