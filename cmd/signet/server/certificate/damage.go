//go:build linux || darwin

package certificate

import (
	"fmt"
	"os"

	"github.com/signet-kms/signet/client/savedtext"
)

// CheckIntact returns an error if a file contains a damaged certificate, which Go's PEM decoder would skip silently.
// It ignores a pipe, which can be read only once, and an unreadable file, which its user reports.
func CheckIntact(file string) error {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	text, err := savedtext.ReadPEM(file)
	if err != nil {
		return nil
	}

	if err := savedtext.CheckPEM(text); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return nil
}
