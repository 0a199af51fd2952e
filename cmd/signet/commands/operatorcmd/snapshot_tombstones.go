package operatorcmd

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newSnapshotTombstonesCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "tombstones FILE", Short: "save the destructions and revocations that a restore must keep", Args: cli.ExactArgs("FILE"),
		Long: `Writes a tombstone file, which must not exist yet. It lists the keys and versions that
are destroyed, compromised, retired or suspended, the applications and whether they
are blocked, and the JWT revocations. It holds no secrets, and is authenticated so
that it cannot be altered.

A backup has no record of later events, so a restore into an empty data directory
combines it with the newest tombstones. Write them often and store them away from the
cluster. Requires read and sudo on sys/storage/raft/tombstones.`,
		Example: "  signet operator snapshot tombstones $(date +%FT%H%M).tombstones",
	}
	return c.Action(cmd, func(ctx context.Context, args []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		size, err := cli.SaveFile(args[0], func(w io.Writer) error { return cl.Raft().Tombstones(ctx, w) })
		if err != nil {
			return err
		}
		return printSaved(c, args[0], size)
	})
}
