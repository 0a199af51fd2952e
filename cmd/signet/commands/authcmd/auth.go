package authcmd

import (
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// Commands returns the top-level commands that manage access.
func Commands(c *cli.Env) []*cobra.Command {
	return []*cobra.Command{
		newLoginCommand(c), newLogoutCommand(c), newAuthCommand(c), newTokenCommand(c), newPolicyCommand(c), newQuotaCommand(c),
		newApplicationCommand(c), newAppRoleCommand(c), newUnwrapCommand(c), newWrappingCommand(c),
	}
}
