package operatorcmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newRotateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate", Short: "rotate the barrier key", Args: cli.ExactArgs(),
		Long: `Creates a new version of the barrier key, which encrypts everything the server stores.
Data encrypted with older versions stays readable. Shares, keys and tokens do not
change. The server also rotates automatically after 90 days; see rotate-config.`,
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if err := cl.Sys().RotateBarrier(ctx); err != nil {
			return err
		}
		return c.Print(map[string]bool{"rotated": true}, cli.Line("rotated"))
	})
}

func newKeyStatusCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "key-status", Short: "show the active barrier key version", Args: cli.ExactArgs(),
		Long: `Shows the active version ("term") of the barrier key, when it became active, and how
many changes it has encrypted.`,
	}
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		st, err := cl.Sys().BarrierStatus(ctx)
		if err != nil {
			return err
		}
		return c.Print(st, cli.Columns(
			cli.Row{"term", st.Term},
			cli.Row{"active since", st.InstallTime},
			cli.Row{"changes sealed", st.Encryptions},
		))
	})
}

func newRotateConfigCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rotate-config", Short: "show or configure automatic barrier key rotation", Args: cli.ExactArgs(),
		Long: `Shows the settings for automatic barrier key rotation, after applying any flags. The
key is rotated when it reaches an age or has encrypted a number of changes.`,
		Example: "  signet operator rotate-config\n  signet operator rotate-config --interval 30d --max-operations 1000000",
	}
	var req wire.RotationRequest
	f := cmd.Flags()
	enabled := f.Bool("enabled", true, "rotate automatically")
	operations := f.Int("max-operations", 0, "rotate after `N` changes, at least 1000")
	f.Var(cli.DurationFlag{To: &req.Interval}, "interval", "rotate at this age, such as 30d (0: never by age)")
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		if f.Changed("enabled") {
			req.Enabled = wire.BoolOf(*enabled)
		}
		if f.Changed("max-operations") {
			req.MaxOperations = wire.IntOf(*operations)
		}
		cl, err := c.Connect()
		if err != nil {
			return err
		}
		if req != (wire.RotationRequest{}) {
			if err := cl.Sys().ConfigureRotation(ctx, req); err != nil {
				return err
			}
		}
		r, err := cl.Sys().Rotation(ctx)
		if err != nil {
			return err
		}
		return c.Print(r, cli.Columns(
			cli.Row{"rotates by itself", r.Enabled},
			cli.Row{"at the age of", cli.Seconds(r.Interval, "never")},
			cli.Row{"after changes", fmt.Sprint(r.MaxOperations)},
		))
	})
}
