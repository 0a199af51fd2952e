package authcmd

import (
	"context"
	"errors"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

type logoutResult struct {
	Forgotten bool `json:"forgotten"`
	Revoked   bool `json:"revoked"`
}

func newLogoutCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "logout", Short: "revoke and remove the stored token", Args: cli.ExactArgs(),
		Long: `Revokes the token that "signet login" stored for this server, along with its
child tokens, and removes it from your home directory. Your logins at other
servers and SIGNET_TOKEN aren't affected. A batch token can't be revoked, so it
is only removed.`,
	}
	noRevoke := cmd.Flags().Bool("no-revoke", false, "remove the stored token without revoking it or contacting the server")
	yes := cmd.Flags().Bool("yes", false, "revoke a root token without the confirmation prompt")
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		if _, err := c.Connect(); err != nil { // nothing is stored for an invalid address, which must not pass for a logout
			return err
		}
		var result logoutResult
		addresses := client.FromEnvironment().Addresses
		for { // logins at single nodes of the cluster may have left several tokens
			token, err := client.StoredToken(addresses)
			if errors.Is(err, client.ErrNoToken) {
				break
			}
			if err == nil && !*noRevoke {
				var revoked bool
				revoked, err = revokeStored(ctx, c, token, *yes)
				result.Revoked = result.Revoked || revoked
			}
			if err == nil {
				err = client.ForgetToken(addresses)
			}
			if err != nil {
				return err
			}
			result.Forgotten = true
		}
		if os.Getenv("SIGNET_TOKEN") != "" {
			c.Note("warning: SIGNET_TOKEN is set, so later commands will still use that token")
		}
		switch {
		case !result.Forgotten:
			return c.Print(result, cli.Line("no token is stored for "+cli.Printable(cli.AddressInUse())))
		case !result.Revoked:
			return c.Print(result, cli.Line("logged out: the token is forgotten, but was not revoked"))
		}
		return c.Print(result, cli.Line("logged out: the token is revoked"))
	})
}

// revokeStored reports whether it revoked token. It returns an error if the token should stay stored.
func revokeStored(ctx context.Context, c *cli.Env, token client.Secret, confirmed bool) (bool, error) {
	cl, err := connectAs(c, token)
	if err != nil {
		return false, err
	}
	data, err := cl.Token().LookupSelf(ctx)
	switch {
	case errors.Is(err, client.ErrInvalidToken):
		c.Note("the server does not know the token: it has expired, was revoked, or belongs to another server")
		return false, nil
	case data.Type == wire.BatchToken:
		c.Note("warning: a batch token cannot be revoked, and stays valid for " + cli.Seconds(data.TTL, "a moment"))
		return false, nil
	case slices.Contains(data.Policies, "root") && !confirmed:
		const warning = "this revokes a root token and all tokens created with it; to get a new root token, " +
			"you need the unseal key shares"
		if !c.Interactive() {
			return false, cli.UsageError(warning,
				"confirm with --yes, or use --no-revoke to remove the stored token without revoking it")
		}
		if err := c.Confirm(ctx, warning, "root"); err != nil {
			return false, err
		}
		fallthrough
	case err == nil, cli.CodeOf(err) == wire.PermissionDenied: // a token that may not look itself up may still revoke itself
		if err = cl.Token().RevokeSelf(ctx); err == nil || errors.Is(err, client.ErrInvalidToken) { // the lookup may have been its last use
			return true, nil
		}
	}
	return false, cli.WithHints(err, append(cli.Hints(err), "the token is still stored; to forget it without revoking it: signet logout --no-revoke")...)
}
