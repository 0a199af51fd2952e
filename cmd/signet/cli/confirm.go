package cli

import (
	"context"

	"github.com/spf13/cobra"
)

// Confirmer lets a person stop a command that would widen, replace or lose something. Scripts are never
// Asked; they get the server's warning. So does a person who may not read what the command changes.
type Confirmer struct {
	c   *Env
	yes bool
}

// NewConfirmer adds the flag --yes to cmd.
func NewConfirmer(c *Env, cmd *cobra.Command) *Confirmer {
	q := &Confirmer{c: c}
	cmd.Flags().BoolVar(&q.yes, "yes", false, "skip the confirmation prompt")
	return q
}

// Ask has a person confirm the effect by typing word. effect returns "" if there is nothing to confirm.
func (q *Confirmer) Ask(ctx context.Context, word string, effect func() string) error {
	if format, _ := q.c.Format(); q.yes || format == "json" && q.c.field == "" || !q.c.Typed() {
		return nil
	}
	if text := effect(); text != "" {
		return q.c.Confirm(ctx, text, word)
	}
	return nil
}
