package stream

import (
	"context"
	"io"

	"github.com/signet-kms/signet/client/redact"
)

// A Writer encrypts a stream. It isn't safe for concurrent use.
type Writer struct {
	redact.Secret

	segments  io.WriteCloser
	forgeable bool

	// err is the first failure, which every later call returns. Tink's writer would go on after a failed write, and
	// could complete a stream that lacks some data.
	err error
}

// NewWriter has Signet encrypt a new data key, and starts a stream in dst. ctx applies only to that request. The stream
// is incomplete until you call [Writer.Close].
func NewWriter(ctx context.Context, dst io.Writer, key Key) (*Writer, error) {
	h, dataKey, err := key.generate(ctx)
	if err != nil {
		return nil, err
	}
	cipher, err := newSegmentCipher(dataKey)
	if err != nil {
		return nil, err
	}

	if _, err := io.WriteString(dst, h.line()); err != nil {
		return nil, err
	}
	segments, err := cipher.NewEncryptingWriter(dst, []byte(h.format))
	if err != nil {
		return nil, err
	}
	return &Writer{segments: segments, forgeable: h.binding == bindRSA}, nil
}

// Write encrypts p. The data reaches the destination in segments of 1 MiB.
func (w *Writer) Write(p []byte) (n int, err error) {
	if w.err == nil {
		n, w.err = w.segments.Write(p)
	}
	return n, w.err
}

// Close writes the last segment, which marks the stream as complete. It doesn't close the destination.
//
// Don't defer Close. If you couldn't produce all of your data, abandon the Writer instead, so that readers reject the
// stream as truncated. A Writer has no resources to release.
func (w *Writer) Close() error {
	if w.err == nil {
		w.err = w.segments.Close()
	}
	return w.err
}

// Forgeable reports whether the transit key is an RSA key. Anyone who has its public key can write a stream that
// decrypts.
func (w *Writer) Forgeable() bool { return w.forgeable }
