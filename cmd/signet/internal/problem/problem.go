// Package problem has the forms of errors that the CLI prints specially. The daemon and its configuration return
// them without importing the CLI.
package problem

import "strings"

// Hinted is an error with advice on how to fix it.
type Hinted struct {
	err   error
	Hints []string
}

// WithHints attaches hints to err. The CLI prints them instead of its default hints.
func WithHints(err error, hints ...string) error { return &Hinted{err, hints} }

func (h *Hinted) Error() string { return h.err.Error() }
func (h *Hinted) Unwrap() error { return h.err }

// A List is printed one error per line, each with its hints, so that all problems in a file are reported together.
type List []error

func (l List) Error() string {
	texts := make([]string, len(l))
	for i, err := range l {
		texts[i] = err.Error()
	}
	return strings.Join(texts, "\n")
}

func (l List) Unwrap() []error { return l }
