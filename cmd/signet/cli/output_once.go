package cli

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/term"
)

// PrintOnce is like Print, for a secret that the server returns only once. If writing to stdout
// fails, for example on a full disk or closed pipe, it returns an error but first shows the secret
// on stderr, provided that is a terminal. If the secret cannot be shown at all, the last argument
// becomes the error's hint. That hint should explain how to invalidate the lost secret.
func (c *Env) PrintOnce(value any, table func(io.Writer) error, lost string) error {
	signal.Ignore(syscall.SIGPIPE) // a closed pipe must cause a write error, not kill the process
	err := c.Print(value, table)
	if err == nil {
		return nil
	}
	if f, ok := c.Stderr.(*os.File); ok && term.IsTerminal(int(f.Fd())) {
		c.Note("could not write to stdout, so the result is shown here, once:\n")
		here := *c
		here.Stdout = f
		if here.Print(value, table) == nil {
			return WithHints(err, "the operation succeeded and its result is shown above: save it now")
		}
	}
	return WithHints(fmt.Errorf("%w: the operation succeeded, but its one-time secret is lost", err), lost)
}
