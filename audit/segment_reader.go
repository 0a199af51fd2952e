package audit

import (
	"cmp"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"slices"
	"syscall"
)

// segmentReader reads the members of one segment, active or closed.
type segmentReader struct {
	layout
	archive *archiver
	span    Span
	name    string
	file    *os.File
	index   *os.File // nil unless the layout comes from it
}

// openToRead opens a file without blocking on a named pipe.
func (d *directory) openToRead(name string) (*os.File, error) {
	return d.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
}

// openReader opens segment s of v. It may return errStale.
func (l *Log) openReader(v *view, s Span, pause func() error) (_ *segmentReader, err error) {
	dir, active, zipped := l.archive.dir, s.From == v.end.segment, segmentName(s.From, gzipSuffix)
	r := &segmentReader{archive: l.archive, span: s, name: segmentName(s.From, plainSuffix)}
	if active {
		r.name = fileName
	} else if dir.size(r.name) <= 0 && dir.has(zipped) {
		r.name = zipped
	}
	if r.file, err = dir.openToRead(r.name); errors.Is(err, fs.ErrNotExist) {
		return nil, cmp.Or(l.confirm(v, s), errStale)
	} else if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			r.close()
		}
	}()
	info, err := r.file.Stat()
	if err != nil {
		return nil, err
	}
	if r.name != zipped || !r.useIndex() {
		size := info.Size()
		if active {
			size = v.end.size // later bytes may yet be rolled back
		}
		if r.layout = l.archive.layouts.get(s.From, info, r.name == zipped); !r.closed {
			err = r.extend(r.file, s.From, size, pause)
			r.closed = err == nil && !active
			l.archive.layouts.put(s.From, r.layout)
		}
	}
	if err == nil && !r.complete() {
		err = l.confirm(v, s)
		if now, gone := dir.Stat(r.name); err == nil && (gone != nil || !os.SameFile(now, info)) {
			err = errStale
		}
		if err != nil {
			l.archive.layouts.drop(s.From)
		}
	}
	return r, err
}

// useIndex takes the layout from the index, and reports whether that is valid.
func (r *segmentReader) useIndex() bool {
	if f, err := r.archive.dir.openToRead(segmentName(r.span.From, indexSuffix)); err == nil {
		if x, err := decodeIndex(f, r.file, r.span.From); err == nil {
			r.index, r.members = f, x.Members
			for _, m := range x.Members {
				r.starts = append(r.starts, gzipStart{m.Offset, m.Start})
			}
			return true
		}
		_ = f.Close()
	}
	r.archive.suspectIndex(r.span.From)
	return false
}

func (r *segmentReader) close() {
	_ = r.file.Close()
	if r.index != nil {
		_ = r.index.Close()
	}
}

// piece is a member or a hole.
type piece struct {
	Span
	member *member
	cause  string // of a hole
	lines  []byte // nil unless the member was read
}

// pieces divides all seqs of the segment, in ascending order.
func (r *segmentReader) pieces() []piece {
	all, next := make([]piece, 0, len(r.members)), r.span.From
	cause := HoleMissing
	for i := range r.members {
		m := &r.members[i]
		if m.First > r.span.To {
			cause = HoleDamaged
			break
		}
		if m.First > next {
			all = append(all, piece{Span: Span{next, m.First - 1}, cause: HoleDamaged})
		}
		all, next = append(all, piece{Span: Span{m.First, min(m.Last, r.span.To)}, member: m}), m.Last+1
	}
	if r.ragged {
		cause = HoleDamaged
	}
	if next <= r.span.To {
		all = append(all, piece{Span: Span{next, r.span.To}, cause: cause})
	}
	return all
}

func (r *segmentReader) complete() bool {
	return !slices.ContainsFunc(r.pieces(), func(p piece) bool { return p.member == nil })
}

// memberBuffer is the reusable memory for reading one member.
type memberBuffer struct {
	lines []byte
	zip   inflater
}

// load sets p.lines, or makes p a hole. Calls with different buffers may run concurrently.
func (r *segmentReader) load(p *piece, b *memberBuffer) (err error) {
	m := p.member
	b.lines = slices.Grow(b.lines[:0], int(m.Size))[:m.Size]
	if r.starts == nil {
		_, err = r.file.ReadAt(b.lines, m.Start)
	} else if err = b.zip.seek(r.file, r.starts, m.Start); err == nil {
		_, err = io.ReadFull(&b.zip, b.lines)
	}
	switch {
	case isFileError(err):
		return err
	case err == nil && crc32.ChecksumIEEE(b.lines) == m.Sum:
		p.lines = b.lines
	case r.index == nil: // the file has changed since it was scanned
		r.archive.layouts.drop(r.span.From)
		return errStale
	default:
		p.cause = HoleDamaged
	}
	return nil
}
