package audit

import (
	"io"
	"slices"
)

const (
	recentSize = 16 << 20 // capacity of the buffer of recent lines, in bytes
	blockSize  = 64 << 10
)

// recent keeps a segment's most recent lines in memory, to protect them from logrotate's
// copytruncate. That option copies the file, syncs the copy and then truncates the file. Lines
// written between the copy and the truncation survive only in this buffer.
type recent struct {
	blocks []block // buffered lines, oldest block first
	size   int     // total size of the buffered lines, in bytes
}

// block holds consecutive complete lines.
type block struct {
	first uint64
	lines []byte
}

// add copies lines into the buffer. Their sequence numbers start at first.
func (r *recent) add(first uint64, lines []byte) {
	r.size += len(lines)
	if n := len(r.blocks); n > 0 {
		if last := &r.blocks[n-1]; len(last.lines)+len(lines) <= cap(last.lines) {
			last.lines = append(last.lines, lines...)
			return
		}
	}
	var buf []byte
	for len(r.blocks) > 0 && r.size-len(r.blocks[0].lines) >= recentSize {
		buf = r.blocks[0].lines
		r.size -= len(buf)
		r.blocks = slices.Delete(r.blocks, 0, 1)
	}
	if size := max(blockSize, len(lines)); cap(buf) != size {
		buf = make([]byte, size)
	}
	r.blocks = append(r.blocks, block{first, append(buf[:0], lines...)})
}

// first returns the seq of the oldest line, or 0 if there is none.
func (r *recent) first() uint64 {
	if len(r.blocks) == 0 {
		return 0
	}
	return r.blocks[0].first
}

func (r *recent) writeTo(w io.Writer) error {
	for _, b := range r.blocks {
		if _, err := w.Write(b.lines); err != nil {
			return err
		}
	}
	return nil
}
