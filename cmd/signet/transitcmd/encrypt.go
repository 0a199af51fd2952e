package transitcmd

import (
	"context"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/signet-kms/signet/client"
	"github.com/signet-kms/signet/client/savedtext"
	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// maxCiphertext is the maximum number of ciphertext bytes that a command reads. It equals the
// server's limit for a whole request, so the server may reject a slightly smaller ciphertext too.
const maxCiphertext = 32 << 20

func newEncryptCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "encrypt KEY FILE|-", Short: "encrypt a file or stdin",
		Long: `Encrypts a file, or stdin with -, and prints the ciphertext, which begins with vault:v.

Above 24 MiB, or with --stream, the file is encrypted here under a new data key, and only
that key is sent. The result is binary. "signet decrypt" takes both forms.`,
		Example: "  signet encrypt box note.txt >note.enc\n  tar -c data | signet encrypt box - --stream --out data.tar.enc",
	}
	var req wire.EncryptRequest
	aadFlag(cmd, &req.AssociatedData)
	contextFlag(cmd, &req.Context)
	keyVersionFlag(cmd, &req.KeyVersion)
	stream := cmd.Flags().Bool("stream", false, "encrypt under a data key, whatever the size")
	to := outFlag(c, cmd)
	return onInput(c, cmd, func(ctx context.Context, t client.Transit, key string, in *cli.Input) (result, error) {
		encrypt := func(plaintext []byte) (wire.EncryptData, error) {
			req.Plaintext = wire.BytesOf(plaintext)
			return t.Encrypt(ctx, key, req)
		}
		var input []byte
		var err error
		if !*stream {
			input, err = in.ReadAtMost(cli.MaxInput)
		}
		if *stream || cli.IsTooLarge(err) {
			return result{}, to.stream(true, func(w io.Writer) error { return encryptStream(w, in.Stream(ctx, "encrypting"), encrypt) })
		}
		if err != nil {
			return result{}, err
		}
		out, err := encrypt(input)
		return to.save(result{value: out, table: cli.Line(cli.Printable(out.Ciphertext))}, err)
	})
}

func newDecryptCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "decrypt KEY FILE|-", Short: "decrypt a ciphertext",
		Long: `Decrypts a ciphertext from a file, or from stdin with -, and writes the original
plaintext byte for byte. With -o json the plaintext is base64-encoded.

A stream may have any size. If it was changed or cut, no output is left that looks
complete; only between two pipes must the reader check the exit code.`,
	}
	var req wire.DecryptRequest
	aadFlag(cmd, &req.AssociatedData)
	contextFlag(cmd, &req.Context)
	to := outFlag(c, cmd)
	return onInput(c, cli.Wrappable(cmd), func(ctx context.Context, t client.Transit, key string, in *cli.Input) (_ result, err error) {
		var stream bool
		if req.Ciphertext, stream, err = readCiphertext(cmd, in); err != nil {
			return result{}, err
		}
		if cmd.Flags().Changed(cli.WrapFlag) && (stream || cmd.Flags().Changed("out")) {
			return result{}, cli.Usage(cmd, "--"+cli.WrapFlag+" cannot be used with a stream, or with --out")
		}
		plaintext, err := t.Decrypt(ctx, key, req)
		if stream && err == nil {
			return result{}, decryptStream(ctx, to, in, plaintext)
		}
		return to.save(result{value: wire.DecryptData{Plaintext: wire.BytesOf(plaintext)}, table: func(w io.Writer) error {
			_, err := w.Write(plaintext)
			return err
		}}, err)
	})
}

func newRewrapCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rewrap KEY FILE|-", Short: "re-encrypt a ciphertext with a newer key version",
		Long: `Reads a ciphertext from a file, or from stdin with -, and prints it re-encrypted with
the latest version of the key. The plaintext never leaves the server. Of a stream, only
the data key is re-encrypted, and the rest is copied unchecked.`,
		Example: "  signet key rotate box\n  signet rewrap box secret.enc",
	}
	var req wire.RewrapRequest
	aadFlag(cmd, &req.AssociatedData)
	contextFlag(cmd, &req.Context)
	keyVersionFlag(cmd, &req.KeyVersion)
	to := outFlag(c, cmd)
	return onInput(c, cmd, func(ctx context.Context, t client.Transit, key string, in *cli.Input) (_ result, err error) {
		var stream bool
		if req.Ciphertext, stream, err = readCiphertext(cmd, in); err != nil {
			return result{}, err
		}
		out, err := t.Rewrap(ctx, key, req)
		if stream && err == nil {
			return result{}, to.stream(true, func(w io.Writer) error {
				_, err := io.Copy(w, io.MultiReader(strings.NewReader(streamHeader(out.Ciphertext)), in.Stream(ctx, "copying")))
				return err
			})
		}
		return to.save(result{value: out, table: cli.Line(cli.Printable(out.Ciphertext))}, err)
	})
}

// readCiphertext returns the ciphertext in the input. For a stream that is the data key's, and the input then
// continues after its first line.
func readCiphertext(cmd *cobra.Command, in *cli.Input) (ciphertext string, stream bool, err error) {
	if in.HasPrefix(streamName) {
		ciphertext, err = readStreamHeader(in)
		return ciphertext, true, err
	}
	input, err := in.ReadAtMost(maxCiphertext)
	if err != nil {
		return "", false, err
	}
	if text, _ := savedtext.Decode(input[:min(len(input), 2*len(streamName)+2)&^1]); strings.HasPrefix(string(text), streamName) {
		return "", false, errStreamAsText
	}
	ciphertext, err = ciphertextIn(cmd, input)
	return ciphertext, false, err
}
