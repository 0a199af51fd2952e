package signedfile

import (
	"bytes"
	"crypto"
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/ProtonMail/go-crypto/openpgp/packet"

	"github.com/signet-kms/signet/seal/pgp"
)

const (
	beginMessage   = "-----BEGIN PGP SIGNED MESSAGE-----"
	beginSignature = "-----BEGIN PGP SIGNATURE-----"
	endSignature   = "-----END PGP SIGNATURE-----"
)

// These patterns match text that has passed through trimLines. They are stricter than the library's parsers, which
// skip unsigned text.
var (
	cleartextStart = regexp.MustCompile(`^` + beginMessage + `\n(?:Hash: SHA[\d-]{1,5}(?:, ?SHA[\d-]{1,5})*\n)*\n`)
	armorHeaders   = regexp.MustCompile(`(?m)^[\w-]+:.*\n`)
	armorBody      = regexp.MustCompile(`^\n\n([A-Za-z\d+/\n]+={0,2})\n(?:=[A-Za-z\d+/]{4}\n)?` + endSignature + `\n*$`)
)

var (
	errUnsignedText = errors.New("it has text that its OpenPGP signature doesn't cover")
	errDamagedPGP   = errors.New("its OpenPGP signature is damaged or incomplete")
)

// Packet is a version 4 OpenPGP signature. It signs the hash of the data followed by Trailer (RFC 9580, section 5.2.4).
type Packet struct {
	Hash    crypto.Hash
	Trailer []byte
	Prefix  [2]byte // the start of the digest, which tells apart signatures that were made in the same second
	EdDSA   bool
	Encoded []byte
}

// CanonicalText returns what a cleartext signature of text covers (RFC 9580, section 7.2).
func CanonicalText(text []byte) []byte {
	trimmed := trimLines(strings.TrimSuffix(string(text), "\n"))
	return []byte(strings.ReplaceAll(trimmed, "\n", "\r\n"))
}

// trimLines removes the white space at the end of each line.
func trimLines(text string) string {
	var out strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		out.WriteString(strings.TrimRight(line, " \t\r"))
		out.WriteByte('\n')
	}
	return strings.TrimSuffix(out.String(), "\n")
}

func parseCleartext(file string) (*Signature, error) {
	file = trimLines(file)
	start := cleartextStart.FindString(file)
	if start == "" {
		return nil, errUnsignedText
	}

	escaped, armored, _ := strings.Cut(file[len(start):], "\n"+beginSignature)
	binary, err := unarmor(armored)
	if err != nil {
		return nil, err
	}

	var text []byte
	for line := range strings.Lines(escaped + "\n") {
		switch {
		case strings.HasPrefix(line, "- -"), strings.HasPrefix(line, "- From"):
			line = line[len("- "):]
		case strings.HasPrefix(line, "-"): // RFC 9580 lets anyone add "- " to any line, which could change its meaning
			return nil, errUnsignedText
		}
		text = append(text, line...)
	}

	packets, err := parsePackets(binary, packet.SigTypeText)
	if err != nil {
		return nil, err
	}
	return &Signature{Kind: Cleartext, Content: CanonicalText(text), Packets: packets}, nil
}

// parseArmored reads detached signatures. Their comments are harmless, because the signed data is in another file.
func parseArmored(text string) (*Signature, error) {
	text = armorHeaders.ReplaceAllString(trimLines(text), "")

	var binary []byte
	for block := range strings.SplitSeq(strings.TrimPrefix(text, beginSignature), beginSignature) {
		decoded, err := unarmor(block)
		if err != nil {
			return nil, err
		}
		binary = append(binary, decoded...)
	}
	return parseDetached(binary)
}

// unarmor decodes the text after beginSignature. It ignores the checksum, as section 6.1 of RFC 9580 requires.
func unarmor(block string) ([]byte, error) {
	if !strings.Contains(block, endSignature) {
		return nil, errDamagedPGP
	}
	match := armorBody.FindStringSubmatch(block)
	if match == nil {
		return nil, errUnsignedText
	}

	binary, err := base64.StdEncoding.DecodeString(match[1])
	if err != nil {
		return nil, errDamagedPGP
	}
	return binary, nil
}

func parseDetached(binary []byte) (*Signature, error) {
	packets, err := parsePackets(binary, packet.SigTypeBinary)
	if err != nil {
		return nil, err
	}
	return &Signature{Kind: Detached, Packets: packets}, nil
}

func parsePackets(binary []byte, want packet.SignatureType) (packets []Packet, err error) {
	for len(binary) > 0 || len(packets) == 0 {
		signature, size := readSignature(binary)
		switch {
		case signature == nil:
			return nil, errDamagedPGP
		case signature.Version != 4 || signature.SigType != want:
			return nil, errors.New("its OpenPGP signature has a version or type that Signet doesn't use for such files")
		case len(packets) == maxSignatures:
			return nil, fmt.Errorf("it has more than %d signatures", maxSignatures)
		}

		packets = append(packets, Packet{
			Hash:    signature.Hash,
			Trailer: signature.HashSuffix,
			Prefix:  signature.HashTag,
			EdDSA:   signature.PubKeyAlgo == packet.PubKeyAlgoEdDSA,
			Encoded: binary[:size],
		})
		binary = binary[size:]
	}
	return packets, nil
}

// readSignature returns the first packet and its size, or nil if that packet isn't a signature.
func readSignature(binary []byte) (signature *packet.Signature, size int) {
	r := bytes.NewReader(binary)
	opaque, err := packet.NewOpaqueReader(r).Next()
	if err != nil || opaque.Tag != pgp.TagSignature {
		return nil, 0
	}

	parsed, err := opaque.Parse()
	signature, ok := parsed.(*packet.Signature)
	if err != nil || !ok {
		return nil, 0
	}
	return signature, len(binary) - r.Len()
}

func beginsWithSignaturePacket(file []byte) bool {
	signature, _ := readSignature(file)
	return signature != nil
}
