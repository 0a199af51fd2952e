package stream

import (
	"cmp"
	"context"
	"errors"
	"io"
	"strings"

	"github.com/signet-kms/signet/client/redact"
)

// A Reader decrypts a stream. It isn't safe for concurrent use.
type Reader struct {
	redact.Secret

	header header
	cipher segmentCipher

	source    *watchedReader
	plaintext io.Reader

	// err is the first failure, which every later Read returns. Tink's reader reports a damaged last segment only
	// once, and then returns io.EOF as if the stream were complete.
	err error
}

// NewReader reads the beginning of the stream in src, and has Signet decrypt its data key. ctx applies only to that
// request. The error is one of this package's, one of src, or one of package client.
func NewReader(ctx context.Context, src io.Reader, key Key) (*Reader, error) {
	h, segments, err := readHeader(src, key.AllowVersion1)
	if err != nil {
		return nil, err
	}

	dataKey, err := key.open(ctx, h)
	if err != nil {
		return nil, err
	}
	cipher, err := newSegmentCipher(dataKey)
	if err != nil {
		return nil, err
	}

	r := &Reader{header: h, cipher: cipher}
	if err := r.start(segments); err != nil {
		return nil, err
	}
	return r, nil
}

func (r *Reader) start(segments io.Reader) (err error) {
	r.source = &watchedReader{r: segments}
	r.plaintext, err = r.cipher.NewDecryptingReader(r.source, []byte(r.header.format))
	if err != nil {
		return cmp.Or(r.source.err, ErrDamaged)
	}
	return nil
}

// Read returns the next part of the plaintext. If the stream was modified or truncated, it returns the intact segments
// and then [ErrDamaged], so treat the plaintext as incomplete until Read has returned io.EOF.
func (r *Reader) Read(p []byte) (int, error) {
	if r.err != nil {
		return 0, r.err
	}

	n, err := r.plaintext.Read(p)
	switch {
	case r.source.err != nil:
		r.err = r.source.err
	case errors.Is(err, io.EOF):
		r.err = io.EOF
	case err != nil:
		r.err = ErrDamaged
	}
	return n, r.err
}

// Reset starts over without another request to Signet, so that you can check a whole file before you use any of it.
// src must be at the beginning of the same stream. For another stream, the error is [ErrDamaged].
func (r *Reader) Reset(src io.Reader) error {
	h, segments, err := readHeader(src, true)
	switch {
	case err != nil:
		r.err = err
	case h != r.header:
		r.err = ErrDamaged
	default:
		r.err = r.start(segments)
	}
	return r.err
}

// Rewrap has Signet re-encrypt the data key of the stream in src, and returns a reader of the new stream, which is
// still encrypted. The data key itself doesn't change, and the segments are copied from src without being checked.
func Rewrap(ctx context.Context, src io.Reader, key Key) (io.Reader, error) {
	h, segments, err := readHeader(src, key.AllowVersion1)
	if err != nil {
		return nil, err
	}

	h, err = key.rewrap(ctx, h)
	if err != nil {
		return nil, err
	}
	return io.MultiReader(strings.NewReader(h.line()), segments), nil
}
