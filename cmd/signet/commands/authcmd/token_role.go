package authcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newTokenRoleCommand(c *cli.Env) *cobra.Command {
	return cli.Group("role", "write, read, list and delete token roles",
		newTokenRoleWriteCommand(c), newTokenRoleReadCommand(c), newTokenRoleListCommand(c), newTokenRoleDeleteCommand(c))
}

func newTokenRoleWriteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write NAME", Short: "create or update a token role", Args: cli.ExactArgs("NAME"),
		Long: `Creates a token role, or updates the given fields of an existing one. Existing tokens
are not affected.

Anyone with update on auth/token/create/NAME can obtain the policies that the role
allows by name or pattern, even without holding them. If the role lists none, tokens
get the caller's policies. Disallowed policies are never granted.`,
		Example: `  signet token role write ci --allowed-policy deploy --period 1h --orphan
  signet token role write once --allowed-policy-glob 'team-*' --num-uses 1 --bound-cidr 10.0.0.0/8
  signet token role write jobs --allowed-policy deploy --token-type batch --orphan --renewable=false --ttl 15m`,
	}
	f := cmd.Flags()
	var req wire.TokenRoleRequest
	f.Var(cli.DurationFlag{To: &req.TokenTTL}, "ttl", "token lifetime if none is requested")
	f.Var(cli.DurationFlag{To: &req.TokenPeriod}, "period", "lifetime granted by each renewal (0: not periodic)")
	f.Var(cli.DurationFlag{To: &req.TokenExplicitMaxTTL}, "explicit-max-ttl", "maximum lifetime including renewals (0: none)")
	lists := map[string]*wire.StringList{
		"allowed-policy": &req.AllowedPolicies, "disallowed-policy": &req.DisallowedPolicies,
		"allowed-policy-glob": &req.AllowedPoliciesGlob, "disallowed-policy-glob": &req.DisallowedPoliciesGlob,
		"bound-cidr": &req.TokenBoundCIDRs,
	}
	f.StringSlice("allowed-policy", nil, "`policy` that the role grants (repeatable)")
	f.StringSlice("allowed-policy-glob", nil, "`pattern` of policies that the role grants, with * for any text")
	f.StringSlice("disallowed-policy", nil, "`policy` that the role never grants")
	f.StringSlice("disallowed-policy-glob", nil, "`pattern` of policies that the role never grants")
	f.StringSlice("bound-cidr", nil, "`address` or prefix that the tokens may be used from")
	numUses := f.Int("num-uses", 0, "maximum `number` of requests per token (0: no limit)")
	suffix := f.String("path-suffix", "", "`text` appended to the tokens' creation path")
	typ := cli.AddNonEmptyFlag(cmd, "token-type", "`type` of the tokens: service or batch, or default-service or default-batch to let the creator choose")
	orphan := f.Bool("orphan", false, "create tokens that survive revocation of their creator's token")
	renewable := f.Bool("renewable", true, "allow the tokens to be renewed")
	noDefault := f.Bool("no-default-policy", false, "do not attach the default policy")
	addFileFlag(cmd, "token role")
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		if err := cli.SetLists(cmd, lists); err != nil {
			return err
		}
		cli.SetIfChanged(f.Changed("num-uses"), &req.TokenNumUses, wire.IntOf(*numUses))
		cli.SetIfChanged(f.Changed("path-suffix"), &req.PathSuffix, wire.StringOf(*suffix))
		cli.SetIfChanged(f.Changed("token-type"), &req.TokenType, wire.StringOf(*typ))
		cli.SetIfChanged(f.Changed("orphan"), &req.Orphan, wire.BoolOf(*orphan))
		cli.SetIfChanged(f.Changed("renewable"), &req.Renewable, wire.BoolOf(*renewable))
		cli.SetIfChanged(f.Changed("no-default-policy"), &req.TokenNoDefaultPolicy, wire.BoolOf(*noDefault))
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if req, err = withFile(c, cmd, req, func() (wire.TokenRoleData, error) { return cl.Token().ReadRole(ctx, args[0]) }); err != nil {
			return err
		}
		if err := cl.Token().WriteRole(ctx, args[0], req); err != nil {
			return err
		}
		return c.Print(map[string]string{"written": args[0]}, cli.Line("written: "+cli.Printable(args[0])))
	})
}

func newTokenRoleReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read NAME", Short: "show a token role", Args: cli.ExactArgs("NAME")}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		role, err := cl.Token().ReadRole(ctx, args[0])
		if err != nil {
			return err
		}
		return c.Print(role, cli.Columns(roleRows(role)...))
	})
}

func roleRows(r wire.TokenRoleData) []cli.Row {
	allowed := append(append([]string{}, r.AllowedPolicies...), r.AllowedPoliciesGlob...)
	if len(allowed) == 0 {
		allowed = []string{"the creator's policies"}
	}
	return []cli.Row{
		{"name", r.Name},
		{"gives policies", allowed},
		{"never gives", append(append([]string{}, r.DisallowedPolicies...), r.DisallowedPoliciesGlob...)},
		{"adds default", !r.TokenNoDefaultPolicy},
		{"token type", r.TokenType},
		{"lifetime", cli.Seconds(r.TokenTTL, "as asked")},
		{"period", cli.Seconds(r.TokenPeriod, "not periodic")},
		{"explicit end after", cli.Seconds(r.TokenExplicitMaxTTL, "none")},
		{"uses", uses(r.TokenNumUses)},
		{"renewable", r.Renewable},
		{"orphan", r.Orphan},
		{"bound to", r.TokenBoundCIDRs},
		{"path", fmt.Sprintf("auth/token/create/%s%s", r.Name, suffixText(r.PathSuffix))},
	}
}

func suffixText(suffix string) string {
	if suffix == "" {
		return ""
	}
	return "/" + suffix
}

func newTokenRoleListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the token roles", Args: cli.ExactArgs()}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		names, err := cl.Token().ListRoles(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func newTokenRoleDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "delete NAME", Short: "delete a token role", Args: cli.ExactArgs("NAME"),
		Long: "Deletes a token role. Tokens created with it stay valid."}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		_, readErr := cl.Token().ReadRole(ctx, args[0])
		if err := cl.Token().DeleteRole(ctx, args[0]); err != nil {
			return err
		}
		return c.PrintDeleted(args[0], "token role", readErr)
	})
}
