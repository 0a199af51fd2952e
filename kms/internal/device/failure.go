package device

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/signet-kms/signet/kms/errs"
)

// A Cause says why a device or one of its operations failed. The values appear in the protocol and in metrics.
type Cause string

// Causes that affect the whole device.
const (
	StartFailed   Cause = "start_failed" // the command, the library, or the PIN file can't be used
	Crashed       Cause = "crashed"
	Timeout       Cause = "timeout"
	ProtocolError Cause = "protocol_error"
	Unreachable   Cause = "unreachable" // the library can't find or reach the token
	SessionLost   Cause = "session_lost"
	WrongPIN      Cause = "wrong_pin"
	PINLocked     Cause = "pin_locked" // no login was tried, because the token has at most one attempt left
)

// Causes that affect one operation.
const (
	KeyNotFound    Cause = "key_not_found"
	KeyAmbiguous   Cause = "key_ambiguous" // several keys have the label
	KeyUnusable    Cause = "key_unusable"  // the key's type, attributes, or label rule it out
	Unsupported    Cause = "unsupported"   // the device doesn't offer the requested hash or padding
	Throttled      Cause = "throttled"     // the device rejected the call because of a rate quota
	Failed         Cause = "failed"        // any other error from the device
	WrongSignature Cause = "wrong_signature"
)

// Causes returns all causes.
func Causes() []Cause {
	return []Cause{
		StartFailed, Crashed, Timeout, ProtocolError, Unreachable, SessionLost, WrongPIN, PINLocked,
		KeyNotFound, KeyAmbiguous, KeyUnusable, Unsupported, Throttled, Failed, WrongSignature,
	}
}

// ErrWrongSignature is matched by the error for a signature that failed verification.
var ErrWrongSignature = errors.New("the device's signature doesn't match the stored public key")

// A failure is a cause with an explanation for operators.
type failure struct {
	cause   Cause
	message string
}

func failuref(cause Cause, format string, args ...any) *failure {
	return &failure{cause: cause, message: fmt.Sprintf(format, args...)}
}

// failure returns the error in a response, or nil.
func (r *Response) failure() *failure {
	if r.Error == "" {
		return nil
	}

	f := &failure{cause: r.Error, message: printable(r.Message, maxMessage)}
	if !slices.Contains(Causes(), f.cause) {
		f.cause = Failed
	}
	return f
}

// The size limits of a program's texts, in bytes.
const (
	maxMessage   = 300
	maxAttribute = 64
)

// printable makes a program's text safe to show.
func printable(text string, limit int) string {
	text = strings.ToValidUTF8(text[:min(len(text), limit)], "")
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, text))
}

// unavailable returns the error for an API caller, who learns only the cause. The explanation is in the status.
func unavailable(device string, cause Cause) error {
	err := errs.Errorf(errs.DeviceUnavailable, "this node can't use the device %q (%s), so no signature was released; "+
		"try another node, or run 'signet device status'", device, cause)
	if cause == WrongSignature {
		return fmt.Errorf("%w: %w", ErrWrongSignature, err)
	}
	return err
}
