package backup

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"hash"
	"io"
	"strings"
)

// Reader reads a backup as a stream. NewReader loads the small files, Read returns the encrypted
// state, and Close validates the whole archive. Do not act on any of the data until Close succeeds.
type Reader struct {
	Meta   *Meta
	Seal   []byte // encoded seal record, which is needed to decrypt the state
	Roster []byte // the encoded cluster configuration

	from  *source
	in    *bufio.Reader
	gzip  *gzip.Reader
	tar   *tar.Reader
	sums  strings.Builder // checksum lines for the files read so far
	state hash.Hash
	left  int64 // number of bytes of encrypted state not yet read
}

// Checksums holds the data the caller needs to authenticate a backup with the encryption barrier.
type Checksums struct {
	Sums   []byte // one checksum line for each file that precedes SHA256SUMS
	Sealed []byte // Sums, sealed by the barrier
}

// NewReader reads the files that precede the encrypted state in the archive. On failure it returns
// ErrFormat or an I/O error.
func NewReader(r io.Reader) (*Reader, error) {
	b := &Reader{from: &source{r: r}, state: sha256.New()}
	b.in = bufio.NewReaderSize(b.from, 64<<10)
	head, _ := b.in.Peek(sniffSize) // b.from keeps an I/O error
	if len(head) == 0 && b.from.err == nil {
		return nil, formatError("the file is empty or truncated")
	}
	var err error
	notGzip := withIdentity("it is not a gzip file", head)
	if b.gzip, err = gzip.NewReader(b.in); err != nil {
		return nil, b.classifyError(err, notGzip)
	}
	b.gzip.Multistream(false)
	if h := b.gzip.Header; h.Name != "" || h.Comment != "" || len(h.Extra) != 0 || !h.ModTime.IsZero() {
		return nil, formatError("its gzip header has unexpected fields: if it was compressed again, use the file as it was saved")
	}
	b.tar = tar.NewReader(b.gzip)
	meta, err := b.readSmallFile(fileMeta, maxMeta)
	if err != nil {
		return nil, err
	}
	if b.Meta, err = parseMeta(meta); err != nil {
		return nil, err
	}
	if b.Seal, err = b.readSmallFile(fileSeal, maxSeal); err != nil {
		return nil, err
	}
	if b.Roster, err = b.readSmallFile(fileRoster, maxRoster); err != nil {
		return nil, err
	}
	b.left, err = b.next(fileState)
	if err == nil && b.left != b.Meta.StateSize {
		err = formatError("%s is %d bytes long and should be %d", fileState, b.left, b.Meta.StateSize)
	}
	return b, err
}

// classifyError passes I/O errors through and converts all others to ErrFormat.
func (b *Reader) classifyError(err error, otherwise string) error {
	switch {
	case err == nil:
		return nil
	case b.from.err != nil:
		return b.from.err
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return formatError("the file is truncated")
	case errors.Is(err, gzip.ErrChecksum):
		return formatError("its content is damaged")
	}
	return formatError("%s", otherwise)
}

// next advances to the next file, which must have the given name, and returns its size.
func (b *Reader) next(name string) (int64, error) {
	h, err := b.tar.Next()
	if err != nil {
		return 0, b.classifyError(err, "its archive is damaged")
	}
	want := header(name, h.Size)
	if h.Name != want.Name || h.Typeflag != want.Typeflag || h.Mode != want.Mode || h.Format != want.Format ||
		h.Uid != 0 || h.Gid != 0 || h.Uname != "" || h.Gname != "" || h.Linkname != "" || len(h.PAXRecords) != 0 || h.ModTime.Unix() != 0 {
		if name == fileMeta { // Vault's snapshots begin with a file of the same name
			return 0, formatError("unexpected archive entry in place of %s: it is a repacked backup or another archive, such as a snapshot of Vault, which Signet cannot read", name)
		}
		return 0, formatError("unexpected archive entry in place of %s: the backup was repacked or modified, "+
			"so use the file as it was saved", name)
	}
	return h.Size, nil
}

// readSmallFile reads the next file into memory.
func (b *Reader) readSmallFile(name string, limit int64) ([]byte, error) {
	size, err := b.next(name)
	if err != nil {
		return nil, err
	}
	if size > limit || size == 0 {
		return nil, formatError("%s has an invalid size of %d bytes", name, size)
	}
	var buf bytes.Buffer // do not preallocate, because the size in the tar header is untrusted
	sum := sha256.New()
	if _, err := io.Copy(io.MultiWriter(&buf, sum), b.tar); err != nil {
		return nil, b.classifyError(err, "its archive is damaged")
	}
	b.sums.WriteString(sumLine(sum, name))
	return buf.Bytes(), nil
}

// Read reads the encrypted state, and returns io.EOF at its end. On failure it returns ErrFormat or
// an I/O error.
func (b *Reader) Read(p []byte) (int, error) {
	n, err := b.tar.Read(p)
	b.state.Write(p[:n])
	b.left -= int64(n)
	if err == io.EOF && b.left == 0 {
		return n, io.EOF
	}
	return n, b.classifyError(err, "its archive is damaged")
}

// Close reads the rest of the archive and verifies the checksums. The caller must still
// authenticate the checksums with the encryption barrier. On failure, Close returns ErrFormat or an
// I/O error.
func (b *Reader) Close() (*Checksums, error) {
	if _, err := io.Copy(io.Discard, struct{ io.Reader }{b}); err != nil {
		return nil, err
	}
	b.sums.WriteString(sumLine(b.state, fileState))
	computed := b.sums.String()
	sums, err := b.readSmallFile(fileSums, maxSums)
	if err != nil {
		return nil, err
	}
	if string(sums) != computed {
		return nil, formatError("its checksums do not match its files")
	}
	sealed, err := b.readSmallFile(fileSealed, maxSealed)
	if err != nil {
		return nil, err
	}
	return &Checksums{sums, sealed}, b.expectEOF()
}

// expectEOF rejects trailing data. It reads to the last byte, which also verifies the gzip
// checksum.
func (b *Reader) expectEOF() error {
	if _, err := b.tar.Next(); err != io.EOF {
		if err == nil {
			return formatError("it contains unexpected files")
		}
		return b.classifyError(err, "its archive is damaged")
	}
	if n, err := io.Copy(io.Discard, b.gzip); err != nil {
		return b.classifyError(err, "its content is damaged")
	} else if n != 0 {
		return formatError("it has data after its last file")
	}
	if _, err := b.in.ReadByte(); err != io.EOF {
		if err == nil {
			return formatError("it has trailing data")
		}
		return b.classifyError(err, "it cannot be read")
	}
	return nil
}

// source wraps the input and remembers its read error, so that an I/O failure is not reported as a
// malformed backup.
type source struct {
	r   io.Reader
	err error // read error from r, other than io.EOF
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}
