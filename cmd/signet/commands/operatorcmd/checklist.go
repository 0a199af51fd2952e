package operatorcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newChecklistCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "checklist",
		Short: "show what is left to do before production",
		Args:  cli.ExactArgs(),
		Long: `Checks every node, and shows what is left to do before the cluster is ready for
production. The console shows the same list, and docs/production.md has the
steps. You need the read capability on sys/checklist.

An item is unknown if a node couldn't be checked, for example because it is
sealed. The checklist is complete when every required item is done. The exit
code doesn't depend on that, so use --field complete in a script.`,
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		list, err := cl.Sys().Checklist(ctx)
		if err != nil {
			return err
		}

		if err := c.Print(list, cli.Columns(checklistRows(list)...)); err != nil {
			return err
		}
		if format, _ := c.Format(); format == "table" {
			explainChecklist(c, list)
		}
		return nil
	})
}

func checklistRows(list wire.Checklist) []cli.Row {
	rows := []cli.Row{{"ITEM", "REQUIRED", "STATE"}}
	for _, item := range list.Items {
		rows = append(rows, cli.Row{item.Title, !item.Optional, item.State})
	}
	return rows
}

// explainChecklist says why each required item isn't done. The reasons are too long for the table.
func explainChecklist(c *cli.Env, list wire.Checklist) {
	if list.Complete {
		c.Note("the checklist is complete")
		return
	}

	for _, item := range list.Items {
		if !item.Optional && item.State != wire.ChecklistDone {
			c.Note(cli.Printable(item.Title + ": " + item.Detail))
		}
	}
	c.Note("the checklist isn't complete; for the steps, see docs/production.md")
}
