package transitcmd

import (
	"cmp"
	"context"
	"strconv"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// listDetails prints a line for each key, with the state and the count of its default version.
func listDetails(ctx context.Context, c *cli.Env, t client.Transit) error {
	list, err := t.ListKeyDetails(ctx)
	if err != nil {
		return err
	}
	head := cli.Row{"NAME", "TYPE", "LATEST", "IN USE", "STATE", "ENCRYPTIONS", "ROTATES EVERY", "ISSUER", "OWNER", "TAGS"}
	return cli.PrintDetails(c, list, "they need the read capability on the key's path", head, func(k wire.KeySummary) cli.Row {
		inUse := strconv.Itoa(k.DefaultVersion)
		v := k.VersionInfo[inUse]
		return cli.Row{k.FullType(), k.LatestVersion, inUse, cmp.Or(k.VersionStates[inUse], v.State), encryptions(v), cli.Seconds(k.AutoRotatePeriod, "never"), k.Issuer, k.Owner, tagList(k.Tags)}
	})
}
