package deviceserver

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// ProtocolVersion is the version of the messages below.
const ProtocolVersion = 1

// A Request is a message from the server.
type Request struct {
	ID uint64 `json:"id"`
	Op string `json:"op"`

	Key    string `json:"key"`
	Scheme string `json:"scheme"`
	Hash   string `json:"hash"`
	Salt   uint   `json:"salt"`
	Digest []byte `json:"digest"`

	Prefix string `json:"prefix"`
	After  string `json:"after"`
}

// A Response is the reply to a Request. [Serve] sets ID, Error, and Message.
type Response struct {
	ID      uint64 `json:"id"`
	Error   Cause  `json:"error,omitempty"`
	Message string `json:"message,omitempty"`

	Version    int      `json:"version,omitempty"`
	Credential string   `json:"credential,omitempty"`
	Key        *Key     `json:"key,omitempty"`
	Signature  []byte   `json:"signature,omitempty"`
	Labels     []string `json:"labels,omitempty"`
	More       bool     `json:"more,omitempty"`
}

// A Key is what a device reports about one of its keys.
type Key struct {
	Public           []byte `json:"public"`
	Local            bool   `json:"local"`
	AlwaysSensitive  bool   `json:"always_sensitive"`
	NeverExtractable bool   `json:"never_extractable"`
	Manufacturer     string `json:"manufacturer"`
	Model            string `json:"model"`
	Serial           string `json:"serial"`
}

// A Cause tells the server how to react to an error.
type Cause string

// The causes that a program can report.
const (
	StartFailed   Cause = "start_failed"
	ProtocolError Cause = "protocol_error"
	Unreachable   Cause = "unreachable"
	SessionLost   Cause = "session_lost"
	WrongPIN      Cause = "wrong_pin"
	PINLocked     Cause = "pin_locked"
	KeyNotFound   Cause = "key_not_found"
	KeyAmbiguous  Cause = "key_ambiguous"
	KeyUnusable   Cause = "key_unusable"
	Unsupported   Cause = "unsupported"
	Throttled     Cause = "throttled"
	Failed        Cause = "failed"
)

// An Error is an error with a cause. Operators see its text, which must not contain a secret or a path.
type Error struct {
	Cause Cause
	Err   error
}

func (e Error) Error() string { return e.Err.Error() }

// Errorf returns an error with this cause.
func (c Cause) Errorf(format string, args ...any) Error {
	return Error{Cause: c, Err: fmt.Errorf(format, args...)}
}

const (
	maxLabel     = 256     // bytes; the server rejects longer labels
	maxPageBytes = 8 << 10 // of JSON
)

// Page returns the response to a list request, given all of the device's labels in any order.
func Page(q Request, labels []string) Response {
	var page Response
	size := 0
	for _, label := range slices.Compact(slices.Sorted(slices.Values(labels))) {
		wanted := label > q.After && strings.HasPrefix(label, q.Prefix)
		valid := len(label) <= maxLabel && utf8.ValidString(label)
		if !wanted || !valid {
			continue
		}

		encoded, _ := json.Marshal(label) // any string can be encoded
		size += len(encoded) + len(",")
		if size > maxPageBytes {
			page.More = true
			break
		}
		page.Labels = append(page.Labels, label)
	}
	return page
}
