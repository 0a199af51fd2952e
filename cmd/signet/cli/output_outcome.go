package cli

import (
	"fmt"
	"io"
)

// ForPerson reports whether the result is a table at a terminal, whose layout no script depends on.
func (c *Env) ForPerson() bool {
	format, _ := c.Format() // Action has validated it
	return format == "table" && c.ToTerminal()
}

// Announce says what a write did, above the table of its result. It prints nothing unless [Env.ForPerson] is true.
func (c *Env) Announce(format string, args ...any) {
	if c.ForPerson() {
		_ = Line(Printable(fmt.Sprintf(format, args...)))(c.Stdout) // printing the result reports a broken terminal
	}
}

// Outcome is like [Line], for a write whose whole result is one line. A terminal gets the formatted sentence, and a
// script gets piped.
func Outcome(piped, format string, args ...any) func(io.Writer) error {
	return func(w io.Writer) error {
		if isTerminal(w) {
			return Line(Printable(fmt.Sprintf(format, args...)))(w)
		}
		return Line(piped)(w)
	}
}
