package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// scanAtLeast is how much of the end of the active segment a start checks, beside
// everything that was not synced. The archiver checks the rest.
const scanAtLeast = 8 << 20

// openFile locks the directory, finishes a rotation that a crash interrupted, and
// opens the active segment. torn is the bytes of a torn last line that were cut off.
// What it leaves is on the disk, name included, whatever a crashed process had left
// in the page cache.
func openFile(o Options) (_ *file, torn int64, err error) {
	dir, err := openDirectory(o)
	if err != nil {
		return nil, 0, err
	}
	f := &file{o: o, dir: dir, path: filepath.Join(o.Dir, fileName)}
	defer func() {
		if err != nil {
			_ = f.close()
		}
	}()
	if err := f.finishRotation(); err != nil {
		return nil, 0, fmt.Errorf("finishing a rotation in audit directory %s: %w", o.Dir, err)
	}
	segments, err := listSegments(dir.FS())
	if err != nil {
		return nil, 0, fmt.Errorf("audit directory %s: %w", o.Dir, err)
	}
	if err := f.openActive(); err != nil {
		return nil, 0, fmt.Errorf("audit log: %w", err)
	}
	if err := f.position.open(dir); err != nil {
		o.Logger.Warn("the position of the audit log cannot be kept", "error", err)
	}
	if torn, err = f.resume(f.position.load(), segments); err != nil {
		return nil, 0, fmt.Errorf("audit log %s: %w", f.path, err)
	}
	if err := dir.applyAccess(f.log, segments, o.Logger); err != nil {
		return nil, 0, err
	}
	f.synced = f.end
	return f, torn, errors.Join(f.sync(), dir.sync(), dir.syncOwnName())
}

// openActive opens or creates the active segment. It is locked too, since it may be
// moved into another directory with its writer still running.
func (f *file) openActive() error {
	if there, err := f.dir.Lstat(fileName); err == nil && isEmptyFile(there) {
		_ = f.dir.Remove(fileName) // logrotate may have made it for another user
	}
	log, err := f.dir.openRegular(fileName, os.O_RDWR|os.O_CREATE|os.O_APPEND)
	if err != nil {
		return err
	}
	if err := errors.Join(f.use(log), flock(log, f.path)); err != nil {
		return err
	}
	return f.sync()
}

// finishRotation completes a rotation whose closed segment has its name, and
// discards any other: see rotate.
func (f *file) finishRotation() error {
	_, _ = f.dir.Remove(closingName), f.dir.Remove(scratchName)
	if !f.dir.has(nextName) {
		return nil
	}
	next := f.firstRecord(nextName)
	previous, _ := strconv.ParseUint(next.Fields["previous"], 10, 64)
	if !next.is(opSegment) || !f.dir.has(segmentName(previous, plainSuffix)) {
		return f.dir.Remove(nextName)
	}
	if there, err := f.dir.Lstat(fileName); err == nil && !isEmptyFile(there) {
		if seq := f.firstRecord(fileName).Seq; seq < previous || seq >= next.Seq {
			if _, err := f.setAside(); err != nil {
				return err
			}
		}
	}
	f.o.Logger.Info("finishing an interrupted rotation of the audit log", "first_seq", next.Seq)
	if missing := next.Fields["missing"]; missing != "" {
		f.events.missing.Add(parseSpans(missing).count())
		f.o.Logger.Warn(missingDetail, "path", f.path, "missing", missing)
	}
	if err := f.dir.sync(); err != nil {
		return err
	}
	return f.dir.Rename(nextName, fileName)
}

// firstRecord returns the first record of a file, or a zero one.
func (f *file) firstRecord(name string) Parsed {
	r, err := f.dir.openRegular(name, os.O_RDONLY)
	if err != nil {
		return Parsed{}
	}
	defer r.Close()
	s := newScanner(io.LimitReader(r, MaxRecord), 0)
	s.scan()
	return s.rec
}

