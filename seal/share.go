package seal

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/signet-kms/signet/client/redact"
	"github.com/signet-kms/signet/seal/shamir"
)

// Layout of a share. Its 48 bytes encode to 96 hex or 64 base64 characters. The base64 form has no
// padding or spare bits, so changing any character changes the decoded share.
//
//	byte  0       version: 1
//	bytes 1..6    cluster tag
//	bytes 7..10   generation, big endian
//	byte  11      index, from 1
//	bytes 12..43  value
//	bytes 44..47  checksum of bytes 0..43
const (
	shareVersion   = 1
	offTag         = 1
	offGeneration  = 7
	offIndex       = 11
	offValue       = 12
	offSum         = offValue + shamir.Size
	shareSize      = 48
	hexLength      = 2 * shareSize
	base64Length   = shareSize / 3 * 4
	tagSize        = offGeneration - offTag
	commitmentSize = sha256.Size
	maxText        = 4096 // input longer than this many bytes is rejected without being parsed
)

const (
	domainTag        = "signet share cluster tag v1\x00"
	domainChecksum   = "signet share checksum v1\x00"
	domainCommitment = "signet share commitment v1\x00"
)

type shareBytes = [shareSize]byte

// Share is one share of the root secret. It is redacted when printed. To hand a new share to its
// holder, use Hex or Base64.
type Share struct {
	redact.Secret
	hidden func() *shareBytes // returns the share's bytes, which the closure hides from fmt; nil in the zero Share
}

func makeShare(clusterID string, generation uint32, index int, value []byte) Share {
	raw := new(shareBytes)
	raw[0] = shareVersion
	copy(raw[offTag:], clusterTag(clusterID))
	binary.BigEndian.PutUint32(raw[offGeneration:], generation)
	raw[offIndex] = byte(index)
	copy(raw[offValue:offSum], value)
	copy(raw[offSum:], checksum(raw))
	return Share{hidden: hide(raw)}
}

func (s Share) raw() *shareBytes {
	if s.hidden == nil {
		return new(shareBytes)
	}
	return s.hidden()
}

// Index returns the share's number, starting at 1. It returns 0 after Wipe.
func (s Share) Index() int { return int(s.raw()[offIndex]) }

// Hex returns the share as 96 lower-case hex characters.
func (s Share) Hex() string { return hex.EncodeToString(s.raw()[:]) }

// Base64 returns the share as 64 characters of standard base64.
func (s Share) Base64() string { return base64.StdEncoding.EncodeToString(s.raw()[:]) }

// Wipe overwrites the share. It cannot wipe strings returned by Hex or Base64.
func (s Share) Wipe() { clear(s.raw()[:]) }

// decodeShare decodes a hex or base64 share, checking only the alphabet and length.
// Errors: ErrShareEncoding, ErrShareLength.
func decodeShare(text string) (*shareBytes, error) {
	text = strings.TrimSpace(text)
	raw, err := decodeTrimmed(text)
	if err != nil {
		return nil, explainMalformed(text, err)
	}
	return raw, nil
}

func decodeTrimmed(text string) (*shareBytes, error) {
	if len(text) > maxText {
		return nil, fmt.Errorf("%w (it has %d bytes; a share has %d characters in hex, %d in base64)", ErrShareLength, len(text), hexLength, base64Length)
	}
	strayHex, strayBase64 := firstStray(text, isHex), firstStray(text, isBase64)
	asHex := len(text) == hexLength || strayHex == 0 || len(text) != base64Length && mostlyHex(text)
	stray := strayBase64
	if asHex {
		stray = strayHex
	}
	length := len([]rune(text))
	switch {
	case stray != 0:
		return nil, strayError([]rune(text), stray)
	case length >= 2*base64Length:
		return nil, fmt.Errorf("%w (it has %d characters; a share has %d in hex, %d in base64); if these are several shares, the line breaks between them are missing", ErrShareLength, length, hexLength, base64Length)
	case asHex && length != hexLength, !asHex && length != base64Length:
		return nil, fmt.Errorf("%w (it has %d characters; a share has %d in hex, %d in base64)", ErrShareLength, length, hexLength, base64Length)
	}
	raw := new(shareBytes)
	var err error
	if asHex {
		_, err = hex.Decode(raw[:], []byte(text))
	} else {
		_, err = base64.StdEncoding.Strict().Decode(raw[:], []byte(text))
	}
	if err != nil {
		return nil, ErrShareEncoding // do not wrap err, because it may quote part of the share
	}
	return raw, nil
}

// strayError describes the character of text at the 1-based position at.
func strayError(text []rune, at int) error {
	err := fmt.Errorf("%w (character %d of %d)", ErrShareEncoding, at, len(text))
	if name := strayName(text[at-1]); name != "" {
		err = fmt.Errorf("%w; that character is %s (%U)", err, name, text[at-1])
	}
	if len(text) > base64Length && len(text) != hexLength {
		err = fmt.Errorf("%w; remove any label or other text around the share, and put each share on its own line", err)
	}
	return err
}

// firstStray returns the 1-based position of the first character that the predicate rejects, or 0
// if there is none.
func firstStray(text string, in func(rune) bool) int {
	for i, r := range []rune(text) {
		if !in(r) {
			return i + 1
		}
	}
	return 0
}

// mostlyHex guesses whether input of the wrong length was meant to be hex. In base64, only about a
// third of the characters are hex digits.
func mostlyHex(text string) bool {
	digits := 0
	for _, r := range text {
		if isHex(r) {
			digits++
		}
	}
	return 4*digits >= 3*len(text)
}

func isHex(r rune) bool {
	return '0' <= r && r <= '9' || 'a' <= r && r <= 'f' || 'A' <= r && r <= 'F'
}

func isBase64(r rune) bool {
	return '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || r == '+' || r == '/'
}

// clusterTag returns a short hash of the cluster ID. Every share contains it, so that another
// cluster's share can be told apart from a damaged one.
func clusterTag(clusterID string) []byte {
	sum := sha256.Sum256([]byte(domainTag + clusterID))
	return sum[:tagSize]
}

// checksum returns a share's checksum, which detects typing mistakes. It is unkeyed, so it does not
// detect forgeries.
func checksum(raw *shareBytes) []byte {
	h := sha256.New()
	h.Write([]byte(domainChecksum))
	h.Write(raw[:offSum])
	return h.Sum(nil)[:shareSize-offSum]
}

// commitment returns a hash that verifies a share without revealing it. The share's value has over
// 250 bits of entropy, so it cannot be found by guessing.
//
// The hash input is unambiguous: the cluster ID is length-prefixed, and the other fields have fixed
// widths.
func commitment(clusterID string, generation uint32, index int, value []byte) []byte {
	b := make([]byte, 0, len(domainCommitment)+8+len(clusterID)+4+1+len(value))
	b = append(b, domainCommitment...)
	b = binary.BigEndian.AppendUint64(b, uint64(len(clusterID)))
	b = append(b, clusterID...)
	b = binary.BigEndian.AppendUint32(b, generation)
	b = append(b, byte(index))
	b = append(b, value...)
	defer clear(b)
	sum := sha256.Sum256(b)
	return sum[:]
}
