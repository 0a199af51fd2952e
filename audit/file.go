package audit

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// file is the active segment. It numbers the records. Whoever holds the journal's
// turn to write owns it, except for flush.
type file struct {
	o       Options
	dir     *directory
	path    string
	archive *archiver
	events  events

	swap sync.Mutex // held to replace log and fd, and by flush while it uses them
	log  *os.File   // O_APPEND
	fd   int        // of log
	dev  uint64     // identity of fd, which no other file can have while it is open
	ino  uint64

	end      mark                 // after the last record that was written successfully
	synced   mark                 // after the last one known to be on the disk
	flushed  atomic.Pointer[mark] // the same, as flush knows it
	began    time.Time            // of the first record, without a monotonic reading
	tail     int64                // bytes of a failed write beyond end, still to be cut off
	full     bool                 // the last failure was for want of space
	group    []byte               // buffer for numbered lines
	recent   recent
	position positionFile

	owed           header    // with a reason: the start wants a rotation before anything is written
	skipTo         uint64    // seqs up to this one may be in a file that others took
	rotationFailed time.Time // the last one by size, age or request
}

// Space below which a log that ran full stays unavailable, so that the last free
// bytes of a block do not make it come and go; and below which unauthenticated
// requests are only counted.
const (
	resumeSpace = 256 << 10
	lowSpace    = 64 << 20
)

// commit numbers lines that lack their seq, writes them at the end of the log and,
// where sync is set, waits for the disk. It returns the first seq only when they
// stand in a segment. After an error the file is as it was, or f.tail says what heal
// has to cut off.
//
// The check comes last, so that it vouches for the records themselves: since the
// file is opened with O_APPEND, any change by others shows in its size.
func (f *file) commit(lines []byte, sync bool) (first uint64, err error) {
	if f.owed.reason != "" {
		if err := f.inspect(); err != nil {
			return 0, err
		}
	}
	first = f.end.seq + 1
	b, end := f.number(lines)
	f.savePosition(end.seq)
	n, err := writeAll(f.fd, b)
	if err == nil && sync {
		err = f.sync()
	}
	if err == nil {
		err = f.check(end.size)
	}
	switch err {
	case nil:
		f.recent.add(first, b)
		if f.end = end; sync {
			f.synced = end
		}
	case errTaken:
		err = f.follow(end, b)
	}
	if err != nil {
		if !isFatal(err) {
			f.tail = int64(n)
			f.rollback()
			f.savePosition(f.end.seq)
		}
		f.full = isFull(err)
	}
	return first, err
}

// number returns the lines with their seqs, and the end of the segment after them.
func (f *file) number(lines []byte) ([]byte, mark) {
	b, end := f.group[:0], f.end
	for line := range bytes.Lines(lines) {
		end.seq++
		b = append(appendSeq(b, end.seq), line...)
	}
	if cap(b) <= keepBuffer {
		f.group = b
	}
	end.size += int64(len(b))
	return b, end
}

// savePosition is called before records up to seq numbered are written. While a
// rotation is owed the position stays, as all that tells of the missing records.
func (f *file) savePosition(numbered uint64) {
	if m := f.flushed.Load(); m != nil && m.seq > f.synced.seq {
		f.synced = *m
	}
	if f.owed.reason == "" {
		f.position.save(position{f.synced, numbered})
	}
}

// use makes log the active segment, and closes the one before.
func (f *file) use(log *os.File) error {
	f.swap.Lock()
	defer f.swap.Unlock()
	if f.log != nil {
		_ = f.log.Close() // it was synced
	}
	f.log, f.fd = log, int(log.Fd())
	var st unix.Stat_t
	err := unix.Fstat(f.fd, &st)
	f.dev, f.ino = uint64(st.Dev), st.Ino
	return err
}

