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
		Long: `Encrypts a file, or stdin with -, and prints the ciphertext, which starts with
vault:v.

If the input is larger than 24 MiB, or with --stream, the command encrypts it
locally with a new data key, and sends only that key to the server. The result
is a binary stream. "signet decrypt" accepts both formats.`,
		Example: "  signet encrypt box note.txt >note.enc\n  tar -c data | signet encrypt box - --stream --out data.tar.enc",
	}
	var req wire.EncryptRequest
	aadFlag(cmd, &req.AssociatedData)
	contextFlag(cmd, &req.Context)
	keyVersionFlag(cmd, &req.KeyVersion)
	stream := cmd.Flags().Bool("stream", false, "encrypt locally with a data key, regardless of the input's size")
	to := outFlag(c, cmd)
	return onInput(c, cmd, func(ctx context.Context, t client.Transit, key string, in *cli.Input) (result, error) {
		var input []byte
		var err error
		if !*stream {
			input, err = in.ReadAtMost(cli.MaxInput)
		}
		if *stream || cli.IsTooLarge(err) {
			return result{}, encryptStream(ctx, to, streamKey{t, key, req.AssociatedData, req.Context, req.KeyVersion}, func(w io.Writer) error {
				_, err := io.Copy(w, in.Stream(ctx, "encrypting"))
				return err
			})
		}
		if err != nil {
			return result{}, err
		}
		req.Plaintext = wire.BytesOf(input)
		out, err := t.Encrypt(ctx, key, req)
		return to.save(result{value: out, table: cli.Line(cli.Printable(out.Ciphertext))}, err)
	})
}

func newDecryptCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "decrypt KEY FILE|-", Short: "decrypt a ciphertext",
		Long: `Decrypts a ciphertext from a file, or from stdin with -, and writes the original
plaintext byte for byte. With -o json, the plaintext is base64-encoded.

A stream can have any size. If it was modified or truncated, the command fails
without writing any plaintext, unless both its input and its output are pipes.
In that case, the reader may already have received the intact part, and must
check the exit code.

A version 1 stream can be forged, so the command prints a warning when it
decrypts one. Convert such streams with "signet rewrap --upgrade-stream", and
then set --min-stream-version 2.`,
	}
	var req wire.DecryptRequest
	aadFlag(cmd, &req.AssociatedData)
	contextFlag(cmd, &req.Context)
	minStreamFlag(cmd)
	to := outFlag(c, cmd)
	return onInput(c, cli.Wrappable(cmd), func(ctx context.Context, t client.Transit, key string, in *cli.Input) (result, error) {
		ciphertext, stream, err := readCiphertext(cmd, in)
		if err != nil {
			return result{}, err
		}
		if cmd.Flags().Changed(cli.WrapFlag) && (stream != nil || cmd.Flags().Changed("out")) {
			return result{}, cli.Usage(cmd, "--"+cli.WrapFlag+" cannot be used with a stream, or with --out")
		}
		if stream != nil {
			dataKey, err := streamKey{transit: t, name: key, aad: req.AssociatedData, context: req.Context}.open(ctx, *stream)
			if err != nil {
				return result{}, err
			}
			warnOfOldStream(c, stream)
			return result{}, decryptStream(ctx, to, in, *stream, dataKey)
		}
		req.Ciphertext = ciphertext
		plaintext, err := t.Decrypt(ctx, key, req)
		return to.save(result{value: wire.DecryptData{Plaintext: wire.BytesOf(plaintext)}, table: func(w io.Writer) error {
			_, err := w.Write(plaintext)
			return err
		}}, err)
	})
}

func newRewrapCommand(c *cli.Env) *cobra.Command {
	cmd := &cobra.Command{
		Use: "rewrap KEY FILE|-", Short: "re-encrypt a ciphertext with a newer key version",
		Long: `Reads a ciphertext from a file, or from stdin with -, and prints it re-encrypted
with the latest version of the key. The plaintext never leaves the server. For a
stream, only the data key is re-encrypted, and the rest is copied without being
checked.

With --upgrade-stream, a version 1 stream is decrypted locally and encrypted
again as version 2, which requires permission to decrypt and to encrypt. Other
input is rewrapped as usual.`,
		Example: "  signet key rotate box\n  signet rewrap box secret.enc\n  signet rewrap box old.enc --upgrade-stream --out new.enc",
	}
	var req wire.RewrapRequest
	aadFlag(cmd, &req.AssociatedData)
	contextFlag(cmd, &req.Context)
	keyVersionFlag(cmd, &req.KeyVersion)
	minStreamFlag(cmd)
	upgrade := cmd.Flags().Bool("upgrade-stream", false, "convert a version 1 stream to version 2")
	to := outFlag(c, cmd)
	return onInput(c, cmd, func(ctx context.Context, t client.Transit, key string, in *cli.Input) (result, error) {
		ciphertext, stream, err := readCiphertext(cmd, in)
		if err != nil {
			return result{}, err
		}
		if stream != nil {
			k := streamKey{t, key, req.AssociatedData, req.Context, req.KeyVersion}
			if *upgrade && stream.format == streamV1 {
				return result{}, upgradeStream(ctx, to, in, *stream, k)
			}
			warnOfOldStream(c, stream)
			return result{}, rewrapStream(ctx, to, in, *stream, k)
		}
		req.Ciphertext = ciphertext
		out, err := t.Rewrap(ctx, key, req)
		return to.save(result{value: out, table: cli.Line(cli.Printable(out.Ciphertext))}, err)
	})
}

// readCiphertext returns either the ciphertext in the input, or the header of a stream. The input then continues
// after the header. cmd must have the flag of minStreamFlag.
func readCiphertext(cmd *cobra.Command, in *cli.Input) (ciphertext string, stream *streamHeader, err error) {
	acceptV1, err := acceptsStreamV1(cmd)
	if err != nil {
		return "", nil, err
	}
	if in.HasPrefix(streamName) {
		h, err := readStreamHeader(in)
		if h.format == streamV1 && !acceptV1 {
			err = errStreamTooOld
		}
		return "", &h, err
	}
	input, err := in.ReadAtMost(maxCiphertext)
	if err != nil {
		return "", nil, err
	}
	if text, _ := savedtext.Decode(input[:min(len(input), 2*len(streamName)+2)&^1]); strings.HasPrefix(string(text), streamName) {
		return "", nil, errStreamAsText
	}
	ciphertext, err = ciphertextIn(cmd, input)
	return ciphertext, nil, err
}
