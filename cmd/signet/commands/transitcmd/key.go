package transitcmd

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// NewKeyCommand returns "signet key".
func NewKeyCommand(c *cli.Env) *cobra.Command {
	return cli.Group("key", "create, import, list, read, rotate, configure, trim and delete keys",
		newKeyCreateCommand(c), newKeyImportCommand(c), newKeyImportVersionCommand(c), newKeyListCommand(c), newKeyReadCommand(c),
		newKeyRotateCommand(c), newKeyConfigCommand(c),
		newKeyTrimCommand(c), newKeyDeleteCommand(c), newKeyUndeleteCommand(c), newKeyStateCommand(c), newKeyUpsertCommand(c),
		newKeyRestoreCommand(c), newKeyCSRCommand(c), newKeySetCertificateCommand(c), newKeyCertificateCommand(c))
}

// keyTypes returns the key types that the server supports.
func keyTypes() []string {
	return []string{
		wire.KeyECDSAP256, wire.KeyECDSAP384, wire.KeyECDSAP521, wire.KeyEd25519,
		wire.KeyRSA2048, wire.KeyRSA3072, wire.KeyRSA4096, wire.KeyAES256GCM,
		wire.KeyAES128GCM, wire.KeyChaCha20, wire.KeyXChaCha20, wire.KeyHMAC,
		wire.KeyMLDSA44, wire.KeyMLDSA65, wire.KeyMLDSA87,
	}
}

// onKey sets up a command whose only argument is a key name. The command runs the callback and
// prints the key that the callback returns.
func onKey(c *cli.Env, cmd *cobra.Command, do func(ctx context.Context, t client.Transit, name string) (wire.KeyData, error)) *cobra.Command {
	cmd.Args = cli.ExactArgs("NAME")
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, args []string) error {
		key, err := do(ctx, t, args[0])
		if err != nil {
			return err
		}
		return c.Print(key, keyTable(key))
	})
}

func newKeyCreateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "create NAME --type TYPE", Short: "create a key",
		Long:    "Creates a key. The types are:\n  " + strings.Join(keyTypes(), ", "),
		Example: "  signet key create web --type ecdsa-p256",
	}
	var req wire.KeyCreateRequest
	cmd.Flags().Var(algorithmFlag{to: &req.Type, choices: append(keyTypes(), mldsaFamily)}, "type", "type of the key (required)")
	cmd.Flags().Var(cli.DurationFlag{To: &req.AutoRotatePeriod}, "auto-rotate-period", "make a new version this often, such as 30d")
	cli.AddBoolFlag(cmd, &req.Derived, "derived", "derive a key for the --context of each operation (ciphers and ed25519)")
	cli.AddBoolFlag(cmd, &req.ConvergentEncryption, "convergent", "with --derived: equal plaintexts in one context give equal ciphertexts")
	cmd.Flags().Var(cli.ChoiceFlag{To: &req.ParameterSet.Value, Choices: []string{"44", "65", "87"}}, "parameter-set", "with --type ml-dsa: 44, 65 or 87")
	labels := labelFlags(cmd, &req.KeyLabels)
	size := cmd.Flags().Int("key-size", 0, "with --type hmac: `bytes` of the key, 32 (default) to 512")
	return onKey(c, cli.Idempotent(cmd), func(ctx context.Context, t client.Transit, name string) (wire.KeyData, error) {
		if req.Type == "" {
			return wire.KeyData{}, cli.Usage(cmd, "--type is missing: "+strings.Join(keyTypes(), ", "))
		}
		if err := applyParameterSet(cmd, &req); err != nil {
			return wire.KeyData{}, err
		}
		if req.ConvergentEncryption.Value && !req.Derived.Value {
			return wire.KeyData{}, cli.Usage(cmd, "--convergent requires --derived")
		}
		if cmd.Flags().Changed("key-size") {
			if req.Type != wire.KeyHMAC {
				return wire.KeyData{}, cli.Usage(cmd, "--key-size requires --type hmac")
			}
			req.KeySize = wire.IntOf(*size)
		}
		labels()
		key, err := t.CreateKey(ctx, name, req)
		if err == nil && key.FullType() != req.Type {
			// The key already exists with a different type, and the server only warns about that.
			// Fail, so that the user does not assume the key has the requested type.
			err = fmt.Errorf("the key %s exists already and is of type %s", name, key.FullType())
		}
		if err == nil && req.KeySize.Set && int64(key.KeySize) != req.KeySize.Value {
			err = fmt.Errorf("the key %s exists already and has %d bytes", name, key.KeySize)
		}
		if err == nil && (key.Derived != req.Derived.Value || key.ConvergentEncryption.Value != req.ConvergentEncryption.Value) {
			err = fmt.Errorf("the key %s exists already, with derived=%t and convergent=%t", name, key.Derived, key.ConvergentEncryption.Value)
		}
		return key, err
	})
}

// mldsaFamily is Vault's name for the ML-DSA types, which differ in their parameter set.
const mldsaFamily = "ml-dsa"