// flush syncs the records before a mark while others may be writing. Any failure is fatal.
func (f *file) flush(written mark) error {
	f.swap.Lock()
	defer f.swap.Unlock()
	if err := f.sync(); err != nil {
		return asFatal(err)
	}
	f.flushed.Store(&written)
	return nil
}

// writeAll writes b and tells how much of it was written, also on error.
func writeAll(fd int, b []byte) (int, error) {
	done := 0
	for done < len(b) {
		n, err := unix.Write(fd, b[done:])
		if n > 0 {
			done += n
		}
		switch {
		case err == unix.EINTR:
		case err == unix.EIO:
			return done, &fatalError{cause: err}
		case isFull(err):
			return done, fmt.Errorf("%w (%w)", errFull, err)
		case err != nil:
			return done, fmt.Errorf("the audit log cannot be written: %w", err)
		case n == 0:
			return done, fmt.Errorf("the audit log cannot be written: %w", io.ErrShortWrite)
		}
	}
	return done, nil
}

func isFull(err error) bool {
	return errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT)
}

// sync waits until the log's bytes are on the disk. For want of space (file
// systems that allocate late) the caller may cut off what it wrote and go on, as
// all before it was synced; any other failure is fatal.
func (f *file) sync() error {
	for {
		err := datasync(f.fd)
		switch {
		case err == nil:
			return nil
		case err == unix.EINTR:
		case isFull(err):
			return fmt.Errorf("%w (%w)", errFull, err)
		default:
			return &fatalError{cause: err}
		}
	}
}

// check compares the file at the path with the open one and the size that it should
// have. Errors: errTaken, errSize, a fatal one.
func (f *file) check(size int64) error {
	var st unix.Stat_t
	for {
		err := unix.Lstat(f.path, &st)
		switch {
		case err == unix.EINTR:
			continue
		case err == unix.EIO:
			return &fatalError{cause: err}
		case err != nil || uint64(st.Dev) != f.dev || st.Ino != f.ino:
			return errTaken
		case st.Size == size:
			return nil
		case emptied(st.Size, size-f.end.size):
			return errTaken
		}
		return errSize
	}
}

// emptied reports whether a file of an unexpected size was cut to nothing, after or
// before the last write of so many bytes. Any other cut leaves records that may be
// nowhere else, so that the file must not be replaced.
func emptied(size, written int64) bool { return size == 0 || size == written }

// inspect makes sure that the active segment is at its path, by a rotation if need be.
func (f *file) inspect() error {
	var err error
	if f.owed.reason != "" {
		err = f.rotate(f.owed.reason, f.end, nil)
	} else if err = f.check(f.end.size); err == errTaken {
		err = f.follow(f.end, nil)
	}
	f.full = isFull(err)
	return err
}

// rollback cuts off the failed write, unless the size shows that others changed
// the file in another way than by emptying it: then nothing more is cut, and the
// next Open names the bad line.
func (f *file) rollback() {
	var st unix.Stat_t
	if f.tail == 0 || unix.Fstat(f.fd, &st) != nil {
		return
	}
	if before := st.Size - f.tail; (before == f.end.size || before == 0) && unix.Ftruncate(f.fd, before) != nil {
		return // heal tries again
	}
	f.tail = 0
}

// heal makes the log fit to be written again, or says why it is not.
func (f *file) heal() error {
	f.rollback()
	if f.full {
		if free, err := f.dir.free(); err == nil && free < resumeSpace {
			return errFull
		}
	}
	return f.inspect()
}

// finish syncs the log at its end and saves the position. Lines that others have
// just taken away are rescued while they are still at hand.
func (f *file) finish() error {
	if err := f.inspect(); isFatal(err) {
		return err
	}
	if err := f.sync(); err != nil {
		return err
	}
	f.synced = f.end
	f.savePosition(f.end.seq)
	return nil
}

// close releases the log and the directory's lock.
func (f *file) close() error {
	var err error
	if f.log != nil {
		err = f.log.Close()
	}
	return errors.Join(err, f.position.close(), f.dir.close())
}
