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

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// file is the active segment, the file that new records go to. It assigns their sequence numbers
// (seqs). Except for flush, its methods may be called only by the goroutine that is writing for the
// journal.
type file struct {
	o        Options
	dir      *directory
	segments *segmentList
	path     string
	archive  *archiver
	events   events

	copying func() // tells the watchdog that a long copy is advancing; nil while the log is being opened

	swap sync.Mutex // held while f.log and f.fd are replaced, and during flush
	log  *os.File   // the active segment, opened with O_APPEND
	fd   int        // file descriptor of f.log
	id   fileID     // identity of f.log

	end      mark                 // end of the last record written successfully
	synced   mark                 // end of the last record known to be on disk
	flushed  atomic.Pointer[mark] // end of the last record synced by flush
	began    time.Time            // time of the segment's first record, without a monotonic clock reading
	tail     int64                // number of bytes that a failed write left after f.end
	full     bool                 // the last failure was a full disk
	group    []byte               // reusable buffer in which f.number prefixes records with their sequence numbers
	times    segmentTimes
	recent   recent
	leaves   leafQueue
	position positionFile

	appended atomic.Uint64 // see Log.Appended

	startupHeader  header    // header for a rotation that Open scheduled; its reason is "" if none is pending
	skipTo         uint64    // highest seq that lost records may have used; numbering resumes after it
	rotationFailed time.Time // when a rotation triggered by size, age or an operator most recently failed
}

// After the disk fills, the log stays unavailable until resumeSpace bytes are free. This keeps it
// from failing and recovering repeatedly on the last few bytes. With less than lowSpace free,
// unauthenticated requests are counted instead of recorded.
const (
	resumeSpace = 256 << 10
	lowSpace    = 64 << 20
)

