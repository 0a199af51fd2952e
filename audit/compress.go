package audit

import (
	"bufio"
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/klauspost/compress/gzip"
)

// errChanged means that another program modified a segment during compression.
var errChanged = errors.New("the segment changed while it was compressed")

// compress verifies a rotated segment and writes a compressed copy and an index. Only then does it
// remove the uncompressed file. It also rebuilds the missing index of a compressed segment. It
// returns ErrCorrupt, errChanged, or a context or file system error.
func (d *directory) compress(ctx context.Context, first uint64) error {
	plain, zipped, indexed := segmentName(first, plainSuffix), segmentName(first, gzipSuffix), segmentName(first, indexSuffix)
	before := d.size(plain)
	var x *index
	var filters []byte
	err := d.replace(zipped, func(w *os.File) (err error) {
		x, filters, err = writeMembers(ctx, w, d.FS(), first)
		if d.size(plain) != before {
			return errChanged
		}
		return err
	})
	if err == nil {
		err = d.replace(indexed, func(w *os.File) error {
			_, err := w.Write(append(x.encode(), filters...))
			return err
		})
	}
	if err != nil {
		return err
	}
	if err := d.Remove(plain); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// replace writes a file atomically and durably. Only the archiver calls it.
func (d *directory) replace(name string, fill func(*os.File) error) error {
	if err := d.write(scratchName, fill); err != nil {
		return err
	}
	if err := d.Rename(scratchName, name); err != nil {
		return errors.Join(err, d.Remove(scratchName))
	}
	return d.sync()
}

// size returns the size of a file in bytes, or -1 on error.
func (d *directory) size(name string) int64 {
	info, err := d.Lstat(name)
	if err != nil {
		return -1
	}
	return info.Size()
}

// writeMembers writes the lines of a segment to w as gzip members. It returns their index and their
// Bloom filters, which take about a fiftieth of the segment's size.
func writeMembers(ctx context.Context, w *os.File, dir fs.FS, first uint64) (x *index, filters []byte, err error) {
	x = new(index)
	buffered := bufio.NewWriterSize(w, 256<<10)
	zip, _ := gzip.NewWriterLevel(buffered, gzip.BestSpeed) // cannot fail: the compression level is valid
	var m member
	var terms []uint64
	endMember := func() (err error) {
		if err := errors.Join(ctx.Err(), zip.Close(), buffered.Flush()); err != nil {
			return err
		}
		zip.Reset(buffered)
		m.facets = allFacets
		filters = appendFilter(filters, &m, terms)
		x.Members, x.Last = append(x.Members, m), m.Last
		x.fingerprint, err = fingerprintOf(w)
		m, terms = member{Offset: x.Size}, terms[:0]
		return err
	}
	err = readSegment(dir, first, func(line []byte, rec *Parsed) error {
		if m.endsBefore(line) {
			if err := endMember(); err != nil {
				return err
			}
		}
		m.add(line, rec.Seq, rec.Time)
		terms = appendTerms(terms, &rec.Record)
		terms = appendFacets(terms, &rec.Record)
		_, err := zip.Write(line)
		return err
	})
	if err == nil {
		err = endMember()
	}
	return x, filters, err
}
