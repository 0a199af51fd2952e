package transitcmd

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
	"github.com/signet-kms/signet/cmd/signet/commands/keyfile"
)

// keyFileHelp describes the FILE argument of the import commands.
const keyFileHelp = `FILE contains a private key in PEM, DER, JWK, or OpenSSH format, or the raw
bytes of a symmetric key. Use - for stdin.

The key is encrypted locally with the server's wrapping key, so it never leaves
this machine in plaintext. Destroy the file after the import, because it is a
copy of the key.

With --public, FILE contains a public key in PEM format. That version can verify
signatures, and with RSA, it can also encrypt. You can add its private key later
with "signet key import-version".`

// readPublicKey reads a PEM public key. It refuses other content, because the file is sent as it is.
func readPublicKey(c *cli.Env, name string) (string, error) {
	return c.ReadPEM(name, "PUBLIC KEY", "make one with: openssl pkey -pubout -in KEY; to import a private key, leave out --public")
}

func newKeyImportCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import NAME FILE --type TYPE [--allow-rotation]", Short: "import an existing key (BYOK)", Args: cli.ExactArgs("NAME", "FILE"),
		Long:    "Imports a key that was generated elsewhere.\n\n" + keyFileHelp + "\n\nThe types are:\n  " + strings.Join(keyTypes(), ", "),
		Example: "  signet key import web web.pem --type ecdsa-p256\n  openssl pkcs8 -topk8 -nocrypt -in old.pem | signet key import web - --type rsa-2048",
	}
	var req wire.KeyImportRequest
	cmd.Flags().Var(algorithmFlag{to: &req.Type, choices: keyTypes()}, "type", "type of the key (required)")
	keys := keyfile.NewReader(c, cmd)
	rotation := cmd.Flags().Bool("allow-rotation", false,
		"allow the server to generate later versions; after the first rotation, you can't import any more versions")
	public := cmd.Flags().Bool("public", false, "import only a public key")
	cli.AddBoolFlag(cmd, &req.Derived, "derived", "derive a separate key for each request's context")
	cli.AddBoolFlag(cmd, &req.ConvergentEncryption, "convergent",
		"with --derived, encrypt equal plaintexts to equal ciphertexts")
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, args []string) error {
		if req.Type == "" {
			return cli.Usage(cmd, "--type is missing: "+strings.Join(keyTypes(), ", "))
		}
		var err error
		if *public {
			keys.NoteUnused()
			var text string
			text, err = readPublicKey(c, args[1])
			req.PublicKey = wire.StringOf(text)
		} else {
			req.KeyImport, _, err = keys.Wrap(ctx, t, args[1], keyfile.Symmetric(req.Type))
		}
		if err != nil {
			return err
		}
		req.AllowRotation = wire.BoolOf(*rotation)
		key, err := t.ImportKey(ctx, args[0], req)
		if err != nil {
			return err
		}
		if !*public {
			keyfile.NoteImported(c, args[1])
		}
		return c.Print(key, keyTable(key))
	})
}

func newKeyImportVersionCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import-version NAME FILE", Short: "import a new version of an imported key", Args: cli.ExactArgs("NAME", "FILE"),
		Long: `Imports a new version of an imported key, which signs and encrypts from then on.

If you import the private key of a version that has only a public key, the
command adds the private key to that version instead. This applies to the latest
version, or to the one in --key-version.

` + keyFileHelp,
		Example: "  signet key import-version web next.pem",
	}
	keys := keyfile.NewReader(c, cmd)
	public := cmd.Flags().Bool("public", false, "import only a public key")
	version := cmd.Flags().Int("key-version", 0, "add the private key to version `N`, which has only a public key")
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, args []string) error {
		switch completes := cmd.Flags().Changed("key-version"); {
		case completes && *version <= 0:
			return cli.Usage(cmd, "--key-version must be positive")
		case completes && *public:
			return cli.Usage(cmd, "--key-version takes a private key, and cannot be used with --public")
		case *public:
			keys.NoteUnused()
			return importPublicVersion(ctx, c, t, args[0], args[1])
		}
		old, err := t.ReadKey(ctx, args[0])
		if err != nil {
			return err
		}
		wrapped, _, err := keys.Wrap(ctx, t, args[1], keyfile.Symmetric(old.Type))
		if err != nil {
			return err
		}
		var key wire.KeyData
		if *version != 0 {
			key, err = t.CompleteKeyVersion(ctx, args[0], *version, wrapped)
		} else {
			key, err = t.ImportKeyVersion(ctx, args[0], wrapped)
		}
		if err != nil {
			return err
		}
		keyfile.NoteImported(c, args[1])
		return c.Print(key, keyTable(key))
	})
}

func importPublicVersion(ctx context.Context, c *cli.Env, t client.Transit, name, file string) error {
	text, err := readPublicKey(c, file)
	if err != nil {
		return err
	}
	key, err := t.ImportPublicKeyVersion(ctx, name, text)
	if err != nil {
		return err
	}
	return c.Print(key, keyTable(key))
}
