package errs

import (
	"errors"

	"github.com/signet-kms/signet/client/wire"
)

type subcodeError struct {
	error
	subcode wire.Subcode
}

func (e *subcodeError) Unwrap() error { return e.error }

// WithSubcode gives err a subcode, for clients that must tell it from other errors with the same code. The message,
// the code, and the result of errors.Is don't change. err must not be nil.
func WithSubcode(subcode wire.Subcode, err error) error { return &subcodeError{err, subcode} }

// Subcode returns the subcode of err, or "" if it has none.
func Subcode(err error) wire.Subcode {
	if e := (*subcodeError)(nil); errors.As(err, &e) {
		return e.subcode
	}
	return ""
}
