package transitcmd

import (
	"bytes"
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

func newKeyCSRCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "csr NAME [--template FILE]", Short: "make a certificate request for a key", Args: cli.ExactArgs("NAME"),
		Long: `Prints a certificate request (PKCS #10, PEM) that the key has signed. Its subject and
extensions come from the template, a request that was made with any key.`,
		Example: "  openssl req -new -newkey ed25519 -nodes -keyout /dev/null -subj /CN=web | signet key csr web --template -",
	}
	template := cmd.Flags().String("template", "", "`FILE` with a certificate request in PEM, or - for stdin (default: an empty subject)")
	return onVersion(c, cmd, func(ctx context.Context, t client.Transit, args []string, version int) (err error) {
		var text string
		if cmd.Flags().Changed("template") {
			if text, err = readPEM(c, *template, "CERTIFICATE REQUEST", "make one with: openssl req -new"); err != nil {
				return err
			}
		}
		out, err := t.SignCSR(ctx, args[0], wire.CSRRequest{Version: wire.IntOf(version), CSR: wire.StringOf(text)})
		if err != nil {
			return err
		}
		return c.Print(out, verbatim(out.CSR))
	})
}

func newKeySetCertificateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set-certificate NAME FILE", Short: "store the certificate chain of a key", Args: cli.ExactArgs("NAME", "FILE"),
		Long: `Stores a certificate chain with a key version, in place of any earlier one. FILE holds
PEM, with the key's own certificate first. Use - for stdin.`,
		Example: "  signet key set-certificate web fullchain.pem",
	}
	return onVersion(c, cli.Idempotent(cmd), func(ctx context.Context, t client.Transit, args []string, version int) error {
		text, err := readPEM(c, args[1], "CERTIFICATE", "give the file that the CA issued, which often ends in .crt or .pem")
		if err != nil {
			return err
		}
		out, err := t.SetCertificate(ctx, args[0], wire.CertificateRequest{Version: wire.IntOf(version), CertificateChain: wire.StringOf(text)})
		if err != nil {
			return err
		}
		return c.Print(out, cli.Line("the certificate chain of "+args[0]+" is stored"))
	})
}

func newKeyCertificateCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "certificate NAME", Short: "print the certificate chain of a key", Args: cli.ExactArgs("NAME"),
		Long: "Prints the certificate chain that set-certificate stored, as PEM.",
	}
	return onVersion(c, cmd, func(ctx context.Context, t client.Transit, args []string, version int) error {
		chain, err := t.CertificateChain(ctx, args[0], version)
		if err != nil {
			return err
		}
		return c.Print(map[string]string{"certificate_chain": chain}, verbatim(chain))
	})
}

// onVersion is onTransit with the flag --key-version. Its default, 0, selects the version that signs.
func onVersion(c *cli.Env, cmd *cobra.Command, do func(ctx context.Context, t client.Transit, args []string, version int) error) *cobra.Command {
	version := cmd.Flags().Int("key-version", 0, "use version `N` (default: the signing version)")
	return onTransit(c, cmd, func(ctx context.Context, t client.Transit, args []string) error {
		if *version < 0 {
			return cli.Usage(cmd, "--key-version must not be negative")
		}
		return do(ctx, t, args, *version)
	})
}

// readPEM returns the text of a file that has a PEM block with the given label, and no private key.
func readPEM(c *cli.Env, name, label, hint string) (string, error) {
	raw, err := c.ReadInput(name, cli.MaxInput)
	if err != nil {
		return "", err
	}
	defer clear(raw)
	text, err := savedtext.Decode(raw)
	switch {
	case bytes.Contains(text, []byte("PRIVATE KEY-----")):
		return "", cli.UsageError(cli.InputName(name)+" holds a private key, and was not sent", "give a file with only "+label+" blocks")
	case err != nil && bytes.HasPrefix(raw, []byte{0x30}): // an ASN.1 SEQUENCE
		tool := map[string]string{"PUBLIC KEY": "pkey -pubin", "CERTIFICATE": "x509", "CERTIFICATE REQUEST": "req"}[label]
		return "", cli.UsageError(cli.InputName(name)+" seems to be DER, not PEM", "convert it with: openssl "+tool+" -inform DER -in FILE")
	case label == "PUBLIC KEY" && !bytes.Contains(text, []byte(label)) && bytes.Contains(text, []byte("CERTIFICATE-----")):
		return "", cli.UsageError(cli.InputName(name)+" holds a certificate", "take its public key with: openssl x509 -pubkey -noout -in FILE")
	case label == "CERTIFICATE" && !bytes.Contains(text, []byte(label+"-----")) && bytes.Contains(text, []byte("REQUEST-----")):
		return "", cli.UsageError(cli.InputName(name)+" holds a certificate request, not a certificate", hint)
	case label == "CERTIFICATE" && bytes.Contains(text, []byte("BEGIN PKCS7-----")):
		return "", cli.UsageError(cli.InputName(name)+" holds a PKCS #7 bundle", "convert it with: openssl pkcs7 -print_certs -in FILE")
	case label == "PUBLIC KEY" && (bytes.HasPrefix(text, []byte("ssh-")) || bytes.HasPrefix(text, []byte("ecdsa-sha2-"))):
		return "", cli.UsageError(cli.InputName(name)+" holds an OpenSSH public key", "convert it with: ssh-keygen -e -m PKCS8 -f FILE")
	case err != nil || !bytes.Contains(text, []byte(label+"-----")):
		return "", cli.UsageError(cli.InputName(name)+" has no "+label+" in PEM", hint)
	}
	return string(text), nil
}

func verbatim(text string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, text)
		return err
	}
}
