package offline

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// NewAuditVerifyCommand returns "signet audit verify".
func NewAuditVerifyCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "verify DIRECTORY [COPY...]", Short: "check that a node's audit log is well-formed and complete",
		Long: `Reads all segments in an audit directory and checks that every record is well-formed
and that no seq is missing, other than those the node has pruned. It needs no server,
and the node may be running.

COPY is a plain or gzipped file that logrotate created or that was moved elsewhere.
Copies fill gaps. A seq that appears in two files must have the same line in both.

Exits with 4 if records are damaged or missing. A record that was altered but is still
well-formed is not detected.`,
		Example: "  signet audit verify /var/lib/signet/audit\n  signet audit verify /var/log/signet /var/log/signet/audit.log?*",
		Args: func(cmd *cobra.Command, args []string) error {
			return cli.ExactArgs("DIRECTORY")(cmd, args[:min(1, len(args))])
		},
	}
	return c.Action(cmd, func(ctx context.Context, args []string) error { return verifyAuditLog(ctx, c, args[0], args[1:]) })
}
