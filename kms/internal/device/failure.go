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

// Causes that affect the whole device. If an operation reports Unreachable, a probe decides whether that is so.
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

// ErrFailed is matched by an adoption's error if the device gave no clear reason, so that other options may work.
var ErrFailed = errors.New("the device rejected the operation")

// A failure is a cause with an explanation for operators.
type failure struct {
	cause   Cause
	message string

	err  error       // only for the server log, because it may contain a path; usually nil
	from *connection // set if the failure is a program's response to an operation on a key
}

// unexplained reports whether the failure could be due to the options, the key, the program, or the device. Some
// libraries report every error of a remote call as an error of the device.
func (f *failure) unexplained() bool {
	return f.from != nil && (f.cause == Failed || f.cause == Unreachable)
}

// logFields describes the failure, with anything that conn's program has printed. conn may be nil.
func (f *failure) logFields(conn *connection) []any {
	fields := []any{"cause", string(f.cause), "reason", f.message}
	if f.err != nil {
		fields = append(fields, "error", f.err)
	}
	if conn == nil {
		return fields
	}

	if text := conn.program.Messages(); text != "" {
		fields = append(fields, "stderr", text)
	}
	return fields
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

// marked makes an error also match a sentinel, without changing its text.
type marked struct {
	error
	sentinel error
}

func (m marked) Unwrap() []error { return []error{m.error, m.sentinel} }

// unavailable returns the error for an API caller, who learns only the cause. The explanation is in the status.
func unavailable(device string, cause Cause) error {
	err := errs.Errorf(errs.DeviceUnavailable, "this node can't use the device %q (%s), so no signature was released; "+
		"try another node, or run 'signet device status'", device, cause)
	if cause == WrongSignature {
		return fmt.Errorf("%w: %w", ErrWrongSignature, err)
	}
	return err
}
