package authcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newAppRoleCommand(c *cli.Env) *cobra.Command {
	group := cli.Group("approle", "let machines log in with a role id and a secret id",
		newAppRoleWriteCommand(c), newAppRoleReadCommand(c), newAppRoleListCommand(c), newAppRoleDeleteCommand(c),
		newAppRoleIDCommand(c), newSecretIDCommand(c), newAppRoleLoginCommand(c))
	mount := "approle"
	group.PersistentFlags().Var(cli.NonEmptyFlag{To: &mount}, "mount", "`path` of the AppRole method below auth/")
	return group
}

// appRoleOf returns the AppRole method that a command's --mount names.
func appRoleOf(cmd *cobra.Command, cl *client.Client) client.AppRole {
	return cl.AppRoleAt(cmd.Flag("mount").Value.String())
}

func newAppRoleWriteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write ROLE", Short: "create or update a role", Args: cli.ExactArgs("ROLE"),
		Long: `Creates a role, or updates the given fields of an existing one. A client that presents
the role id and one of the role's secret ids gets a token with the role's policies. If
the role has an application, the token belongs to that application and also gets its
policies.`,
		Example: `  signet approle write web --application web --policy signer --ttl 1h --secret-id-ttl 24h
  signet approle role-id web
  signet approle secret-id create web --num-uses 1`,
	}
	f := cmd.Flags()
	var req wire.AppRoleRequest
	f.Var(cli.DurationFlag{To: &req.TokenTTL}, "ttl", "lifetime of the tokens")
	f.Var(cli.DurationFlag{To: &req.TokenMaxTTL}, "max-ttl", "maximum lifetime including renewals, read from the role at each renewal (0: system maximum)")
	f.Var(cli.DurationFlag{To: &req.TokenExplicitMaxTTL}, "explicit-max-ttl", "maximum lifetime including renewals, fixed at login (0: none)")
	f.Var(cli.DurationFlag{To: &req.TokenPeriod}, "period", "lifetime granted by each renewal (0: not periodic)")
	f.Var(cli.DurationFlag{To: &req.SecretIDTTL}, "secret-id-ttl", "lifetime of the secret ids (0: they do not expire)")
	cli.AddBoolFlag(cmd, &req.BindSecretID, "bind-secret-id", "logins need a secret id (default true)")
	cli.AddBoolFlag(cmd, &req.TokenNoDefaultPolicy, "no-default-policy", "do not attach the default policy")
	application := f.String("application", "", "`name` of the application that the tokens belong to")
	typ := cli.AddNonEmptyFlag(cmd, "token-type", "`type` of the tokens: service or batch")
	secretUses := f.Int("secret-id-num-uses", 0, "maximum `number` of logins per secret id (0: no limit)")
	uses := f.Int("num-uses", 0, "maximum `number` of requests per token (0: no limit)")
	lists := map[string]*wire.StringList{
		"policy": &req.TokenPolicies, "bound-cidr": &req.TokenBoundCIDRs, "secret-id-bound-cidr": &req.SecretIDBoundCIDRs,
	}
	f.StringSlice("policy", nil, "`policy` of the tokens (repeatable)")
	f.StringSlice("bound-cidr", nil, "`address` or prefix that the tokens may be used from")
	f.StringSlice("secret-id-bound-cidr", nil, "`address` or prefix that logins may come from")
	addFileFlag(cmd, "approle")
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, args []string) error {
		if err := cli.SetLists(cmd, lists); err != nil {
			return err
		}
		cli.SetIfChanged(f.Changed("application"), &req.Application, wire.StringOf(*application))
		cli.SetIfChanged(f.Changed("secret-id-num-uses"), &req.SecretIDNumUses, wire.IntOf(*secretUses))
		cli.SetIfChanged(f.Changed("token-type"), &req.TokenType, wire.StringOf(*typ))
		cli.SetIfChanged(f.Changed("num-uses"), &req.TokenNumUses, wire.IntOf(*uses))
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if req, err = withFile(c, cmd, req, func() (wire.AppRoleData, error) { return appRoleOf(cmd, cl).ReadRole(ctx, args[0]) }); err != nil {
			return err
		}
		if err := appRoleOf(cmd, cl).WriteRole(ctx, args[0], req); err != nil {
			return err
		}
		return c.Print(map[string]string{"written": args[0]}, cli.Line("written: "+cli.Printable(args[0])))
	})
}

func newAppRoleReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read ROLE", Short: "show a role", Args: cli.ExactArgs("ROLE")}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		r, err := appRoleOf(cmd, cl).ReadRole(ctx, args[0])
		if err != nil {
			return err
		}
		return c.Print(r, cli.Columns(
			cli.Row{"role", args[0]}, cli.Row{"application", r.Application}, cli.Row{"policies", r.TokenPolicies}, cli.Row{"adds default", !r.TokenNoDefaultPolicy},
			cli.Row{"needs a secret id", r.BindSecretID}, cli.Row{"logins from", r.SecretIDBoundCIDRs},
			cli.Row{"uses of a secret id", useLimit(r.SecretIDNumUses)}, cli.Row{"lifetime of a secret id", cli.Seconds(r.SecretIDTTL, "does not expire")},
			cli.Row{"lifetime of a token", cli.Seconds(r.TokenTTL, "the system's default")}, cli.Row{"longest", cli.Seconds(r.TokenMaxTTL, "the system's")},
			cli.Row{"explicit end after", cli.Seconds(r.TokenExplicitMaxTTL, "none")}, cli.Row{"period", cli.Seconds(r.TokenPeriod, "not periodic")},
			cli.Row{"uses of a token", useLimit(r.TokenNumUses)}, cli.Row{"tokens bound to", r.TokenBoundCIDRs}, cli.Row{"token type", r.TokenType},
		))
	})
}

// useLimit formats a use limit, where 0 means unlimited.
func useLimit(n int64) any {
	if n == 0 {
		return "no limit"
	}
	return n
}

func newAppRoleListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the roles", Args: cli.ExactArgs()}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		names, err := appRoleOf(cmd, cl).ListRoles(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func newAppRoleDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "delete ROLE", Short: "delete a role and its secret ids", Args: cli.ExactArgs("ROLE"),
		Long: "Deletes a role and its secret ids. Tokens of its logins stay until they expire, and\ncannot be renewed."}
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		_, readErr := appRoleOf(cmd, cl).ReadRole(ctx, args[0])
		if err := appRoleOf(cmd, cl).DeleteRole(ctx, args[0]); err != nil {
			return err
		}
		return c.PrintDeleted(args[0], "role", readErr)
	})
}

func newAppRoleIDCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "role-id ROLE", Short: "print or set a role id", Args: cli.ExactArgs("ROLE"),
		Long: `Prints the role id, which is not a secret. --set replaces it, and the old id stops
working.`,
	}
	id := cmd.Flags().String("set", "", "the new `id`")
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if cmd.Flags().Changed("set") {
			if err := appRoleOf(cmd, cl).WriteRoleID(ctx, args[0], *id); err != nil {
				return err
			}
		}
		got, err := appRoleOf(cmd, cl).RoleID(ctx, args[0])
		if err != nil {
			return err
		}
		return c.Print(wire.RoleIDData{RoleID: got}, cli.Line(cli.Printable(got)))
	})
}

func newAppRoleLoginCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "login ROLE_ID", Short: "log in and print the token", Args: roleIDArgs,
		Long: `Logs in with a role id and a secret id, which is typed without echo or piped in,
and prints the token. It needs no token.`,
		Example: "  signet approle login \"$ROLE_ID\" < /run/secrets/secret-id",
	}
	none := cmd.Flags().Bool("no-secret-id", false, "log in to a role that does not require a secret id")
	wrapped := cmd.Flags().Bool("wrapped", false, "read a wrapping token that holds the secret id")
	return c.Action(cli.Wrappable(cmd), func(ctx context.Context, args []string) error {
		if *wrapped && *none {
			return cli.Usage(cmd, "--wrapped and --no-secret-id exclude each other")
		}
		if *wrapped {
			cl, token, err := connectWithWrappingToken(ctx, c)
			if err != nil {
				return err
			}
			auth, err := appRoleOf(cmd, cl).LoginWrapped(ctx, args[0], token)
			if err != nil {
				return withWrappingHints(err)
			}
			return printAuth(c, auth)
		}
		var secret client.Secret
		if !*none {
			var err error
			if secret, err = c.ReadSecret(ctx, "secret id"); err != nil {
				return err
			}
		}
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		auth, err := appRoleOf(cmd, cl).Login(ctx, args[0], secret)
		if cli.CodeOf(err) == wire.InvalidCredentials && cli.HasWrappingToken(secret.Reveal()) {
			return cli.WithHints(err, cli.UnwrapHint)
		}
		if err != nil {
			return err
		}
		return printAuth(c, auth)
	})
}

// roleIDArgs accepts a single role id. The secret id is read from stdin.
func roleIDArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 1 {
		// Do not echo the extra argument: it may be the secret id.
		return cli.Usage(cmd, "a secret id is not taken from the command line: type it when asked, or pipe it in")
	}
	return cli.ExactArgs("ROLE_ID")(cmd, args)
}
