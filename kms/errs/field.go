package errs

import "errors"

// fieldError names the request field that caused an error.
type fieldError struct {
	error
	name string
}

func (e *fieldError) Unwrap() error { return e.error }

// InField marks err as caused by the request field with the given JSON name. It returns nil if err
// is nil. The message, the code, and the result of errors.Is don't change. If err already has a
// field, that field is taken to be nested in this one.
//
// The name is sent to the client, so it must be one that the API declares. Never pass a name that
// the client chose, such as a map key or an unknown field, because it could be a misplaced secret.
func InField(name string, err error) error {
	if err == nil || name == "" {
		return err
	}
	if inner := Field(err); inner != "" {
		name += "." + inner
	}
	return &fieldError{err, name}
}

// Field returns the name of the request field that caused err, or "" if there is none. The names
// of nested fields are joined with dots, as in "claims.required".
func Field(err error) string {
	if e := (*fieldError)(nil); errors.As(err, &e) {
		return e.name
	}
	return ""
}
