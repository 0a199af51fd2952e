package stream

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/tink-crypto/tink-go/v2/streamingaead/subtle"
)

// Prefix is the text with which every stream begins. The format's version follows it, as in "v2".
const Prefix = "signet-stream-"

// A stream is a line of text, followed by Tink's AES-GCM-HKDF streaming AEAD. The line has the format's name and
// version, and the data key as a transit ciphertext. Only name and version are associated data, so that a rewrap can
// replace the ciphertext; another data key fails at the first segment.
const (
	formatV1 = Prefix + "v1" // is read and rewrapped, but never created; see binding
	formatV2 = Prefix + "v2"

	dataKeySize   = 32
	segmentSize   = 1 << 20
	maxHeaderSize = 4 << 10
)

// These errors describe a stream that can't be read. Test for them with errors.Is.
var (
	ErrNotStream   = errors.New("the input isn't an encrypted stream, because it doesn't begin with " + Prefix)
	ErrDamaged     = errors.New("the encrypted stream was modified or truncated")
	ErrConverted   = errors.New("the stream was converted as if it were text, and cannot be decrypted")
	ErrUnsupported = errors.New("this version of Signet doesn't support the stream's format; try a newer version")
	ErrVersion1    = errors.New("the stream has version 1, which can be forged, and the minimum stream version is 2")
	ErrForged      = errors.New("the stream is forged: " +
		"its first line contains an ordinary ciphertext instead of a data key")
)

// A header is the first line of a stream.
type header struct {
	format     string
	binding    binding // empty in version 1
	ciphertext string
}

func (h header) line() string {
	if h.format == formatV1 {
		return h.format + " " + h.ciphertext + "\n"
	}
	return h.format + " " + string(h.binding) + " " + h.ciphertext + "\n"
}

// readHeader returns a stream's first line, and a reader for the segments that follow it.
func readHeader(src io.Reader, allowV1 bool) (header, io.Reader, error) {
	source := &watchedReader{r: src}
	buffered := bufio.NewReaderSize(source, maxHeaderSize)
	line, err := buffered.ReadSlice('\n')
	format, rest, _ := strings.Cut(strings.TrimSuffix(string(line), "\n"), " ")

	switch {
	case source.err != nil:
		return header{}, nil, source.err
	case !strings.HasPrefix(format, Prefix):
		return header{}, nil, ErrNotStream
	case err != nil:
		return header{}, nil, ErrDamaged
	case strings.HasSuffix(rest, "\r"):
		return header{}, nil, ErrConverted
	case format == formatV1 && !allowV1:
		return header{}, nil, ErrVersion1
	case format == formatV1:
		return header{format: format, ciphertext: rest}, buffered, nil
	case format != formatV2:
		return header{}, nil, ErrUnsupported
	}

	name, ciphertext, _ := strings.Cut(rest, " ")
	if !slices.Contains([]binding{bindAAD, bindContext, bindRSA}, binding(name)) {
		return header{}, nil, ErrDamaged
	}
	return header{format: format, binding: binding(name), ciphertext: ciphertext}, buffered, nil
}

type segmentCipher = *subtle.AESGCMHKDF

func newSegmentCipher(dataKey []byte) (segmentCipher, error) {
	return subtle.NewAESGCMHKDF(dataKey, "SHA256", dataKeySize, segmentSize, 0)
}

// watchedReader keeps a reader's error, to tell a failed read from a damaged stream.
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
