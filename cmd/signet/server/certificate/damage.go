//go:build linux || darwin

package certificate

import (
	"encoding/pem"
	"fmt"
	"os"
	"regexp"

	"github.com/signet-kms/signet/client/savedtext"
)

// These match the first and last lines of a certificate that isn't commented out, even if they have lost dashes.
var (
	firstLine = regexp.MustCompile(`(?m)^[^#\n]*BEGIN CERTIFICATE-*$`)
	lastLine  = regexp.MustCompile(`(?m)^[^#\n]*END CERTIFICATE-*$`)
	// disabled matches a certificate whose first line is commented out.
	disabled = regexp.MustCompile(`(?m)^.*#.*BEGIN CERTIFICATE-*\n[^-]*-+END CERTIFICATE-*$`)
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
	text = disabled.ReplaceAll(text, nil)

	intact := 0
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			intact++
		}
	}

	total := max(len(firstLine.FindAll(text, -1)), len(lastLine.FindAll(text, -1)))
	if intact < total {
		return fmt.Errorf("%s has an incomplete certificate, so only %d of %d can be used; copy the file again",
			file, intact, total)
	}
	return nil
}
