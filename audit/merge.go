package audit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// merger reads several files as one audit log. The files may overlap in their sequence numbers
// (seqs). To keep few files open, the merger opens a rotated segment only on reaching that
// segment's first seq.
type merger struct {
	report  *Report
	hashed  *Hashed // nil unless a hash tree judges the lines
	waiting []*part
	reading []*part // open files, each positioned at a record
}

// part is one of the files that a merger reads.
type part struct {
	kind  partKind
	path  string // file path; for a rotated segment not yet opened, its directory
	first uint64 // seq of the file's first record; 0 until known
	file  io.ReadCloser
	*scanner

	reported bool // its first damage is in the report
}

type partKind int

const (
	closedPart partKind = iota
	activePart          // the active segment; it may be empty or end in the middle of a record
	copiedPart          // a copy made by another program; it too may be empty or end mid-record
)

func (m *merger) addActive(path string) error {
	p := &part{kind: activePart, path: path}
	ok, err := m.open(p)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if m.report.Files++; ok {
		p.first = p.rec.Seq
		m.reading = append(m.reading, p)
	}
	return err
}

// addSegments adds the closed segments that begin after the given seq.
func (m *merger) addSegments(dir string, after uint64) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return &fs.PathError{Op: "read", Path: dir, Err: withoutPath(err)}
	}

	var names []string
	for _, entry := range entries {
		if first, _ := parseSegmentName(entry.Name()); first > after {
			names = append(names, entry.Name())
		}
	}

	for _, s := range listSegments(os.DirFS(dir), names, nil) {
		m.report.Files++
		m.waiting = append(m.waiting, &part{kind: closedPart, path: dir, first: s.first})
		if m.hashed != nil && s.files.plain && s.files.zipped { // a reader may take either
			if err := m.addCopy(filepath.Join(dir, segmentName(s.first, gzipSuffix))); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return nil
}

func (m *merger) addCopy(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if info.IsDir() {
		return fmt.Errorf("%s is a directory; verify it separately, or list the files in it that you want to include", path)
	}
	p := &part{kind: copiedPart, path: path}
	ok, err := m.open(p)
	if m.report.Files++; !ok {
		return err
	}
	if !info.Mode().IsRegular() { // keep the file open: it may be a pipe, which cannot be reopened
		m.reading = append(m.reading, p)
		return nil
	}
	m.waiting = append(m.waiting, &part{kind: copiedPart, path: path, first: p.rec.Seq})
	return p.file.Close()
}

// open opens a file of the log and reads the first record. If the file has no records, open closes
// it and returns false.
func (m *merger) open(p *part) (ok bool, err error) {
	if p.kind == closedPart {
		var name string
		p.file, name, err = openSegment(os.DirFS(p.path), p.first)
		if p.path = filepath.Join(p.path, name); errors.Is(err, fs.ErrNotExist) {
			return false, nil // the segment was probably just pruned; if not, the gap is reported later
		}
	} else {
		p.file, err = os.Open(p.path)
	}
	if err != nil {
		return false, err
	}
	r, err := uncompressed(p.file)
	if err != nil {
		return m.drop(p, err), nil
	}
	if m.hashed != nil && p.kind == closedPart {
		p.file = readAhead(r, p.file)
		r = p.file
	}
	p.scanner = newScanner(r, p.first)
	return m.advance(p), nil
}

// advance reads a file's next record. If no record is left, it closes the file and returns false.
func (m *merger) advance(p *part) bool {
	switch {
	case m.hashed == nil && p.scan(), m.hashed != nil && m.scanHashed(p):
		return true
	case p.kind == closedPart && p.lines == 0:
		return m.drop(p, cmp.Or(p.err, errEmpty))
	case p.kind == activePart && errors.Is(p.err, ErrTorn):
		m.report.Torn = true
		return m.drop(p, nil)
	case p.kind == copiedPart && errors.Is(p.err, ErrTorn) && p.lines > 0:
		return m.drop(p, nil)
	}
	return m.drop(p, p.err)
}

// drop closes a part, reports its damage if there is any, and returns false.
func (m *merger) drop(p *part, damage error) bool {
	_ = p.file.Close()
	m.noteDamage(p, damage)
	return false
}

// noteDamage reports the first damage of a file. damage may be nil.
func (m *merger) noteDamage(p *part, damage error) {
	if damage != nil && !p.reported {
		p.reported, m.report.Damage = true, append(m.report.Damage, damaged(p.path, damage))
	}
}

// forEachRecord calls fn once per seq, in order. The line includes its newline.
func (m *merger) forEachRecord(fn func(line []byte, rec *Parsed) error) error {
	slices.SortStableFunc(m.waiting, func(a, b *part) int { return cmp.Compare(a.first, b.first) })
	var line []byte
	for {
		lowest, err := m.lowest()
		if lowest == nil {
			return err
		}
		if err := fn(lowest.line, &lowest.rec); err != nil {
			return err
		}
		seq := lowest.rec.Seq
		if m.hashed != nil {
			m.pass(lowest, seq, lowest.line)
		}
		line = append(line[:0], lowest.line...)
		m.reading = slices.DeleteFunc(m.reading, func(p *part) bool {
			if p.rec.Seq != seq {
				return false
			}
			if !bytes.Equal(p.line, line) {
				m.report.Damage = append(m.report.Damage, &DifferenceError{seq, lowest.path, p.path})
				return !m.drop(p, nil)
			}
			return !m.advance(p)
		})
	}
}

// lowest returns the part positioned at the lowest seq, preferring the node's own files to copies.
// It returns nil at the end of the log.
func (m *merger) lowest() (*part, error) {
	for {
		var p *part
		if len(m.reading) > 0 {
			p = slices.MinFunc(m.reading, func(a, b *part) int { return cmp.Or(cmp.Compare(a.rec.Seq, b.rec.Seq), cmp.Compare(a.kind, b.kind)) })
		}
		if len(m.waiting) == 0 || p != nil && p.rec.Seq < m.waiting[0].first {
			return p, nil
		}
		p, m.waiting = m.waiting[0], m.waiting[1:]
		if ok, err := m.open(p); err != nil {
			return nil, err
		} else if ok {
			m.reading = append(m.reading, p)
		}
	}
}

func (m *merger) close() {
	for _, p := range m.reading {
		_ = p.file.Close()
	}
}
