package authcmd

import (
	"context"
	"errors"
	"os"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// errBadLogin means that the server rejected the token that the user just entered.
var errBadLogin = errors.New("the server does not know this token, and nothing was stored")

func newLoginCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "login [-]", Short: "check a token and store it for the next commands", Args: cli.SecretFromStdin,
		Long: `Reads a token from a hidden prompt or stdin, checks it with the server, and stores it
in ~/.signet-token, readable only by you.`,
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		path, err := client.TokenFilePath()
		if err != nil {
			return err
		}
		token, err := c.ReadSecret(ctx, "token")
		if err != nil {
			return err
		}
		cfg := client.FromEnvironment()
		cfg.Token = client.StaticToken(token)
		cl, err := c.ConnectWith(cfg)
		if err != nil {
			return err
		}
		data, err := cl.Token().LookupSelf(ctx)
		if errors.Is(err, client.ErrInvalidToken) {
			if cli.HasWrappingToken(token.Reveal()) {
				return cli.WithHints(errBadLogin, cli.UnwrapHint)
			}
			if refused := (*client.Error)(nil); errors.As(err, &refused) && len(refused.Errors) == 3 { // the third says what the value is
				return cli.WithHints(errBadLogin, refused.Errors[2])
			}
			return cli.WithHints(errBadLogin,
				"it was mistyped, has expired or was revoked, or belongs to a server other than "+cli.AddressInUse(),
				"with a role id and a secret id: signet approle login ROLE_ID",
			)
		}
		if err != nil {
			return err
		}
		if err := client.WriteTokenFile(path, token); err != nil {
			return err
		}
		if os.Getenv("SIGNET_TOKEN") != "" {
			c.Note("warning: SIGNET_TOKEN is set and overrides the token just stored")
		}
		c.Note("the token is stored in " + path + ", for the next commands")
		data.ID = client.Secret{} // never print the token
		return c.Print(data, cli.Columns(tokenRows(data)...))
	})
}
