package authcmd

import (
	"context"
	"strings"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func listApplicationDetails(ctx context.Context, c *cli.Env, cl *client.Client) error {
	list, err := cl.Application().ListDetails(ctx)
	if err != nil {
		return err
	}
	head := cli.Row{"NAME", "STATE", "OWNER", "POLICIES", "ROLES", "FIRST LOGIN"}
	return cli.PrintDetails(c, list, "you need the read capability on identity/applications/NAME", head, func(a wire.ApplicationData) cli.Row {
		return cli.Row{a.State, a.Owner, a.Policies, a.Roles, optionalTime(a.Activated)}
	})
}

func listTokenDetails(ctx context.Context, c *cli.Env, cl *client.Client) error {
	list, err := cl.Token().AccessorDetails(ctx)
	if err != nil {
		return err
	}
	why := "these tokens have expired"
	if len(list.KeyInfo) == 0 {
		why = "you need the update capability on auth/token/lookup-accessor, and expired tokens have no details"
	}
	head := cli.Row{"ACCESSOR", "DISPLAY NAME", "APPLICATION", "POLICIES", "CREATED", "EXPIRES", "ROLE"}
	return cli.PrintDetails(c, list, why, head, func(t wire.TokenData) cli.Row {
		return cli.Row{t.DisplayName, t.Application, t.Policies, t.IssueTime, optionalTime(t.ExpireTime), roleOf(t)}
	})
}

// roleOf returns the role that a token was issued under, or "". It trusts only the metadata of a login, because
// whoever creates any other token chooses its metadata.
func roleOf(t wire.TokenData) string {
	if strings.HasPrefix(t.Path, "auth/token/") {
		return t.Role
	}
	return t.Meta["role_name"]
}
