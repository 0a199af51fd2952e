package errs

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// rephrased wraps a sentinel error and replaces its message.
type rephrased struct {
	base *Error
	text string
}

func (r *rephrased) Error() string { return r.text }

func (r *rephrased) Unwrap() error { return r.base }

// Errorf returns an error that matches base under errors.Is. The formatted text replaces base's
// message.
func Errorf(base *Error, format string, args ...any) error {
	return &rephrased{base: base, text: fmt.Sprintf(format, args...)}
}

// Rephrase is like Errorf for a literal text, such as one received from another node.
func Rephrase(base *Error, text string) error { return &rephrased{base: base, text: text} }

// staleError marks a refusal based on a possibly stale state.
type staleError struct{ error }

func (d *staleError) Unwrap() error { return d.error }

// Stale marks err as based on possibly outdated state, so that the request is retried on the latest
// state.
func Stale(err error) error { return &staleError{err} }

// IsStale reports whether err may be due to outdated state: the node may be behind, or the request
// lost a race with another write. Such a request changed nothing, and should be retried on the
// latest state. See kms/internal/node/stale.go.
func IsStale(err error) bool { return err != nil && errors.As(err, new(*staleError)) }

// ChangedMeanwhile returns the error for a result invalidated by a concurrent change.
func ChangedMeanwhile(kind, name string) error {
	return Errorf(Busy, "the %s %s changed during the request; no result was returned, try again", kind, name)
}

// SpentError is the response to an idempotent retry whose first attempt created a token or secret
// id. A credential is shown only once, so the error carries the credential's accessor instead. A
// SpentError matches IdempotencySpent under errors.Is.
type SpentError struct{ Accessor string }

func (e *SpentError) Error() string {
	return "this request already succeeded, and the token or secret ID that it created can't be shown again; if " +
		"you lost it, revoke or destroy it by its accessor " + e.Accessor + ", and retry with a new idempotency key"
}

func (*SpentError) Unwrap() error { return IdempotencySpent }

// Accessor returns the accessor of the SpentError in err's chain, or "".
func Accessor(err error) string {
	if e := (*SpentError)(nil); errors.As(err, &e) {
		return e.Accessor
	}
	return ""
}

// SealFailure wraps the failure of an external KMS as SealUnavailable. If err already has an API
// error code, it is returned unchanged. The message names the seal, if one is given.
func SealFailure(w namedSeal, err error) error {
	if Code(err) != "internal" {
		return err
	}
	text := strings.TrimPrefix(err.Error(), "seal: ")
	if w != nil {
		text = fmt.Sprintf("the %s seal %s: %s", w.Type(), w.Name(), text)
	}
	return &unavailable{rephrased{base: SealUnavailable, text: text}, err}
}

// unavailable is a SealUnavailable error that also holds its cause. The cause is for the server
// log, not for clients.
type unavailable struct {
	rephrased
	cause error
}

func (u *unavailable) Unwrap() []error { return []error{SealUnavailable, u.cause} }

// SealFailures joins the failures of all configured seals.
func SealFailures(why []error) error {
	if len(why) == 1 {
		return why[0]
	}
	texts := make([]string, 0, len(why))
	for _, err := range why {
		texts = append(texts, err.Error())
	}
	return &unavailable{rephrased{base: SealUnavailable, text: strings.Join(texts, "; ")}, errors.Join(why...)}
}

// namedSeal is the part of seal.Wrapper that error texts need.
type namedSeal interface {
	Type() string
	Name() string
}

// Limited is a RateLimited error that tells the client how long to wait before retrying.
type Limited struct {
	Text  string
	After time.Duration // time to wait before retrying; always positive
}

func (e *Limited) Error() string { return e.Text }

// Unwrap returns RateLimited.
func (e *Limited) Unwrap() error { return RateLimited }

// Seconds returns After rounded up to whole seconds, and at least 1.
func (e *Limited) Seconds() int64 { return max(1, int64((e.After+time.Second-1)/time.Second)) }
