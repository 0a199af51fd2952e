package policy

import (
	"fmt"
	"strings"
)

// Names of the built-in policies. The root policy has no text and allows everything. The default
// policy is attached to every token unless its creator opts out.
const (
	RootName    = "root"
	DefaultName = "default"
)

const maxName = 128

// CanonicalName trims ASCII whitespace from a policy name and lower-cases the rest. The result is
// the form that is stored, compared and attached to tokens. Call CanonicalName on every name that a
// client supplies, so that no spelling of "root" can pass as another name.
//
// It returns ErrName for an invalid name. "root" is valid here, because tokens can carry that
// policy. Non-ASCII characters are invalid, because case folding could turn a look-alike into a
// privileged name.
func CanonicalName(name string) (string, error) {
	s := strings.Trim(name, " \t\r\n\v\f")
	if len(s) == 0 || len(s) > maxName {
		return "", fmt.Errorf("%w: %s", ErrName, quote(name))
	}
	for i := range len(s) {
		if !nameByte(s[i], i == 0) {
			return "", fmt.Errorf("%w: %s", ErrName, quote(name))
		}
	}
	return strings.ToLower(s), nil
}

// nameByte reports whether c is valid in a policy name. It accepts upper case, which CanonicalName
// then converts to lower case.
func nameByte(c byte, first bool) bool {
	switch {
	case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		return true
	case c == '.', c == '_', c == '-':
		return !first
	}
	return false
}

// ValidName returns ErrName or ErrRoot if a policy with this name cannot be written. Always store a
// policy under its CanonicalName.
func ValidName(name string) error {
	s, err := CanonicalName(name)
	if err != nil {
		return err
	}
	if s == RootName {
		return ErrRoot
	}
	return nil
}

// Deletable returns ErrName, ErrRoot or ErrDefault if the named policy cannot be deleted.
func Deletable(name string) error {
	s, err := CanonicalName(name)
	switch {
	case err != nil:
		return err
	case s == RootName:
		return ErrRoot
	case s == DefaultName:
		return ErrDefault
	}
	return nil
}
