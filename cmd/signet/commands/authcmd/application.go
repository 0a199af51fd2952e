package authcmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newApplicationCommand(c *cli.Env) *cobra.Command {
	return cli.Group("application", "register, show, block and delete applications",
		newApplicationWriteCommand(c), newApplicationReadCommand(c), newApplicationListCommand(c),
		newApplicationBlockCommand(c), newApplicationUnblockCommand(c), newApplicationDeleteCommand(c))
}

func newApplicationWriteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "write NAME", Short: "register or change an application", Args: cli.ExactArgs("NAME"),
		Long: `Registers an application, or updates the given fields of an existing one. An
application is a service that requests tokens and signatures. It logs in through the
roles that refer to it; see "signet approle". At each login, its policies are added to
the role's.`,
		Example: `  signet application write web --owner team-a --policy signer --metadata tenant=acme
  signet approle write web --application web`,
	}
	f := cmd.Flags()
	var req wire.ApplicationRequest
	owner := f.String("owner", "", "`name` of the responsible person or team")
	description := f.String("description", "", "free-form `text` describing the application")
	policies := f.StringSlice("policy", nil, "`policy` for its tokens (repeatable)")
	metadata := cli.AddPairsFlag(cmd, "metadata", "`name=value` for use in claim templates; replaces all existing metadata")
	addFileFlag(cmd, "application")
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, args []string) error {
		cli.SetIfChanged(f.Changed("owner"), &req.Owner, wire.StringOf(*owner))
		cli.SetIfChanged(f.Changed("description"), &req.Description, wire.StringOf(*description))
		cli.SetIfChanged(f.Changed("policy"), &req.Policies, append(wire.StringList{}, *policies...)) // the list is never nil, so that --policy "" sends [] and removes all policies
		cli.SetIfChanged(len(metadata) > 0, &req.Metadata, wire.Map(metadata))
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if req, err = withFile(c, cmd, req, func() (wire.ApplicationData, error) { return cl.Application().Read(ctx, args[0]) }); err != nil {
			return err
		}
		if err := cl.Application().Write(ctx, args[0], req); err != nil {
			return err
		}
		return c.Print(map[string]string{"written": args[0]}, cli.Line("written: "+cli.Printable(args[0])))
	})
}

func newApplicationReadCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "read NAME", Short: "show an application", Args: cli.ExactArgs("NAME")}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		a, err := cl.Application().Read(ctx, args[0])
		if err != nil {
			return err
		}
		return c.Print(a, cli.Columns(applicationRows(a)...))
	})
}

func applicationRows(a wire.ApplicationData) []cli.Row {
	rows := []cli.Row{
		{"name", a.Name}, {"state", a.State}, {"owner", a.Owner}, {"description", a.Description}, {"policies", a.Policies},
		{"metadata", metaText(a.Metadata)}, {"roles", a.Roles}, {"registered", a.Created}, {"first login", optionalTime(a.Activated)},
	}
	if a.Blocked != nil {
		rows = append(rows, cli.Row{"blocked", *a.Blocked}, cli.Row{"because", a.Reason})
	}
	return rows
}

// optionalTime returns a table cell for an optional time.
func optionalTime(at *time.Time) any {
	if at == nil {
		return "never"
	}
	return *at
}

func newApplicationListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the applications", Args: cli.ExactArgs()}
	detail := cmd.Flags().Bool("detail", false, "show each application's state, owner, policies and roles")
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if *detail {
			return listApplicationDetails(ctx, c, cl)
		}
		names, err := cl.Application().List(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func newApplicationBlockCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "block NAME --reason TEXT", Short: "refuse all requests from an application", Args: cli.ExactArgs("NAME"),
		Long: `Refuses the application's tokens, logins and credentials, starting with the next
request. The reason is recorded and included in the error that callers get.`,
	}
	reason := cmd.Flags().String("reason", "", "`text` explaining the block (required)")
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, args []string) error {
		if *reason == "" {
			return cli.Usage(cmd, "--reason is missing")
		}
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if err := cl.Application().Block(ctx, args[0], *reason); err != nil {
			return err
		}
		return c.Print(map[string]string{"blocked": args[0]}, cli.Line("blocked: "+cli.Printable(args[0])))
	})
}

func newApplicationUnblockCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "unblock NAME", Short: "unblock an application", Args: cli.ExactArgs("NAME"),
		Long: "Unblocks an application. Its unexpired tokens become valid again."}
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if err := cl.Application().Unblock(ctx, args[0]); err != nil {
			return err
		}
		return c.Print(map[string]string{"unblocked": args[0]}, cli.Line("unblocked: "+cli.Printable(args[0])))
	})
}

func newApplicationDeleteCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "delete NAME", Short: "delete an application", Args: cli.ExactArgs("NAME"),
		Long: "Deletes an application and revokes its tokens. No role may still refer to it."}
	return c.Action(cli.Idempotent(cmd), func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		_, readErr := cl.Application().Read(ctx, args[0])
		if err := cl.Application().Delete(ctx, args[0]); err != nil {
			return err
		}
		return c.PrintDeleted(args[0], "application", readErr)
	})
}
