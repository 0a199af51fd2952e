package savedtext

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"regexp"
)

var (
	// brokenBoundary matches what may be left of a BEGIN or END line, but not a heading such as "--- END ---".
	brokenBoundary = regexp.MustCompile(`--(BEGIN|END)[A-Z0-9 ]*(-|$)|^-----B[EGI]*$|` +
		`(^|BEGIN |END )[A-Z0-9 ]*(CERTIFICATE|KEY|CRL|REQUEST)--`)
	// base64Line matches a full line of a block's content. So do a fingerprint and a divider, which match noteLine.
	base64Line = regexp.MustCompile(`^[A-Za-z0-9+/]{59,}={0,2}( |$)`)
	noteLine   = regexp.MustCompile(`^([0-9A-Fa-f]+|[+/]+)( |$)`)
)

// PEMBlocks repairs text with [PEM], and returns all of its blocks. Unlike pem.Decode, which skips a damaged block,
// it fails if it finds one. It ignores explanatory text between the blocks (RFC 7468, section 2), and blocks that are
// commented out with "#". Errors never quote the text, which may contain a private key.
func PEMBlocks(text []byte) ([]*pem.Block, error) {
	own := bytes.Clone(text) // PEM may return its argument, which isn't ours to clear
	defer clear(own)
	repaired := PEM(own)
	defer clear(repaired)

	blocks, intact := scanBlocks(repaired)
	if !intact {
		clearBlocks(blocks)
		return nil, fmt.Errorf("PEM block %d is damaged or incomplete; copy it again, with its BEGIN and END lines",
			len(blocks)+1)
	}
	return blocks, nil
}

// scanBlocks returns the blocks of repaired text, up to the first damaged one.
func scanBlocks(text []byte) (blocks []*pem.Block, intact bool) {
	var start, end int // offsets of the open block, and of the end of the current line
	var open bool

	for whole := range bytes.Lines(text) {
		end += len(whole)
		line := bytes.TrimSpace(whole)

		switch {
		case bytes.HasPrefix(line, []byte("-----BEGIN ")):
			if open {
				return blocks, false
			}
			start = end - len(whole)
			open = true

		case open && bytes.HasPrefix(line, []byte("-----END ")):
			block, _ := pem.Decode(text[start:end])
			if block == nil {
				return blocks, false
			}
			blocks = append(blocks, block)
			open = false

		case open: // pem.Decode checks the content

		case bytes.HasPrefix(line, []byte("#")):

		case brokenBoundary.Match(line), base64Line.Match(line) && !noteLine.Match(line):
			return blocks, false
		}
	}
	return blocks, !open
}

func clearBlocks(blocks []*pem.Block) {
	for _, block := range blocks {
		clear(block.Bytes)
	}
}

// CheckPEM returns the error of [PEMBlocks]. Text without any PEM passes.
func CheckPEM(text []byte) error {
	blocks, err := PEMBlocks(text)
	clearBlocks(blocks)
	return err
}

// CheckCertificates returns an error if crypto/tls or a certificate pool would skip a certificate in text.
// It allows other blocks, because one file often contains both a certificate and its key.
func CheckCertificates(text []byte) error {
	blocks, err := PEMBlocks(text)
	if err != nil {
		return err
	}
	defer clearBlocks(blocks)

	for i, block := range blocks {
		switch block.Type {
		case "CERTIFICATE":
			if _, err := x509.ParseCertificate(block.Bytes); err != nil || len(block.Headers) != 0 {
				return fmt.Errorf("PEM block %d is not a valid certificate; copy it again", i+1)
			}
		case "TRUSTED CERTIFICATE", "X509 CERTIFICATE", "PKCS7", "X509 CRL":
			return fmt.Errorf("PEM block %d has the type %s, but only CERTIFICATE is supported here", i+1, block.Type)
		}
	}
	return nil
}
