package transitcmd

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/tink-crypto/tink-go/v2/streamingaead/subtle"

	"github.com/signet-kms/signet/cmd/signet/cli"
)

// A stream is a line of text, followed by Tink's AES-GCM-HKDF streaming AEAD. The line has the format's name and
// version, and the data key as a transit ciphertext. Only name and version are associated data, so that a rewrap can
// replace the ciphertext; another data key fails at the first segment. docs/keys/large-files.md describes both versions.
const (
	streamName    = "signet-stream-"
	streamV1      = streamName + "v1" // is read and rewrapped, but never created; see binding
	streamV2      = streamName + "v2"
	streamSegment = 1 << 20
)

var (
	errStreamDamaged = cli.WithHints(errors.New("the encrypted stream was modified or truncated"), "discard any output, and use another copy of the encrypted file")
	errStreamAsText  = cli.WithHints(errors.New("the stream was converted as if it were text, and cannot be decrypted"),
		"PowerShell's > and text-mode transfers cause this; write streams with --out, and transfer them in binary mode")
)

// A streamHeader is the first line of a stream.
type streamHeader struct {
	format     string
	binding    binding // empty in version 1
	ciphertext string
}

func (h streamHeader) line() string {
	if h.format == streamV1 {
		return h.format + " " + h.ciphertext + "\n"
	}
	return h.format + " " + string(h.binding) + " " + h.ciphertext + "\n"
}

// readStreamHeader consumes a stream's first line.
func readStreamHeader(in *cli.Input) (streamHeader, error) {
	line, err := in.ReadLine()
	format, rest, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
	switch {
	case errors.Is(err, context.Canceled):
		return streamHeader{}, err
	case err != nil:
		return streamHeader{}, errStreamDamaged
	case strings.HasSuffix(rest, "\r"):
		return streamHeader{}, errStreamAsText
	case format == streamV1:
		return streamHeader{format: format, ciphertext: rest}, nil
	case format != streamV2:
		return streamHeader{}, errors.New("this version of Signet doesn't support the stream's format; try a newer version")
	}
	name, ciphertext, _ := strings.Cut(rest, " ")
	if !slices.Contains([]binding{bindAAD, bindContext, bindRSA}, binding(name)) {
		return streamHeader{}, errStreamDamaged
	}
	return streamHeader{format, binding(name), ciphertext}, nil
}

func streamCipher(dataKey []byte) (*subtle.AESGCMHKDF, error) {
	return subtle.NewAESGCMHKDF(dataKey, "SHA256", dataKeySize, streamSegment, 0)
}

// writeStream writes a header, and then encrypts what fill writes.
func writeStream(w io.Writer, h streamHeader, dataKey []byte, fill func(io.Writer) error) error {
	cipher, err := streamCipher(dataKey)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, h.line()); err != nil {
		return err
	}
	sealed, err := cipher.NewEncryptingWriter(w, []byte(h.format))
	if err != nil {
		return err
	}
	if err := fill(sealed); err != nil {
		return err // without Close, which would mark what was written as complete
	}
	return sealed.Close()
}

// encryptStream writes what fill writes as a stream, under a new data key.
func encryptStream(ctx context.Context, to *output, key streamKey, fill func(io.Writer) error) error {
	return to.stream(true, func(w io.Writer) error {
		h, dataKey, err := key.generate(ctx)
		if err != nil {
			return err
		}
		if h.binding == bindRSA {
			to.c.Note("warning: " + cli.Printable(key.name) + " is an RSA key, so anyone with its public key can make a " +
				"stream that decrypts; to detect forgeries, use an AES key, or also sign the stream")
		}
		return writeStream(w, h, dataKey, fill)
	})
}

// decryptSegments writes the plaintext of the segments that follow the header h.
func decryptSegments(w io.Writer, segments io.Reader, h streamHeader, dataKey []byte) error {
	cipher, err := streamCipher(dataKey)
	if err != nil {
		return err
	}
	source := &watchedReader{r: segments}
	opened, err := cipher.NewDecryptingReader(source, []byte(h.format))
	if err == nil {
		plain := &watchedReader{r: opened}
		if _, err := io.Copy(w, plain); plain.err == nil {
			return err // nil, or that of w
		}
	}
	if source.err != nil {
		return source.err
	}
	return errStreamDamaged
}

// decryptStream writes the plaintext of the input after its header. What has gone into a pipe cannot be taken back,
// so for a pipe a file is first checked to its end.
func decryptStream(ctx context.Context, to *output, in *cli.Input, h streamHeader, dataKey []byte) error {
	return to.stream(false, func(w io.Writer) error {
		if back := in.Mark(); back != nil && !to.canDiscard() {
			if err := decryptSegments(io.Discard, in.Stream(ctx, "checking"), h, dataKey); err != nil {
				return err
			}
			if err := back(); err != nil {
				return err
			}
		}
		return decryptSegments(w, in.Stream(ctx, "decrypting"), h, dataKey)
	})
}

// rewrapStream copies the input after its header, behind a header with the data key's new ciphertext.
func rewrapStream(ctx context.Context, to *output, in *cli.Input, h streamHeader, key streamKey) error {
	h, err := key.rewrap(ctx, h)
	if err != nil {
		return err
	}
	return to.stream(true, func(w io.Writer) error {
		_, err := io.Copy(w, io.MultiReader(strings.NewReader(h.line()), in.Stream(ctx, "copying")))
		return err
	})
}

// upgradeStream decrypts the input after its header, and encrypts it again in the current format.
func upgradeStream(ctx context.Context, to *output, in *cli.Input, h streamHeader, key streamKey) error {
	dataKey, err := key.open(ctx, h)
	if err != nil {
		return err
	}
	return encryptStream(ctx, to, key, func(w io.Writer) error { return decryptSegments(w, in.Stream(ctx, "upgrading"), h, dataKey) })
}

// watchedReader keeps a reader's error, to tell a failed read from a failed check or write.
type watchedReader struct {
	r   io.Reader
	err error
}

func (w *watchedReader) Read(b []byte) (int, error) {
	n, err := w.r.Read(b)
	if err != nil && err != io.EOF {
		w.err = err
	}
	return n, err
}
