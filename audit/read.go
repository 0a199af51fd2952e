package audit

import (
	"bufio"
	"errors"
	"fmt"
	"io"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// Read calls fn for each record in r, an uncompressed log file. Records must be canonically encoded
// and numbered from 1 without gaps. The line passed to fn excludes the newline and is valid only
// during the call. Use Verify for a log with several segments.
//
// Read stops at the first error: a *CorruptError for a bad line, or an error from fn or r. If the
// file ends in a partial line, Read returns ErrTorn after calling fn for every complete record.
func Read(r io.Reader, fn func(line []byte, rec Parsed) error) error {
	s := newScanner(r, 1)
	for s.scan() {
		if err := fn(s.line[:len(s.line)-1], s.rec); err != nil {
			return err
		}
	}
	return s.err
}

// scanner reads and validates the records of one file.
type scanner struct {
	in     *bufio.Reader
	next   uint64 // sequence number that the next record must have, or 0 to accept any
	lines  int64  // number of records read so far
	offset int64  // total size in bytes of the records read so far

	line []byte // current line, with its newline; valid until the next scan
	rec  Parsed
	err  error // error that stopped the scan; nil at EOF
}

func newScanner(r io.Reader, first uint64) *scanner {
	return &scanner{in: bufio.NewReaderSize(r, 2*MaxRecord), next: first}
}

// scan reads the next record and reports whether there is one.
func (s *scanner) scan() bool {
	line, size, err := s.readLine()
	switch {
	case err == io.EOF && size == 0:
		return false
	case err == io.EOF:
		s.err = fmt.Errorf("%w: %d bytes after line %d", ErrTorn, size, s.lines)
		return false
	case err != nil:
		s.err = err
		return false
	case size > MaxRecord:
		return s.refuse("the line exceeds the maximum record size")
	}
	rec, why := jsonl.Parse(line[:len(line)-1])
	if why != "" {
		return s.refuse(why)
	}
	if rec.Seq == 0 || s.next != 0 && rec.Seq != s.next {
		return s.refuse(fmt.Sprintf("its seq is %d", rec.Seq))
	}
	s.line, s.rec, s.next = line, rec, rec.Seq+1
	s.lines++
	s.offset += size
	return true
}

func (s *scanner) refuse(why string) bool {
	s.err = &CorruptError{Line: s.lines + 1, Seq: s.next, Offset: s.offset, Reason: why}
	return false
}

// readLine returns the next line, including its newline, and the line's size. If the line is longer
// than the read buffer, the size is correct but the returned line is incomplete.
func (s *scanner) readLine() (line []byte, size int64, err error) {
	for {
		line, err = s.in.ReadSlice('\n')
		size += int64(len(line))
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, size, err
		}
	}
}

// ParseLine parses one line of a log, without its newline. The error wraps ErrCorrupt.
func ParseLine(line []byte) (Parsed, error) {
	rec, why := jsonl.Parse(line)
	if why != "" {
		return Parsed{}, fmt.Errorf("%w: %s", ErrCorrupt, why)
	}
	return rec, nil
}
