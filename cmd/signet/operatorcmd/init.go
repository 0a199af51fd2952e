package operatorcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newInitCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "init", Short: "initialize a new server, once", Args: cli.ExactArgs(),
		Long: `Initializes a new server and prints the shares and the root token. They cannot be
shown again. The server stays sealed until it is given the threshold number of shares.
A server configured with a "transit" or "exec" seal unseals automatically, and needs
its shares only if that seal is unavailable.`,
	}
	shares := cmd.Flags().Int("shares", 5, "make `N` shares")
	threshold := cmd.Flags().Int("threshold", 3, "any `K` of them unseal the server")
	return c.Action(cmd, func(ctx context.Context, _ []string) error {
		if *shares < 1 || *threshold < 1 || *threshold > *shares {
			return cli.Usage(cmd, fmt.Sprintf("--threshold is between 1 and --shares, not %d of %d", *threshold, *shares))
		}
		cl, err := connectForWrapping(c)
		if err != nil {
			return err
		}
		out, err := initialize(ctx, cl, *shares, *threshold)
		if err != nil {
			return err
		}
		return c.PrintOnce(out, func(w io.Writer) error { return initTable(w, out, *threshold) },
			"nobody can unseal this server: stop it, empty its data directory, start it, and initialize it again")
	})
}

// initialize initializes the server. It requests recovery shares if the server uses auto-unseal,
// and unseal shares otherwise.
func initialize(ctx context.Context, cl *client.Client, shares, threshold int) (*wire.InitResponse, error) {
	quick, cancel := context.WithTimeout(ctx, 30*time.Second) // a short timeout is enough: SealStatus never waits for an external KMS
	defer cancel()
	s, err := cl.Sys().SealStatus(quick)
	if err != nil {
		return nil, err
	}
	if s.RecoverySeal {
		return cl.Sys().InitRecovery(ctx, shares, threshold)
	}
	return cl.Sys().Init(ctx, shares, threshold)
}

func initTable(w io.Writer, out *wire.InitResponse, threshold int) error {
	if len(out.RecoveryKeys) > 0 {
		return recoveryTable(w, out, threshold)
	}
	for i, share := range out.Keys {
		if _, err := fmt.Fprintf(w, "share %d: %s\n", i+1, cli.Printable(share.Reveal())); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, `
root token: %s

These are shown once and kept nowhere. Give each share to a different person, who
keeps it offline. Any %d of the %d shares unseal the server after each start:

  signet operator unseal

Without %d of them, the server's data is lost permanently. The root token may do
everything: keep it offline like a share, and create narrower tokens for daily work.
It cannot be made again.
`, cli.Printable(out.RootToken.Reveal()), threshold, len(out.Keys), threshold)
	return err
}

func recoveryTable(w io.Writer, out *wire.InitResponse, threshold int) error {
	for i, share := range out.RecoveryKeys {
		if _, err := fmt.Fprintf(w, "recovery share %d: %s\n", i+1, cli.Printable(share.Reveal())); err != nil {
			return err
		}
	}
	_, err := fmt.Fprintf(w, `
root token: %s

These are shown once and kept nowhere. The server unseals by itself, as long as the
seal of its configuration answers. Without that, any %d of the %d recovery shares
unseal it:

  signet operator unseal

So give each to a different person, who keeps it offline: without that seal and without %d
of them, the server's data is lost permanently. The root token may do everything: keep
it offline like a share, and create narrower tokens for daily work. It cannot be made
again.
`, cli.Printable(out.RootToken.Reveal()), threshold, len(out.RecoveryKeys), threshold)
	return err
}
