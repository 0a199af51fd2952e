package transitcmd

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/devicecmd"
)

// addAdoption lets an import command take a device key instead of its FILE argument.
func addAdoption(c *cli.Env, cmd *cobra.Command) *devicecmd.Adoption {
	adoption := devicecmd.AddAdoptionFlags(c, cmd, cli.NewConfirmer(c, cmd))
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if !adoption.Requested() {
			return cli.ExactArgs("NAME", "FILE")(cmd, args)
		}

		err := adoption.Check(
			"public", "key-version", "allow-rotation", "derived", "convergent", "line-break", "pad-secret",
		)
		if err != nil {
			return err
		}
		if len(args) == 2 {
			return cli.Usage(cmd, "use either FILE or --device, but not both")
		}
		return cli.ExactArgs("NAME")(cmd, args)
	}
	return adoption
}

// adopt confirms an adoption, has write send it, and prints the result.
func adopt(
	ctx context.Context, cmd *cobra.Command, adoption *devicecmd.Adoption, label *importLabel, name string,
	write func(kid wire.String) (wire.KeyData, error),
) error {
	if err := adoption.Confirm(ctx, "key", name); err != nil {
		return err
	}

	key, err := label.send("", write)
	if cli.CodeOf(err) == wire.ApprovalRequired {
		return cli.WithHints(err, "once the request is approved, run this command again")
	}
	if err != nil {
		return adoption.Explain(ctx, err)
	}
	return adoption.Print(key, key.Adoption, keyTable(key, mountOf(cmd)))
}

// deviceOfKey returns a key's device, for a prompt. It returns "" if the key can't be read.
func deviceOfKey(ctx context.Context, t client.Transit, name string) string {
	key, _ := t.ReadKeyNewest(ctx, name, 1)
	return key.Device
}

// deviceOfVersion is like deviceOfKey for one version.
func deviceOfVersion(ctx context.Context, t client.Transit, name string, version int) string {
	key, _ := t.ReadKeyVersion(ctx, name, version)
	return key.Keys[strconv.Itoa(version)].Device
}

// printKeyList prints a list of keys. If any key signs with a device, it adds a column for that.
func printKeyList(
	c *cli.Env, list wire.DetailedList[wire.KeySummary], head cli.Row, cells func(wire.KeySummary) cli.Row,
) error {
	deviceOf := func(k wire.KeySummary) string { return k.Keys[strconv.Itoa(k.DefaultVersion)].Device }
	head, cells = devicecmd.WithColumn(list, head, cells, deviceOf)
	return cli.PrintDetails(c, list, detailsNeedRead, head, cells)
}
