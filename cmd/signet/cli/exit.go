package cli

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/internal/problem"
)

// Exit codes. Scripts depend on them.
const (
	ExitOK         = 0
	ExitError      = 1
	ExitUsage      = 2
	ExitSealed     = 3
	ExitNegative   = 4
	ExitIncomplete = 5
	ExitLeaked     = 6
	ExitDrift      = 7
)

// usageError reports an invalid command line, environment or input.
type usageError struct{ text, hint string }

func (e *usageError) Error() string { return e.text }

// UsageError returns an error that causes exit code 2. The optional hint suggests a fix.
func UsageError(text, hint string) error { return &usageError{text, hint} }

// Usage returns a UsageError whose hint points to the help of cmd.
func Usage(cmd *cobra.Command, text string) error {
	return UsageError(text, fmt.Sprintf("see: %s --help", cmd.CommandPath()))
}

// WithHints attaches command-specific hints to err. They are printed instead of the default hints.
func WithHints(err error, hints ...string) error { return problem.WithHints(err, hints...) }

// WithPrefix puts what err is about in front of its description.
func WithPrefix(prefix string, err error) error { return &prefixedError{prefix, err} }

type prefixedError struct {
	prefix string
	err    error
}

func (p *prefixedError) Error() string { return p.prefix + ": " + p.err.Error() }
func (p *prefixedError) Unwrap() error { return p.err }

// CodeOf returns the server's error code, or "" if err is not a server response.
func CodeOf(err error) wire.Code {
	apiErr := (*client.Error)(nil)
	if errors.As(err, &apiErr) {
		return apiErr.Code
	}
	return ""
}

// ErrUnsupportedOS is returned by commands that run a node or open its files, on platforms other
// than Linux and macOS.
var ErrUnsupportedOS = WithHints(errors.New("a node runs only on Linux and macOS"),
	"every other command works here: set SIGNET_ADDR to the node's address")

// ErrVerdict causes exit code 4. A command returns it after printing a negative result, such as an
// invalid signature.
var ErrVerdict = errors.New("the check failed")

// ErrIncomplete causes exit code 5. A command returns it after printing a partial answer and naming
// the missing parts.
var ErrIncomplete = errors.New("the result is incomplete")

// ErrLeaked causes exit code 6. A command returns it after printing that a key was used outside Signet.
var ErrLeaked = errors.New("a key has leaked")

// ErrDrift causes exit code 7. A dry run returns it after printing how the cluster differs from the files.
var ErrDrift = errors.New("the cluster differs from the files")

// ErrSealedShown sets exit code 3 after a command has printed that the server is sealed.
var ErrSealedShown = errors.New("the server is sealed")

// ExitStatus is an error that sets the exit code and prints nothing. It passes on another program's result.
type ExitStatus int

func (s ExitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

// Report prints an error with its hints, for a command that continues after the error.
func (c *Env) Report(err error) { report(c.Stderr, err) }

// report prints err on one line, followed by its hints, and returns the exit code. Each element
// of an ErrorList is printed separately.
func report(stderr io.Writer, err error) int {
	var status ExitStatus
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &status):
		return int(status)
	case errors.Is(err, ErrVerdict):
		return ExitNegative
	case errors.Is(err, ErrIncomplete):
		return ExitIncomplete
	case errors.Is(err, ErrLeaked):
		return ExitLeaked
	case errors.Is(err, ErrDrift):
		return ExitDrift
	case errors.Is(err, ErrSealedShown):
		return ExitSealed
	}
	all := ErrorList{err}
	_ = errors.As(err, &all)
	for _, err := range all {
		_, _ = fmt.Fprintf(stderr, "signet: %s\n", Printable(redact(Describe(err))))
		for _, hint := range Hints(err) {
			_, _ = fmt.Fprintf(stderr, "hint: %s\n", Printable(redact(hint)))
		}
	}
	switch {
	case IsUsage(err):
		return ExitUsage
	case errors.Is(err, client.ErrSealed):
		return ExitSealed
	default:
		return ExitError
	}
}

// IsUsage reports whether err results in exit code 2.
func IsUsage(err error) bool {
	wrong := (*usageError)(nil)
	return errors.As(err, &wrong) || errors.Is(err, client.ErrBadName) || errors.Is(err, client.ErrBadAddress) ||
		errors.Is(err, client.ErrPlaintext) || errors.Is(err, client.ErrBadTLS)
}

// Describe formats err for the terminal. It omits the HTTP method, path and status; hints mention
// them where they help.
func Describe(err error) string {
	apiErr := (*client.Error)(nil)
	network := (*client.NetworkError)(nil)
	prefixed := (*prefixedError)(nil)
	switch {
	case errors.As(err, &prefixed):
		return prefixed.prefix + ": " + Describe(prefixed.err)
	case errors.Is(err, context.Canceled):
		return "interrupted" + unknownOutcome(err)
	case errors.As(err, &apiErr):
		return DescribeResponse(apiErr)
	case errors.As(err, &network):
		return describeNetwork(network) + unknownOutcome(err)
	default:
		return err.Error()
	}
}

func unknownOutcome(err error) string {
	if errors.Is(err, client.ErrOutcomeUnknown) {
		return "; the request may or may not have taken effect"
	}
	return ""
}

// An ErrorList is printed one error per line, each with its hints.
type ErrorList = problem.List
