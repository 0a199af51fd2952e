package policy

import (
	"errors"
	"fmt"
)

var (
	// ErrInvalid matches every *SyntaxError, which gives the position and reason.
	ErrInvalid = errors.New("policy is not valid")
	// ErrName is returned for a malformed policy name.
	ErrName = errors.New("policy name must be 1 to 128 characters of a-z, 0-9, '.', '_' and '-', and begin with a letter or a digit")
	// ErrRoot is returned for an attempt to write or delete the root policy.
	ErrRoot = errors.New("the root policy is built in, and can't be changed or deleted")
	// ErrDefault is returned for an attempt to delete the default policy.
	ErrDefault = errors.New("the default policy is built in, and can't be deleted; you can change its rules instead")
)

// SyntaxError is an error in a policy's text. It matches ErrInvalid.
type SyntaxError struct {
	Policy string // the policy's name
	Line   int    // line number, starting at 1
	Column int    // column in characters, starting at 1
	Text   string // description of the problem and the valid alternatives
}

// Error returns "name:line:column: text".
func (e *SyntaxError) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", e.Policy, e.Line, e.Column, e.Text)
}

// Is makes a SyntaxError match ErrInvalid.
func (e *SyntaxError) Is(target error) bool { return target == ErrInvalid }

// quote formats untrusted policy text for an error message. It escapes control characters, so that
// they cannot forge a log line, and truncates long input.
func quote(word string) string {
	const limit = 24 // longer text is truncated, so a token pasted by mistake is not revealed
	if len(word) > limit {
		return fmt.Sprintf("%+q…", word[:limit/2])
	}
	return fmt.Sprintf("%+q", word)
}
