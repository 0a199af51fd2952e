package audit

import (
	"bufio"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// The names in the directory. All others belong to other people.
const (
	fileName     = "audit.log"      // the active segment
	nextName     = "audit.log.next" // its successor, during a rotation
	positionName = "position"
	closingName  = ".audit-closing"   // temporary file of a rotation
	scratchName  = ".audit-archiving" // temporary file of the archiver

	plainSuffix = ".log"
	gzipSuffix  = ".log.gz"
	indexSuffix = ".idx"
)

// segmentName is the name of a file of the closed segment that begins with first.
func segmentName(first uint64, suffix string) string {
	return fmt.Sprintf("audit-%020d%s", first, suffix)
}

// segment is a closed segment as a listing of the directory found it.
type segment struct {
	first uint64
	files []string // the index before the records
	size  int64    // of all files
}

func (s segment) has(suffix string) bool {
	return slices.Contains(s.files, segmentName(s.first, suffix))
}

// listSegments returns the closed segments of a directory, oldest first.
func listSegments(dir fs.FS) ([]segment, error) {
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return nil, err
	}
	var all []segment
	for _, e := range entries {
		digits, suffix, _ := strings.Cut(strings.TrimPrefix(e.Name(), "audit-"), ".")
		suffix = "." + suffix
		first, err := strconv.ParseUint(digits, 10, 64)
		known := suffix == plainSuffix || suffix == gzipSuffix || suffix == indexSuffix
		if err != nil || first == 0 || !known || e.Name() != segmentName(first, suffix) || !e.Type().IsRegular() {
			continue
		}
		if len(all) == 0 || all[len(all)-1].first != first {
			all = append(all, segment{first: first})
		}
		s := &all[len(all)-1]
		s.files = append(s.files, e.Name())
		if info, err := e.Info(); err == nil {
			s.size += info.Size()
		}
	}
	return slices.DeleteFunc(all, func(s segment) bool { return !s.has(plainSuffix) && !s.has(gzipSuffix) }), nil
}

// openSegment opens the records of a closed segment. The plain file comes first:
// it is removed only when the compressed one is there.
func openSegment(dir fs.FS, first uint64) (f fs.File, name string, err error) {
	for _, suffix := range []string{plainSuffix, gzipSuffix} {
		name = segmentName(first, suffix)
		if f, err = dir.Open(name); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return f, name, err
}

// uncompressed returns the content of r, which may be gzip whatever its name.
func uncompressed(r io.Reader) (io.Reader, error) {
	br := bufio.NewReaderSize(r, 2*MaxRecord)
	if magic, _ := br.Peek(2); string(magic) != "\x1f\x8b" {
		return br, nil
	}
	return gzip.NewReader(br)
}

// readSegment calls fn for each record of a closed segment, with its line and
// newline. Errors: ErrCorrupt for whatever is wrong with the content; those of
// opening the file, and of fn.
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

// damaged makes an ErrCorrupt of an error in reading a file.
func damaged(name string, err error) error {
	if errors.Is(err, ErrCorrupt) {
		return fmt.Errorf("%s: %w", name, err)
	}
	return fmt.Errorf("%s: %w: %w", name, ErrCorrupt, err)
}
