package signedfile

import (
	"bytes"
	"errors"

	"github.com/signet-kms/signet/client/savedtext"
)

// ErrOtherFormat means that a file is neither an OpenPGP signature nor a cosign bundle.
var ErrOtherFormat = errors.New("it isn't an OpenPGP signature or a cosign bundle")

// maxSignatures is the most signatures that one file may contain.
const maxSignatures = 16

// Kind is a format that [Parse] reads. Its value is a noun phrase for messages.
type Kind string

// The kinds of signature files.
const (
	Cleartext Kind = "an OpenPGP cleartext signature"
	Detached  Kind = "a detached OpenPGP signature"
	Blob      Kind = "a cosign bundle"
	Envelope  Kind = "a signed statement (DSSE)"
)

// Signature is a parsed signature file.
type Signature struct {
	Kind Kind

	// Content is the canonical text of a Cleartext signature, or the bytes that were signed for an Envelope.
	Content []byte
	// Subjects lists the digests, as ALGORITHM:HEX, of the files that a Blob or an Envelope is about.
	Subjects []string

	Packets []Packet // the signatures of a Cleartext or Detached file
	Raw     [][]byte // the signatures of a Blob or an Envelope
}

// Parse reads a signature file. It returns ErrOtherFormat, or an error that names the fault without quoting the file.
func Parse(file []byte) (*Signature, error) {
	if beginsWithSignaturePacket(file) {
		return parseDetached(file)
	}
	if hasLine(file, beginMessage) { // the signed text isn't decoded, because its exact bytes matter
		return parseCleartext(string(file))
	}

	text, err := savedtext.Decode(file)
	text = bytes.TrimSpace(text)
	switch {
	case err != nil:
		return nil, ErrOtherFormat
	case hasLine(text, beginMessage):
		return nil, errors.New("it was saved as UTF-16 or with a byte order mark; use the file as it was published")
	case bytes.HasPrefix(text, []byte(beginSignature)):
		return parseArmored(string(text))
	case bytes.HasPrefix(text, []byte("{")):
		return parseBundle(text)
	}
	return nil, ErrOtherFormat
}

func hasLine(file []byte, prefix string) bool {
	return bytes.HasPrefix(file, []byte(prefix)) || bytes.Contains(file, []byte("\n"+prefix))
}
