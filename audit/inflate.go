package audit

import (
	"bufio"
	"io"
	"math"
	"sort"

	"github.com/klauspost/compress/gzip"
)

// gzipStart is the beginning of a gzip member, in the compressed file and in its content.
type gzipStart struct{ offset, start int64 }

// inflater decompresses a file from any position of its content. The zero value is ready for seek.
type inflater struct {
	file *io.SectionReader
	in   bufio.Reader
	zip  gzip.Reader
	at   int64 // position in the content

	// passed has the first member's start, then the end of each member whose checksum was right.
	passed []gzipStart
}

func readerFrom(f io.ReaderAt, offset int64) *io.SectionReader {
	return io.NewSectionReader(f, offset, math.MaxInt64-offset)
}

// seek positions z at the given byte of the content. starts is sorted, and begins with zero.
func (z *inflater) seek(f io.ReaderAt, starts []gzipStart, at int64) error {
	from := starts[sort.Search(len(starts), func(i int) bool { return starts[i].start > at })-1]
	z.file, z.at, z.passed = readerFrom(f, from.offset), from.start, append(z.passed[:0], from)
	z.in.Reset(z.file)
	if err := z.zip.Reset(&z.in); err != nil {
		return err
	}
	_, err := io.CopyN(io.Discard, z, at-from.start)
	return err
}

func (z *inflater) Read(p []byte) (int, error) {
	if z.file == nil {
		return 0, io.EOF
	}
	z.zip.Multistream(false)
	n, err := z.zip.Read(p)
	z.at += int64(n)
	if err == io.EOF {
		read, _ := z.file.Seek(0, io.SeekCurrent) // cannot fail
		z.passed = append(z.passed, gzipStart{z.passed[0].offset + read - int64(z.in.Buffered()), z.at})
		if err = z.zip.Reset(&z.in); err == io.EOF {
			z.file = nil
		}
	}
	return n, err
}