// applyParameterSet checks --parameter-set against --type, and turns ml-dsa into a full type name.
func applyParameterSet(cmd *cobra.Command, req *wire.KeyCreateRequest) error {
	set := req.ParameterSet.Value
	switch full := mldsaFamily + "-" + set; {
	case set == "" && req.Type == mldsaFamily:
		return cli.Usage(cmd, "--type ml-dsa requires --parameter-set: 44, 65 or 87")
	case set == "":
	case req.Type != mldsaFamily && req.Type != full:
		return cli.Usage(cmd, "--parameter-set requires --type ml-dsa")
	default:
		req.Type, req.ParameterSet = full, wire.StringOf(set)
	}
	return nil
}

func newKeyListCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "list", Short: "list the keys", Args: cli.ExactArgs()}
	deleted := cmd.Flags().Bool("deleted", false, "list deleted keys that can still be undeleted")
	detail := cmd.Flags().Bool("detail", false, "show each key's type, versions, state, encryptions, owner and tags")
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, _ []string) error {
		if *deleted && *detail {
			return cli.Usage(cmd, "--detail cannot be used with --deleted")
		}
		if *detail {
			return listDetails(ctx, c, t)
		}
		if *deleted {
			return listDeleted(ctx, c, t)
		}
		names, err := t.ListKeys(ctx)
		if err != nil {
			return err
		}
		return c.Print(wire.Keys{Keys: names}, cli.Lines(names))
	})
}

func newKeyRotateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{Use: "rotate NAME", Short: "make a new version of a key",
		Long: `Creates a new version of a key. It signs and encrypts from now on, or after the key's
lead time if one is set. Older versions still verify and decrypt.`}
	return onKey(c, cli.Idempotent(cmd), func(ctx context.Context, t client.Transit, name string) (wire.KeyData, error) {
		return t.RotateKey(ctx, name)
	})
}

func newKeyConfigCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "config NAME", Short: "change the settings of a key",
		Example: "  signet key config web --min-decryption-version 2\n  signet key config web --deletion-allowed",
	}
	f := cmd.Flags()
	var req wire.KeyConfigRequest
	decryption := f.Int("min-decryption-version", 0, "versions below `N` neither decrypt nor verify")
	encryption := f.Int("min-encryption-version", 0, "versions below `N` neither encrypt nor sign (0: only the latest)")
	deletion := f.Bool("deletion-allowed", false, "the key may be deleted")
	f.Var(cli.DurationFlag{To: &req.AutoRotatePeriod}, "auto-rotate-period", "make a new version this often, such as 30d (0: never)")
	f.Var(cli.DurationFlag{To: &req.RotationLeadTime}, "rotation-lead-time", "delay before a new version starts signing, such as 10m (0: none)")
	labels := labelFlags(cmd, &req.KeyLabels)
	noTags := f.Bool("no-tags", false, "remove all tags")
	return onKey(c, cli.Idempotent(cmd), func(ctx context.Context, t client.Transit, name string) (wire.KeyData, error) {
		labelled := labels()
		if *noTags && req.Tags != nil {
			return wire.KeyData{}, cli.Usage(cmd, "--tag and --no-tags are mutually exclusive")
		}
		cli.SetIfChanged(*noTags, &req.Tags, &wire.Map{})
		cli.SetIfChanged(f.Changed("min-decryption-version"), &req.MinDecryptionVersion, wire.IntOf(*decryption))
		cli.SetIfChanged(f.Changed("min-encryption-version"), &req.MinEncryptionVersion, wire.IntOf(*encryption))
		cli.SetIfChanged(f.Changed("deletion-allowed"), &req.DeletionAllowed, wire.BoolOf(*deletion))
		if req.MinDecryptionVersion.IsZero() && req.MinEncryptionVersion.IsZero() && req.DeletionAllowed.IsZero() && req.AutoRotatePeriod.IsZero() && req.RotationLeadTime.IsZero() && !labelled && !*noTags {
			return wire.KeyData{}, cli.Usage(cmd, "give at least one setting to change")
		}
		return t.ConfigureKey(ctx, name, req)
	})
}

// labelFlags adds --description, --owner and --tag. The function that it returns completes to, and reports
// whether one was given.
func labelFlags(cmd *cobra.Command, to *wire.KeyLabels) func() bool {
	cmd.Flags().Var(cli.StringFlag{To: &to.Description}, "description", "what the key is for")
	cmd.Flags().Var(cli.StringFlag{To: &to.Owner}, "owner", "whom to ask about the key")
	tags := cli.AddPairsFlag(cmd, "tag", "tags as name=value; may be repeated, and replaces all earlier tags")
	return func() bool {
		cli.SetIfChanged(len(tags) != 0, &to.Tags, new(wire.Map(tags)))
		return to.Description.Set || to.Owner.Set || to.Tags != nil
	}
}

// tagList returns tags as sorted name=value pairs.
func tagList(tags map[string]string) (pairs []string) {
	for _, name := range slices.Sorted(maps.Keys(tags)) {
		pairs = append(pairs, name+"="+tags[name])
	}
	return pairs
}

// listDeleted prints the keys that can be undeleted.
func listDeleted(ctx context.Context, c *cli.Env, t client.Transit) error {
	keys, err := t.DeletedKeys(ctx)
	if err != nil {
		return err
	}
	slices.Sort(keys.Keys)
	return c.Print(keys, cli.DeletedTable(keys))
}
