package signedfile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json"
)

const inTotoType = "application/vnd.in-toto+json"

// bundle has the fields of a Sigstore bundle, of cosign's older bundle, and of a bare DSSE envelope.
type bundle struct {
	Message  *messageSignature `json:"messageSignature"`
	Envelope *envelope         `json:"dsseEnvelope"`
	Legacy   []byte            `json:"base64Signature"` // a signature, or the JSON of an envelope
	envelope
}

type messageSignature struct {
	Signature     []byte `json:"signature"`
	MessageDigest struct {
		Algorithm string `json:"algorithm"` // such as SHA2_256
		Digest    []byte `json:"digest"`
	} `json:"messageDigest"`
}

type envelope struct {
	PayloadType string `json:"payloadType"`
	Payload     []byte `json:"payload"`
	Signatures  []struct {
		Sig []byte `json:"sig"`
	} `json:"signatures"`
}

// unmarshal rejects a field that appears twice, in any spelling that cosign accepts. Otherwise, cosign could verify
// one payload while a receipt is compared with another.
func unmarshal(text []byte, into any) error {
	return json.Unmarshal(text, into, json.MatchCaseInsensitiveNames(true))
}

func parseBundle(text []byte) (*Signature, error) {
	var b bundle
	err := unmarshal(text, &b) // after an error, b has the fields that came before it

	var found []*Signature
	if b.Message != nil {
		found = append(found, b.Message.signature())
	}
	if b.Envelope != nil {
		found = append(found, b.Envelope.signature())
	}
	if b.PayloadType != "" {
		found = append(found, b.signature())
	}
	if len(b.Legacy) != 0 {
		found = append(found, legacySignature(b.Legacy))
	}

	switch {
	case len(found) == 0:
		return nil, ErrOtherFormat
	case err != nil || len(found) > 1:
		return nil, errors.New("it isn't exactly one well-formed cosign bundle")
	case len(found[0].Raw) == 0 || len(found[0].Raw) > maxSignatures:
		return nil, fmt.Errorf("it must have 1 to %d signatures", maxSignatures)
	}
	return found[0], nil
}

func legacySignature(value []byte) *Signature {
	var e envelope
	if unmarshal(value, &e) == nil {
		return e.signature()
	}
	return &Signature{Kind: Blob, Raw: [][]byte{value}}
}

func (m *messageSignature) signature() *Signature {
	s := &Signature{Kind: Blob, Raw: [][]byte{m.Signature}}
	if digest := m.MessageDigest; len(digest.Digest) != 0 {
		algorithm := strings.ToLower(strings.ReplaceAll(digest.Algorithm, "_", "-"))
		s.Subjects = []string{fmt.Sprintf("%s:%x", algorithm, digest.Digest)}
	}
	return s
}

func (e *envelope) signature() *Signature {
	s := &Signature{
		Kind: Envelope,
		// DSSE calls this the pre-authentication encoding.
		Content:  fmt.Appendf(nil, "DSSEv1 %d %s %d %s", len(e.PayloadType), e.PayloadType, len(e.Payload), e.Payload),
		Subjects: e.subjects(),
	}
	for _, signature := range e.Signatures {
		s.Raw = append(s.Raw, signature.Sig)
	}
	return s
}

// subjects returns the digests that an in-toto statement is about. Other payloads have none.
func (e *envelope) subjects() (digests []string) {
	var statement struct {
		Subject []struct {
			Digest map[string]string `json:"digest"`
		} `json:"subject"`
	}
	if e.PayloadType != inTotoType || unmarshal(e.Payload, &statement) != nil {
		return nil
	}

	for _, subject := range statement.Subject {
		for _, bits := range []string{"256", "384", "512"} {
			if digits := subject.Digest["sha"+bits]; digits != "" {
				digests = append(digests, "sha2-"+bits+":"+strings.ToLower(digits))
			}
		}
	}
	return digests
}
