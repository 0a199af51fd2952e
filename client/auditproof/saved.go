package auditproof

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"filippo.io/torchwood"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
)

// signaturePrefix begins each signature line of a note (c2sp.org/signed-note).
const signaturePrefix = "— "

// garbledDash matches what another character set makes of signaturePrefix, such as "ΓÇö ", "??? " or "- ".
// No signature covers the dash.
var garbledDash = regexp.MustCompile(`(?m)^[^\w\s#]{1,3} `)

var indentation = regexp.MustCompile(`(?m)^[\t\p{Zs}]+`)

// plain undoes what editors, shells, and pasting do to a text file: another encoding, CRLF, blank lines before
// and after, indentation, Markdown, and a garbled dash.
func plain(saved []byte) (string, error) {
	text, err := savedtext.Decode(saved)
	lines := indentation.ReplaceAllString(string(savedtext.Pasted(text)), "")
	return strings.TrimSpace(garbledDash.ReplaceAllString(lines, signaturePrefix)) + "\n", err
}

// SavedCheckpoint is a checkpoint from a file. [Trust.OpenCheckpoint] verifies Signed.
type SavedCheckpoint struct {
	Origin string
	tlog.Tree
	Signed []byte
}

// FormatCheckpoints returns the signed checkpoints of logs as one file, each followed by an empty line.
func FormatCheckpoints(logs wire.AuditLogs) (text []byte) {
	for _, l := range logs.Logs {
		text = fmt.Appendln(text, l.Checkpoint)
	}
	return text
}

// ParseCheckpoints splits a file of one or more signed checkpoints, without checking their signatures.
// Its errors quote no line.
func ParseCheckpoints(saved []byte) (all []SavedCheckpoint, err error) {
	text, err := plain(saved)
	if err != nil {
		return nil, err
	}
	for text != "" {
		body, rest, _ := strings.Cut(text, "\n\n")
		c, err := torchwood.ParseCheckpoint(body + "\n")
		for strings.HasPrefix(rest, signaturePrefix) {
			_, rest, _ = strings.Cut(rest, "\n")
		}
		signed := text[:len(text)-len(rest)]
		if err != nil || !strings.Contains(signed, "\n\n"+signaturePrefix) {
			if len(all) == 0 {
				return nil, errors.New("it contains no signed checkpoint; save one with 'signet audit checkpoint'")
			}
			return nil, fmt.Errorf("the text after checkpoint number %d isn't a signed checkpoint", len(all))
		}
		all, text = append(all, SavedCheckpoint{c.Origin, c.Tree, []byte(signed)}), strings.TrimLeft(rest, "\n")
	}
	return all, nil
}

// CheckConsistency verifies that later extends earlier, which must not be empty (RFC 6962, section 2.1.2).
func CheckConsistency(earlier, later tlog.Tree, proof [][]byte) error {
	hashes := make(tlog.TreeProof, len(proof))
	for i, h := range proof {
		if len(h) != tlog.HashSize {
			return errors.New("a hash of the proof has the wrong length")
		}
		hashes[i] = tlog.Hash(h)
	}
	return tlog.CheckTree(hashes, later.N, later.Hash, earlier.N, earlier.Hash)
}