// commit numbers the lines, appends them to the log and returns the first sequence number. If sync
// is set, it waits for the disk. It succeeds only once the lines are in a segment. After an error,
// f.tail is the number of written bytes that still have to be truncated.
//
// Another program may move or truncate the file at any time. The file is therefore checked after
// the write, to detect whether these lines were affected.
//
// Any system call may hang for longer than the appenders wait. If awaited then returns an error, the
// lines are left out or rolled back, because they describe results that were never sent.
func (f *file) commit(lines []byte, sync bool, awaited func() error) (first uint64, err error) {
	if f.startupHeader.reason != "" {
		if err := f.inspect(); err != nil {
			return 0, err
		}
	}
	first = f.end.seq + 1
	b, end := f.number(lines)
	f.savePosition(end.seq)
	n := 0
	err = awaited()
	if err == nil {
		n, err = writeAll(f.fd, b)
	}
	if err == nil && sync {
		err = f.sync()
	}
	if err == nil {
		err = f.check(end.size)
	}
	if err == nil {
		err = awaited()
	}
	switch err {
	case nil:
		f.remember(first, b)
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

// remember keeps committed lines in memory, for copytruncate and for the hash tree.
func (f *file) remember(first uint64, lines []byte) {
	f.recent.add(first, lines)
	f.leaves.add(lines)
}

// number prefixes each line with its seq and notes its time. It also returns where the segment will
// end once the lines are written.
func (f *file) number(lines []byte) ([]byte, mark) {
	b, end := f.group[:0], f.end
	for line := range bytes.Lines(lines) {
		end.seq++
		start := len(b)
		b = append(jsonl.AppendSeq(b, end.seq), line...)
		f.times.add(b[start:])
	}
	if cap(b) <= keepBuffer {
		f.group = b
	}
	end.size += int64(len(b))
	return b, end
}

// savePosition updates the position file, which lets the next Open detect lost records. Call it
// before a write, with the highest seq that the write will use.
//
// It saves nothing while a rotation scheduled by Open is pending. Until that rotation, the old
// position is the only evidence that records were lost.
func (f *file) savePosition(numbered uint64) {
	if m := f.flushed.Load(); m != nil && m.seq > f.synced.seq {
		f.synced = *m
	}
	if f.startupHeader.reason == "" {
		f.position.save(position{f.synced, numbered})
	}
}

// use makes the given file the active segment and closes the previous file.
func (f *file) use(log *os.File) error {
	f.swap.Lock()
	defer f.swap.Unlock()
	if f.log != nil {
		_ = f.log.Close() // the file is already synced, so an error loses nothing
	}
	f.log, f.fd = log, int(log.Fd())
	var st unix.Stat_t
	err := unix.Fstat(f.fd, &st)
	f.id = idOf(&st)
	return err
}

// flush syncs all records up to the given mark. It may run concurrently with a write. Any failure
// is fatal.
func (f *file) flush(written mark) error {
	f.swap.Lock()
	defer f.swap.Unlock()
	if err := f.sync(); err != nil {
		return asFatal(err)
	}
	f.flushed.Store(&written)
	return nil
}

// writeAll writes b and returns the number of bytes written, even on error.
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

// sync waits until the log is on disk. File systems with delayed allocation can report a full disk
// here. The caller may then truncate its write and continue, because earlier data is already
// synced. Any other failure is fatal.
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

// check verifies that the log's path still refers to the open file, and that the file has the given
// size. It returns errTaken if the file was moved or emptied, and errSize for any other wrong size.
// Other errors are fatal.
func (f *file) check(size int64) error {
	for {
		id, found, err := statPath(f.path)
		switch {
		case err == unix.EINTR:
			continue
		case err == unix.EIO:
			return &fatalError{cause: err}
		case err != nil || id != f.id:
			return errTaken
		case found == size:
			return nil
		case emptied(found, size-f.end.size):
			return errTaken
		}
		return errSize
	}
}

// emptied reports whether an unexpected file size means that another program truncated the file to
// zero. Such a file is either empty or holds only our most recent write, whose length is the second
// argument.
//
// A partial truncation must not count, because an emptied file gets replaced, which would destroy
// the remaining records.
func emptied(size, written int64) bool { return size == 0 || size == written }

// inspect checks whether another program has moved or emptied the active segment, and rotates if
// so. It also performs any rotation that Open scheduled.
func (f *file) inspect() error {
	var err error
	if f.startupHeader.reason != "" {
		err = f.rotate(f.startupHeader.reason, f.end, nil)
	} else if err = f.check(f.end.size); err == errTaken {
		err = f.follow(f.end, nil)
	}
	f.full = isFull(err)
	return err
}

// rollback removes the bytes of a failed write, even if another program emptied the file just
// before that write. If the size shows any other outside change, rollback leaves the file alone and
// the next Open reports the bad line.
func (f *file) rollback() {
	var st unix.Stat_t
	if f.tail == 0 || unix.Fstat(f.fd, &st) != nil {
		return
	}
	if before := st.Size - f.tail; (before == f.end.size || before == 0) && unix.Ftruncate(f.fd, before) != nil {
		return // keep f.tail, so that f.heal retries the truncation
	}
	f.tail = 0
}

// noteAppended runs while the log is failing. If the file at the log's path is longer than what this
// process wrote, it remembers where the foreign lines begin. It looks at the path and not at the open
// file, because the path is what the next Open reads.
func (f *file) noteAppended(failure error) {
	if isFatal(failure) {
		return // the write that failed may still be in the file
	}
	if _, size, err := statPath(f.path); err == nil && size > f.end.size+f.tail {
		f.appended.Store(max(f.end.seq, f.skipTo) + 1)
	}
}

// heal tries to make the log writable again.
func (f *file) heal() error {
	f.rollback()
	if f.full {
		if free, err := f.dir.free(); err == nil && free < resumeSpace {
			return errFull
		}
	}
	return f.inspect()
}

// finish syncs the log and saves the position at shutdown. If another program has just moved or
// emptied the file, finish rotates first to preserve the file's records.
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
