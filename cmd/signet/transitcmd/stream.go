package transitcmd

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"

	"github.com/tink-crypto/tink-go/v2/streamingaead/subtle"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/cmd/signet/cli"
)

// A stream is a line of text, followed by Tink's AES-GCM-HKDF streaming AEAD. The line has the format's name and
// version, and the data key as a transit ciphertext. Only name and version are associated data, so that a rewrap can
// replace the ciphertext; another data key fails at the first segment. docs/keys.md has the parameters.
const (
	streamName    = "signet-stream-"
	streamFormat  = streamName + "v1"
	dataKeySize   = 32
	streamSegment = 1 << 20
)

var (
	errStreamDamaged = cli.WithHints(errors.New("the stream was changed or cut off"), "nothing of it can be trusted; use another copy")
	errStreamAsText  = cli.WithHints(errors.New("the stream was converted as if it were text, and cannot be decrypted"),
		"PowerShell's > and some transfers do that: write a stream with --out, and copy it as binary")
)

func streamHeader(ciphertext string) string { return streamFormat + " " + ciphertext + "\n" }

func streamCipher(dataKey []byte) (*subtle.AESGCMHKDF, error) {
	return subtle.NewAESGCMHKDF(dataKey, "SHA256", dataKeySize, streamSegment, 0)
}

// encryptStream writes a stream under a new data key. The key is made here and sent to encrypt, so that a stream
// needs the same policy as a small file.
func encryptStream(w io.Writer, plaintext io.Reader, encrypt func([]byte) (wire.EncryptData, error)) error {
	dataKey := make([]byte, dataKeySize)
	_, _ = rand.Read(dataKey) // never fails: crypto/rand crashes the process instead
	wrapped, err := encrypt(dataKey)
	if err != nil {
		return err
	}
	cipher, err := streamCipher(dataKey)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(w, streamHeader(wrapped.Ciphertext)); err != nil {
		return err
	}
	sealed, err := cipher.NewEncryptingWriter(w, []byte(streamFormat))
	if err != nil {
		return err
	}
	if _, err := io.Copy(sealed, plaintext); err != nil {
		return err // without Close, which would mark what was written as complete
	}
	return sealed.Close()
}

// readStreamHeader consumes a stream's first line, and returns the ciphertext of its data key.
func readStreamHeader(in *cli.Input) (string, error) {
	line, err := in.ReadLine()
	format, ciphertext, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
	switch {
	case err != nil:
		return "", errStreamDamaged
	case strings.HasSuffix(ciphertext, "\r"):
		return "", errStreamAsText
	case format != streamFormat:
		return "", errors.New("the stream has a format that this program does not know; a newer one may")
	}
	return ciphertext, nil
}

// decryptStream writes the plaintext of the segments after a stream's first line. What has gone into a pipe cannot be
// taken back, so for a pipe a file is first checked to its end.
func decryptStream(ctx context.Context, to *output, in *cli.Input, dataKey []byte) error {
	cipher, err := streamCipher(dataKey)
	if err != nil {
		return errStreamDamaged
	}
	decrypt := func(w io.Writer, doing string) error {
		source := &watchedReader{r: in.Stream(ctx, doing)}
		opened, err := cipher.NewDecryptingReader(source, []byte(streamFormat))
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
	return to.stream(false, func(w io.Writer) error {
		if back := in.Mark(); back != nil && !to.canDiscard() {
			if err := decrypt(io.Discard, "checking"); err != nil {
				return err
			}
			if err := back(); err != nil {
				return err
			}
		}
		return decrypt(w, "decrypting")
	})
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
