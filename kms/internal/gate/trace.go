package gate

import (
	"strings"
	"unicode/utf8"

	"github.com/signet-kms/signet/audit"
)

// MaxCorrelationID is the length in bytes of the longest correlation ID that is recorded.
const MaxCorrelationID = 256

// invalidCorrelationID replaces a correlation ID that is too long or isn't UTF-8. A shortened or repaired ID could be
// mistaken for another request's.
const invalidCorrelationID = "[invalid]"

// ParseTrace returns what the audit log may contain of a request's traceparent and X-Correlation-Id headers, or nil if
// that is nothing. Each argument has all values of its header. Of several correlation IDs, the first one is recorded.
func ParseTrace(traceparents, correlationIDs []string) *audit.Trace {
	var traceID, correlationID string
	if len(traceparents) == 1 { // a repeated traceparent is invalid
		traceID = TraceIDOf(traceparents[0])
	}
	if len(correlationIDs) > 0 {
		correlationID = ScrubCorrelationID(correlationIDs[0])
	}

	if traceID == "" && correlationID == "" {
		return nil
	}
	return &audit.Trace{ID: traceID, CorrelationID: correlationID}
}

// TraceIDOf returns the trace ID in a traceparent header, or "" if the header is invalid (W3C Trace Context,
// section 3.2).
func TraceIDOf(traceparent string) string {
	version, rest, _ := strings.Cut(traceparent, "-")
	traceID, rest, _ := strings.Cut(rest, "-")
	parentID, rest, _ := strings.Cut(rest, "-")
	flags, _, hasMore := strings.Cut(rest, "-")

	if !isLowerHex(version, 2) || version == "ff" {
		return ""
	}
	if version == "00" && hasMore { // only later versions may add fields
		return ""
	}
	if !IsTraceID(traceID) || !isNonzeroHex(parentID, 16) || !isLowerHex(flags, 2) {
		return ""
	}
	return strings.Clone(traceID) // a record that waits in a queue must not keep a long header in memory
}

// IsTraceID reports whether text is a valid trace ID: 32 lowercase hex digits that aren't all zero.
func IsTraceID(text string) bool { return isNonzeroHex(text, 32) }

func isNonzeroHex(text string, digits int) bool {
	return isLowerHex(text, digits) && strings.TrimLeft(text, "0") != ""
}

func isLowerHex(text string, digits int) bool {
	return len(text) == digits && strings.TrimLeft(text, "0123456789abcdef") == ""
}

// ScrubCorrelationID returns id unchanged if the audit log may contain it, and otherwise a placeholder.
func ScrubCorrelationID(id string) string {
	if len(id) > MaxCorrelationID || !utf8.ValidString(id) {
		return invalidCorrelationID
	}
	if hasSecret(id, shareIn) {
		return redacted
	}
	return id
}
