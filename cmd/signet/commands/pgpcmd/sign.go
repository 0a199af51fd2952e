package pgpcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/ProtonMail/go-crypto/openpgp"
	"github.com/ProtonMail/go-crypto/openpgp/packet"
	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// expiryWarning is how long before a certificate expires each signature comes with a warning.
const expiryWarning = 30 * 24 * time.Hour

func newSignCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "sign KEY FILE|-", Short: "make an OpenPGP signature of a file or stdin", Args: cli.ExactArgs("KEY", "FILE or - (stdin)"),
		Long: `Prints a detached OpenPGP signature of a file, or of stdin with -. The file can
have any size, because the command hashes it locally and sends only the hash.

To sign from git or rpmsign, configure them to run signet-gpg instead of gpg.`,
		Example: "  signet pgp sign release app.tar.gz --out app.tar.gz.asc\n  signet pgp sign release Release --clearsign --out InRelease",
	}
	out := outputFlags(c, cmd)
	cleartext := cmd.Flags().Bool("clearsign", false, "write the text together with its signature, as in apt's InRelease file")
	number := versionFlag(cmd, "sign with version `N` (default: the oldest version in use that has a certificate)")
	return onKey(c, cmd, func(ctx context.Context, k key, args []string) error {
		if err := out.check(cmd); err != nil {
			return err
		}
		if *cleartext && (out.binary || out.json) {
			return cli.Usage(cmd, "--clearsign can't be combined with --binary or JSON output")
		}
		s, err := k.dataSigner(ctx, c, number.Value)
		if err != nil {
			return err
		}
		return s.signFile(ctx, args[1], out, *cleartext)
	})
}

// dataSigner returns a signer whose certificate is valid now. Version 0 selects the default.
func (k key) dataSigner(ctx context.Context, c *cli.Env, number int64) (*signer, error) {
	v, err := k.version(ctx, number)
	if err != nil {
		return nil, err
	}
	s, err := k.signer(ctx, v)
	if err != nil {
		return nil, err
	}
	switch at := v.expires(); {
	case at.IsZero():
	case !s.time.Before(at):
		err := fmt.Errorf("the OpenPGP certificate of version %d expired at %s", v.Version, at.Format(time.RFC3339))
		return nil, cli.WithHints(err, k.renewHint(v))
	case at.Sub(s.time) < expiryWarning:
		c.Note("warning: the OpenPGP certificate expires at " + at.Format(time.RFC3339) + "; " + k.renewHint(v))
	}
	return s, nil
}

// signFile writes a detached or cleartext signature of the named file, in constant memory.
func (s *signer) signFile(ctx context.Context, name string, out *output, cleartext bool) error {
	if sameFile(name, out.path) {
		return cli.UsageError("the signature would replace the file that it signs", "choose another name for the output")
	}
	in, err := out.c.OpenInput(name)
	if err != nil {
		return err
	}
	defer in.Close()
	return out.print("signature", func(w io.Writer) (err error) {
		h, kind, data := s.hash.New(), packet.SigTypeBinary, in.Stream(ctx, "hashing")
		if cleartext {
			kind, err = packet.SigTypeText, writeCleartext(w, h, data, s.hash, out.toStdout() && out.c.ToTerminal())
		} else {
			_, err = io.Copy(h, data)
		}
		if err != nil {
			return err
		}
		signature, err := s.sign(ctx, kind, h, nil)
		if err != nil {
			return err
		}
		return out.writePackets(w, openpgp.SignatureType, signature)
	})
}
