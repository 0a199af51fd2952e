package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
)

func newAuditCommand(c *cli) *cobra.Command {
	return group("audit", "rotate and verify the audit log", newAuditRotateCommand(c), newAuditVerifyCommand(c))
}

func newAuditRotateCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate", Short: "close the active segment of a node's audit log", Args: exactly(),
		Long: `Closes the active segment of the audit log and begins a new one, at the node of the
first address. No request is refused meanwhile. A node also rotates by size and age,
and on SIGHUP. The token needs update and sudo on sys/audit-rotate.`,
	}
	return c.printing(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.connect()
		if err != nil {
			return err
		}
		r, err := cl.Sys().RotateAuditLog(ctx)
		if err != nil {
			return err
		}
		return c.emit(r, line(fmt.Sprintf("rotated: audit.log of node %s begins with seq %d", printable(r.Node), r.FirstSeq)))
	})
}

func newAuditVerifyCommand(c *cli) *cobra.Command {
	cmd := &cobra.Command{
		Use: "verify DIRECTORY [COPY...]", Short: "check that a node's audit log is well-formed and complete",
		Long: `Reads all segments in an audit directory, and checks the form of every record and that
no seq is missing, except those that the node has pruned. It needs no server, and the
node may be running.

COPY names files that logrotate made or that were moved away, plain or gzip. They fill
gaps, and a seq that two files have must be the same line in both.

It ends with 4 if something is damaged or missing. It cannot tell a record from one
that somebody has rewritten in good form.`,
		Example: "  signet audit verify /var/lib/signet/audit\n  signet audit verify /var/log/signet /var/log/signet/audit.log?*",
		Args: func(cmd *cobra.Command, args []string) error {
			return exactly("DIRECTORY")(cmd, args[:min(1, len(args))])
		},
	}
	return c.printing(cmd, func(ctx context.Context, args []string) error { return verifyAuditLog(ctx, c, args[0], args[1:]) })
}
