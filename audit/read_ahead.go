package audit

import "io"

// The memory of one aheadReader.
const (
	aheadBlocks = 4
	aheadSize   = 256 << 10
)

// aheadReader reads in a goroutine of its own, so that decompressing and hashing run on two cores.
type aheadReader struct {
	full, free chan []byte
	err        error // set before full is closed
	block      []byte
	unread     []byte // the rest of block
	file       io.Closer
}

// readAhead starts to read r. Close, which must be called once, ends that and closes file.
func readAhead(r io.Reader, file io.Closer) *aheadReader {
	a := &aheadReader{full: make(chan []byte, aheadBlocks), free: make(chan []byte, aheadBlocks), file: file}
	for range aheadBlocks {
		a.free <- make([]byte, 0, aheadSize)
	}
	go func() {
		defer close(a.full)
		for b := range a.free {
			for b = b[:0]; len(b) < cap(b) && a.err == nil; {
				var n int
				n, a.err = r.Read(b[len(b):cap(b)])
				b = b[:len(b)+n]
			}
			if a.full <- b; a.err != nil {
				return
			}
		}
	}()
	return a
}

func (a *aheadReader) Read(p []byte) (int, error) {
	for len(a.unread) == 0 {
		if a.block != nil {
			a.free <- a.block
		}
		var more bool
		if a.block, more = <-a.full; !more {
			return 0, a.err
		}
		a.unread = a.block
	}
	n := copy(p, a.unread)
	a.unread = a.unread[n:]
	return n, nil
}

func (a *aheadReader) Close() error {
	close(a.free)
	for range a.full {
	}
	return a.file.Close()
}
