package wrap

import (
	"context"
	"fmt"
	"time"
)

// FieldError reports an invalid configuration field.
type FieldError struct {
	Field string // name of the field in the configuration file
	Why   string // why the value is invalid; never contains a token
}

func (e *FieldError) Error() string { return e.Field + ": " + e.Why }

func fieldError(field, format string, args ...any) error {
	return &FieldError{field, fmt.Sprintf(format, args...)}
}

// Failure is a failed call to a wrapping provider. Its message is safe to show publicly.
type Failure struct {
	text   string
	detail string
	cause  error // underlying error if the call timed out or was canceled, otherwise nil
}

func (f *Failure) Error() string { return f.text }

// Detail returns extra information, if any, that belongs only in the server log.
func (f *Failure) Detail() string { return f.detail }

func (f *Failure) Unwrap() error { return f.cause }

// interrupted returns the Failure for a provider call that was stopped because the caller's context
// ended.
func interrupted(ctx context.Context, call string, began time.Time) *Failure {
	return &Failure{text: fmt.Sprintf("%s was stopped after %s because the request was canceled or timed out", call, time.Since(began).Round(time.Millisecond)), cause: ctx.Err()}
}
