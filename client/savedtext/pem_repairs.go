package savedtext

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"regexp"
	"slices"
)

var (
	// standardBlock matches a block in the form that OpenSSL reads.
	standardBlock = regexp.MustCompile(`(?m)^-----BEGIN [A-Z0-9 ]+-----[ \t\r]*\n` +
		`(?:[A-Za-z0-9+/=]+[ \t\r]*\n)+-----END [A-Z0-9 ]+-----[ \t\r]*$`)
	// repairedBlock matches a block in the result of [PEM].
	repairedBlock = regexp.MustCompile(`(?s)-----BEGIN .*?-----END [^\n]*\n`)
)

// RepairWarning returns a warning if Signet uses a block of text that OpenSSL may skip, and otherwise "". Someone may
// have indented or labeled that block to withdraw trust in it.
//
// minor is true if the text has only such blocks and nothing else, which suggests an accident in copying it.
func RepairWarning(text []byte) (warning string, minor bool) {
	blocks, _ := PEMBlocks(text) // the caller reports damage
	defer clearBlocks(blocks)

	warning = repairWarning(text, blocks)
	if warning == "" {
		return "", false
	}

	repaired := PEM(text)
	defer clear(repaired)
	hasNotes := len(repairedBlock.ReplaceAll(repaired, nil)) > 0
	return warning, !hasNotes && !standardBlock.Match(text)
}

// repairWarning describes the first of blocks that text doesn't have in the standard form. It skips nil blocks.
func repairWarning(text []byte, blocks []*pem.Block) string {
	standard := map[string]bool{} // the contents of the blocks that OpenSSL reads
	for _, match := range standardBlock.FindAll(bytes.TrimPrefix(text, []byte("\ufeff")), -1) {
		if privateKeyBoundary.Match(match) {
			continue
		}
		if block, _ := pem.Decode(bytes.TrimSpace(match)); block != nil && !isMislabeledCertificate(block) {
			standard[string(block.Bytes)] = true
		}
	}

	for i, block := range blocks {
		if block != nil && !standard[string(block.Bytes)] {
			return fmt.Sprintf("Signet uses PEM block %d, although OpenSSL may skip it because it isn't in the "+
				`standard format; restore its original lines, or put "#" before each of them to ignore it`, i+1)
		}
	}
	return ""
}

func isMislabeledCertificate(block *pem.Block) bool {
	if slices.Contains([]string{"CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE"}, block.Type) {
		return false
	}

	_, err := x509.ParseCertificate(block.Bytes)
	return err == nil
}

// CertificateWarning returns a warning if a certificate pool would skip a certificate in text, or would use one that
// OpenSSL may skip. Otherwise, it returns "". name is what the warning calls the text.
func CertificateWarning(name string, text []byte) string {
	if err := CheckCertificates(text); err != nil {
		return fmt.Sprintf("part of %s can't be used: %v", name, err)
	}

	blocks, _ := PEMBlocks(text) // CheckCertificates has read them
	for i, block := range blocks {
		if block.Type != "CERTIFICATE" {
			clear(block.Bytes)
			blocks[i] = nil
		}
	}

	if warning := repairWarning(text, blocks); warning != "" {
		return name + ": " + warning
	}
	return ""
}

// CertificateFileWarning returns the [CertificateWarning] for a file.
func CertificateFileWarning(path string) string {
	text := readAgain(path)
	defer clear(text)

	return CertificateWarning(path, text)
}

// RepairFileWarning returns the [RepairWarning] for a file.
func RepairFileWarning(path string) string {
	text := readAgain(path)
	defer clear(text)

	if warning, _ := RepairWarning(text); warning != "" {
		return path + ": " + warning
	}
	return ""
}

// readAgain returns nil for an unreadable file, which its loader reports, and for a pipe, which can be read only once.
func readAgain(path string) []byte {
	if info, err := os.Stat(ExpandHome(path)); err != nil || !info.Mode().IsRegular() {
		return nil
	}

	text, err := os.ReadFile(ExpandHome(path))
	if err != nil {
		return nil
	}
	return text
}
