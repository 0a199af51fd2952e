package savedtext

import (
	"bytes"
	"encoding/pem"
	"errors"
	"regexp"
)

var (
	errStoredPrivateKey = errors.New("it contains a private key; remove that block, even if it is commented out")
	errHalfCommented    = errors.New(`a BEGIN line is in a comment, but the rest of its block isn't; ` +
		`put "#" before every line of the block to ignore it, or move BEGIN to the start of a line to use it`)

	privateKeyBoundary = regexp.MustCompile(`PRIVATE[\s\p{Zs}]+KEY(?:[\s\p{Zs}]+BLOCK)?` + dashes)
)

// StoredBlocks returns the PEM blocks of a setting that the cluster stores as text, and reports whether they are all
// of its blocks. It must never read a stored value differently, so a write also calls [CheckStorable].
//
// Releases up to 0.7.0 stored values in which "# old: -----BEGIN" starts a block that is in use. They stored only
// values that are complete when read that way, so comments apply to all other values.
func StoredBlocks(text []byte) (blocks []*pem.Block, complete bool) {
	if blocks, complete = decodeAll(repairPEM(text, bytes.Clone)); complete {
		return blocks, true
	}
	return decodeAll(PEM(text))
}

// Storable returns the text to store for a setting. It removes the commented-out blocks, which would make a node of
// release 0.7.0 reject the other blocks too. Text that such a node can read is returned unchanged.
func Storable(text string) string {
	if _, complete := decodeAll(repairPEM([]byte(text), bytes.Clone)); complete {
		return text
	}

	withoutComments := PEM([]byte(text))
	if _, complete := decodeAll(withoutComments); complete {
		return string(withoutComments)
	}
	return text
}

// decodeAll counts the BEGIN lines, because pem.Decode skips a damaged block.
func decodeAll(repaired []byte) (blocks []*pem.Block, complete bool) {
	for block, rest := pem.Decode(repaired); block != nil; block, rest = pem.Decode(rest) {
		blocks = append(blocks, block)
	}

	begun := bytes.Count(repaired, []byte("-----BEGIN"))
	return blocks, begun > 0 && len(blocks) == begun
}

// CheckStorable is like [CheckPEM], for text that is stored and shown as it is. It also rejects a private key, and a
// commented-out block that [StoredBlocks] would use.
func CheckStorable(text []byte) error {
	if privateKeyBoundary.Match(text) {
		return errStoredPrivateKey
	}

	blocks, err := PEMBlocks(text)
	if err != nil {
		return err
	}

	if stored, _ := StoredBlocks(text); len(stored) > len(blocks) {
		return errHalfCommented
	}
	return nil
}
