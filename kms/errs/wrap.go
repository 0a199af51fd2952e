package errs

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

func First(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// A node that follows may not have yet what another one acknowledged a moment ago,
// and so may a leader that was deposed and does not know. What it has it may use,
// under its lease; that something is not there it says only when the leader, whom a
// majority confirmed after the request came, has nothing newer. So a refusal for want
// of something is a doubt at first: the request leaves no trace, and is decided again
// on a state that is new enough. See Demand.Latest.

// staleError is a refusal of a node that may be behind the cluster. Nothing is recorded of
// it yet: whoever gets one decides the request again.
type staleError struct{ error }

func (d *staleError) Unwrap() error { return d.error }

// Stale marks err as a refusal that must be decided again on the latest state.
func Stale(err error) error { return &staleError{err} }

// IsStale reports whether a verb's refusal was decided on a state that was not, or is not
// any more, the cluster's: of a node that may be behind it, or of a write that another one
// overtook. Nothing was done, and the request is to be begun again with Demand.Latest.
func IsStale(err error) bool { return err != nil && errors.As(err, new(*staleError)) }

// ChangedMeanwhile is the error for a result that a change has overtaken.
func ChangedMeanwhile(kind, name string) error {
	return Errorf(Busy, "the %s %s changed while the request was under way; nothing was answered, ask again", kind, name)
}

// rephrased is a sentinel with a text of its own, where clients expect certain
// words in place of the sentinel's.
type rephrased struct {
	base *Error
	text string
}

func (r *rephrased) Error() string { return r.text }

func (r *rephrased) Unwrap() error { return r.base }

// Rephrase returns base with the text that another node gave it.
func Rephrase(base *Error, text string) error { return &rephrased{base: base, text: text} }

// Errorf returns base with another text.
func Errorf(base *Error, format string, args ...any) error {
	return &rephrased{base: base, text: fmt.Sprintf(format, args...)}
}

// SpentError is IdempotencySpent with the accessor of what is shown once.
type SpentError struct{ Accessor string }

func (e *SpentError) Error() string {
	return "this request was carried out before, and the token or secret id it made is shown once; revoke or destroy that one by its accessor " + e.Accessor + ", and ask again under another key"
}

func (*SpentError) Unwrap() error { return IdempotencySpent }

// Accessor names the token or secret id that a request made before, if err says so; "" if not.
func Accessor(err error) string {
	if e := (*SpentError)(nil); errors.As(err, &e) {
		return e.Accessor
	}
	return ""
}

// SealFailure is what an operator reads when a seal does not do its part. w
// may be nil.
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

// unavailable keeps what is behind it, for the log alone.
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

// namedSeal is a seal.Wrapper.
type namedSeal interface {
	Type() string
	Name() string
}

// Limited is RateLimited with the time from which a request can succeed.
type Limited struct {
	Text  string
	After time.Duration // from now; over 0
}

func (e *Limited) Error() string { return e.Text }

// Unwrap returns RateLimited.
func (e *Limited) Unwrap() error { return RateLimited }

// Seconds is After in whole seconds, at least one, never too early.
func (e *Limited) Seconds() int64 { return max(1, int64((e.After+time.Second-1)/time.Second)) }
