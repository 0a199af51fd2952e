package audit

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
)

// File names in the log directory. Files with other names are left alone.
const (
	fileName     = "audit.log"      // the active segment
	nextName     = "audit.log.next" // the next active segment, while a rotation prepares it
	positionName = "position"
	closingName  = ".audit-closing"   // the old segment, while a rotation closes it
	scratchName  = ".audit-archiving" // temporary file of the archiver

	plainSuffix = ".log"
	gzipSuffix  = ".log.gz"
	indexSuffix = ".idx"
)

// segmentName returns the file name of a rotated segment, given its first seq.
func segmentName(first uint64, suffix string) string {
	return fmt.Sprintf("audit-%020d%s", first, suffix)
}

// parseSegmentName is the inverse of segmentName. It returns 0 for any other name.
func parseSegmentName(name string) (first uint64, suffix string) {
	const digits = 20
	rest, prefixed := strings.CutPrefix(name, "audit-")
	if !prefixed || len(rest) < digits {
		return 0, ""
	}

	first, err := strconv.ParseUint(rest[:digits], 10, 64)
	suffix = rest[digits:]
	known := suffix == plainSuffix || suffix == gzipSuffix || suffix == indexSuffix
	if err != nil || !known {
		return 0, ""
	}
	return first, suffix
}

// openSegment opens a rotated segment. It tries the uncompressed file first, then the compressed
// one. This order cannot miss a segment that is being compressed, because the archiver creates the
// compressed file before it removes the original.
func openSegment(dir fs.FS, first uint64) (f fs.File, name string, err error) {
	for _, suffix := range []string{plainSuffix, gzipSuffix} {
		name = segmentName(first, suffix)
		if f, err = dir.Open(name); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return f, name, err
}

// uncompressed returns a reader for the contents of r, decompressing them if they are in gzip
// format.
func uncompressed(r io.Reader) (io.Reader, error) {
	br := bufio.NewReaderSize(r, 2*MaxRecord)
	if magic, _ := br.Peek(2); string(magic) != "\x1f\x8b" {
		return br, nil
	}
	return gzip.NewReader(br)
}

// readSegment calls fn with each record of a rotated segment and its raw line, including the
// newline. It returns ErrCorrupt for invalid content, and passes on errors from opening the file
// and from fn.
func readSegment(dir fs.FS, first uint64, fn func(line []byte, rec *Parsed) error) error {
	f, name, err := openSegment(dir, first)
	if err != nil {
		return err
	}
	defer f.Close()
	r, err := uncompressed(f)
	if err != nil {
		return damaged(name, err)
	}
	s := newScanner(r, first)
	for s.scan() {
		if err := fn(s.line, &s.rec); err != nil {
			return err
		}
	}
	if s.err != nil {
		return damaged(name, s.err)
	}
	if s.lines == 0 {
		return damaged(name, errEmpty)
	}
	return nil
}

// firstTime returns the time of a rotated segment's first record, or zero if it is unreadable.
func (d *directory) firstTime(first uint64) (t time.Time) {
	_ = readSegment(d.FS(), first, func(_ []byte, rec *Parsed) error {
		t = rec.Time
		return io.EOF // any error stops readSegment
	})
	return t
}

// damaged wraps a read error in ErrCorrupt and adds the file name.
func damaged(name string, err error) error {
	if errors.Is(err, ErrCorrupt) {
		return fmt.Errorf("%s: %w", name, err)
	}
	return fmt.Errorf("%s: %w: %w", name, ErrCorrupt, err)
}