// resume finds the end of the log. If the active segment is not as it was left,
// a rotation is owed whose header says so.
func (f *file) resume(left position, segments []segment) (torn int64, err error) {
	var newest uint64
	if len(segments) > 0 {
		newest = segments[len(segments)-1].first
	}
	first := f.firstRecord(fileName)
	if first.is(opSegment) && first.Fields["format"] != segmentFormat {
		return 0, errors.New("a later release wrote it; start that one, or move the directory away")
	}
	if first.Seq != 0 && (first.Seq <= newest || first.Seq < left.synced.segment) { // its numbers are taken
		if f.owed.foreign, err = f.setAside(); err == nil {
			err = f.openActive()
		}
		if first = (Parsed{}); err != nil {
			return 0, err
		}
	}
	expected := first.Seq
	if !first.is(opSegment) {
		if expected, err = f.expectedStart(left, newest); err != nil {
			return 0, err
		}
	}
	// A kill right after copytruncate leaves a file that begins with the last group.
	begins := expected
	if first.Seq > expected && (newest != 0 || left != position{}) {
		begins = first.Seq
	}
	unsynced := int64(math.MaxInt64)
	if left.synced.segment == begins {
		unsynced = left.synced.size
	}
	if torn, err = f.scan(begins, unsynced); err != nil {
		return 0, err
	}
	if f.began = first.Time; f.end.size == 0 {
		f.began = f.o.Now().Round(0)
	}
	if f.end.size == 0 || f.end.seq < left.synced.seq {
		f.skipTo = left.numbered
	}
	f.owed.missing = spans{}.with(expected, begins-1).with(f.end.seq+1, f.skipTo)
	if len(f.owed.missing) > 0 || f.end.size == 0 && begins > 1 {
		f.owed.reason = reasonStart
	}
	return torn, nil
}

// expectedStart returns the seq with which the active segment began.
func (f *file) expectedStart(left position, newest uint64) (seq uint64, err error) {
	if left.synced.segment > newest || newest == 0 {
		return cmp.Or(left.synced.segment, 1), nil
	}
	progress := f.progress()
	err = readSegment(f.dir.FS(), newest, func(_ []byte, rec *Parsed) error {
		seq = rec.Seq + 1
		progress(rec.Seq)
		return nil
	})
	return seq, err
}

// scan checks the end of the active segment, from the offset unsynced on at least,
// cuts off a torn last line, and sets f.end.
func (f *file) scan(first uint64, unsynced int64) (torn int64, err error) {
	info, err := f.log.Stat()
	if err != nil {
		return 0, err
	}
	from := max(0, min(unsynced-1, info.Size()-scanAtLeast))
	// After a failed fdatasync the page cache shows bytes that the disk does not have.
	if err := dropCache(f.fd, max(0, from-scanAtLeast)); err != nil {
		f.o.Logger.Warn("the page cache of the audit log could not be dropped", "error", err)
	}
	s := f.scanFrom(from, info.Size(), first)
	if from > 0 && (s.lines == 0 || errors.Is(s.err, ErrCorrupt)) {
		s = f.scanFrom(0, info.Size(), first) // to name the line
	}
	if s.err != nil && !errors.Is(s.err, ErrTorn) {
		return 0, s.err
	}
	f.end = mark{segment: first, seq: s.next - 1, size: s.offset}
	if s.err == nil {
		return 0, nil
	}
	// Truncate would fill a file with zeros that others have emptied meanwhile.
	if now, err := f.log.Stat(); err != nil || now.Size() != info.Size() {
		return 0, cmp.Or(err, errSize)
	}
	if err := f.log.Truncate(s.offset); err != nil {
		return 0, fmt.Errorf("cutting off the torn last line: %w", withoutPath(err))
	}
	return info.Size() - s.offset, nil
}

// scanFrom reads the active segment to its end: all of it, or from the line after
// the one that the offset is in.
func (f *file) scanFrom(offset, size int64, first uint64) *scanner {
	s := newScanner(io.NewSectionReader(f.log, offset, size-offset), first)
	if offset > 0 {
		_, skipped, _ := s.readLine() // scan meets an error again
		s.next, s.offset = 0, offset+skipped
	}
	for progress := f.progress(); s.scan(); {
		progress(s.rec.Seq)
	}
	return s
}

// progress returns a function that logs, once a second, how far a start has read.
func (f *file) progress() func(seq uint64) {
	said := time.Now()
	return func(seq uint64) {
		if seq%256 == 0 && time.Since(said) >= time.Second {
			said = time.Now()
			f.o.Logger.Info("reading the audit log", "directory", f.dir.path, "seq", seq)
		}
	}
}
