package audit

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"strconv"
)

// mark is a record boundary in the active segment.
type mark struct {
	segment uint64 // sequence number of the segment's first record
	seq     uint64 // sequence number of the record that ends at the boundary
	size    int64  // byte offset of the boundary
}

// position tells Open where the log ended, even if another program has moved or emptied the active
// segment. The position is only a hint, not audit evidence. It may be stale after a power failure,
// and Open also works without one.
type position struct {
	synced   mark   // boundary up to which the segment is synced to disk
	numbered uint64 // upper bound on the sequence numbers written so far
}

// positionSize is the size of the position file. Its single line is padded to this length, so that
// each write fully replaces the last.
const positionSize = 160

func (p position) encode(b []byte) []byte {
	b = strconv.AppendUint(append(b[:0], "segment="...), p.synced.segment, 10)
	b = strconv.AppendInt(append(b, " offset="...), p.synced.size, 10)
	b = strconv.AppendUint(append(b, " seq="...), p.synced.seq, 10)
	b = strconv.AppendUint(append(b, " numbered="...), p.numbered, 10)
	sum := crc32.ChecksumIEEE(b)
	b = strconv.AppendUint(append(b, " crc="...), uint64(sum), 10)
	for len(b) < positionSize-1 {
		b = append(b, ' ')
	}
	return append(b, '\n')
}

// decodePosition parses the content of the position file. It returns the zero position if b is
// invalid.
func decodePosition(b []byte) (p position) {
	_, err := fmt.Sscanf(string(b), "segment=%d offset=%d seq=%d numbered=%d", &p.synced.segment, &p.synced.size, &p.synced.seq, &p.numbered)
	if err != nil || !bytes.Equal(b, p.encode(nil)) {
		return position{}
	}
	return p
}

// positionFile is the file that stores the log's position. Failing to write it never fails a
// request.
type positionFile struct {
	file *os.File // nil if it could not be opened
	buf  []byte
}

// open opens, reopens or creates the file.
func (f *positionFile) open(d *directory) error {
	file, err := d.openRegular(positionName, os.O_RDWR|os.O_CREATE)
	if err != nil {
		return err
	}
	if f.file != nil {
		_ = f.file.Close()
	}
	f.file = file
	return d.setAccess(file)
}

func (f *positionFile) load() position {
	b := make([]byte, positionSize)
	n, _ := f.file.ReadAt(b, 0)
	return decodePosition(b[:n])
}

// save writes the position without syncing. That is enough to survive a process crash.
func (f *positionFile) save(p position) {
	f.buf = p.encode(f.buf)
	_, _ = f.file.WriteAt(f.buf, 0)
}

func (f *positionFile) close() error {
	if f.file == nil {
		return nil
	}
	return errors.Join(f.file.Sync(), f.file.Close())
}
