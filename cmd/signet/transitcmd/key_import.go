package transitcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/keyfile"
)

// keyFileHelp describes the FILE argument of the import commands.
const keyFileHelp = `FILE holds a private key in PEM, DER, JWK or OpenSSH format, or the raw bytes of a
symmetric key. Use - for stdin.

The key is encrypted locally with the server's wrapping key and never leaves this
machine in the clear. Destroy the file after the import: it is a copy of the key.`

func newKeyImportCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import NAME FILE --type TYPE [--allow-rotation]", Short: "import an existing key", Args: cli.ExactArgs("NAME", "FILE"),
		Long:    "Imports a key that was generated elsewhere.\n\n" + keyFileHelp + "\n\nThe types are:\n  " + strings.Join(keyTypes(), ", "),
		Example: "  signet key import web web.pem --type ecdsa-p256\n  openssl pkcs8 -topk8 -nocrypt -in old.pem | signet key import web - --type rsa-2048",
	}
	var req wire.KeyImportRequest
	cmd.Flags().Var(cli.ChoiceFlag{To: &req.Type, Choices: keyTypes()}, "type", "type of the key (required)")
	keys := keyfile.NewReader(c, cmd)
	rotation := cmd.Flags().Bool("allow-rotation", false, "let the server generate later versions; once it has, no more can be imported")
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, args []string) error {
		if req.Type == "" {
			return cli.Usage(cmd, "--type is missing: "+strings.Join(keyTypes(), ", "))
		}
		var err error
		if req.KeyImport, _, err = keys.Wrap(ctx, t, args[1], keyfile.Symmetric(req.Type)); err != nil {
			return err
		}
		req.AllowRotation = wire.BoolOf(*rotation)
		key, err := t.ImportKey(ctx, args[0], req)
		if err != nil {
			return err
		}
		keyfile.NoteImported(c, args[1])
		return c.Print(key, keyTable(key))
	})
}

func newKeyImportVersionCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import-version NAME FILE", Short: "import a new version of an imported key", Args: cli.ExactArgs("NAME", "FILE"),
		Long:    "Imports a new version of an imported key. It signs and encrypts from now on.\n\n" + keyFileHelp,
		Example: "  signet key import-version web next.pem",
	}
	keys := keyfile.NewReader(c, cmd)
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, args []string) error {
		old, err := t.ReadKey(ctx, args[0])
		if err != nil {
			return err
		}
		wrapped, _, err := keys.Wrap(ctx, t, args[1], keyfile.Symmetric(old.Type))
		if err != nil {
			return err
		}
		key, err := t.ImportKeyVersion(ctx, args[0], wrapped)
		if err != nil {
			return err
		}
		keyfile.NoteImported(c, args[1])
		return c.Print(key, keyTable(key))
	})
}
