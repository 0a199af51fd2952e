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

// scanAtLeast is the minimum number of bytes that Open checks at the end of the active segment.
// Open checks more if needed to cover all unsynced data. The archiver checks the whole segment
// after its rotation.
const scanAtLeast = 8 << 20

// openFile locks the directory, finishes any rotation interrupted by a crash, and opens the active
// segment. It syncs the file and the directory, since a crashed process may have left changes in
// the page cache. If the segment ends in a partial line, openFile removes that line and returns the
// number of bytes removed.
func openFile(o Options) (_ *file, torn int64, err error) {
	dir, err := openDirectory(o)
	if err != nil {
		return nil, 0, err
	}
	f := &file{o: o, dir: dir, segments: &segmentList{dir: dir}, path: filepath.Join(o.Dir, fileName)}
	defer func() {
		if err != nil {
			_ = f.close()
		}
	}()
	if err := f.finishRotation(); err != nil {
		return nil, 0, fmt.Errorf("finishing a rotation in audit directory %s: %w", o.Dir, err)
	}
	if err := f.segments.reread(); err != nil {
		return nil, 0, fmt.Errorf("audit directory %s: %w", o.Dir, err)
	}
	segments := f.segments.get(math.MaxUint64)
	if err := f.openActive(); err != nil {
		return nil, 0, fmt.Errorf("audit log: %w", err)
	}
	if err := f.position.open(dir); err != nil {
		o.Logger.Warn("cannot open the audit log's position file", "error", err)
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

// openActive opens or creates the active segment and locks the file. The directory's lock is not
// enough, because the file may be moved to another directory while a node is still writing to it.
func (f *file) openActive() error {
	if there, err := f.dir.Lstat(fileName); err == nil && isEmptyFile(there) {
		_ = f.dir.Remove(fileName) // recreate the empty file: logrotate may have given it another owner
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

// finishRotation completes or discards a rotation that a crash interrupted. The commit point is the
// renaming of the old segment to its final name. See rotate.
func (f *file) finishRotation() error {
	_, _ = f.dir.Remove(closingName), f.dir.Remove(scratchName)
	if !f.dir.has(nextName) {
		return nil
	}
	next := f.firstRecord(nextName)
	previous, _ := strconv.ParseUint(next.Fields["previous"], 10, 64)
	if !isOwn(&next, opSegment) || !f.dir.has(segmentName(previous, plainSuffix)) {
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

// firstRecord returns the first record of a file, or the zero value.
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

// resume finds the end of the audit log. If another program changed the active segment while the
// node was down, resume schedules a rotation. The new segment's header then records the change.
func (f *file) resume(saved position, segments []segment) (torn int64, err error) {
	var newest uint64
	if len(segments) > 0 {
		newest = segments[len(segments)-1].first
	}
	first := f.firstRecord(fileName)
	if isOwn(&first, opSegment) && first.Fields["format"] != segmentFormat {
		return 0, errors.New("a later release of Signet wrote this log; run that release, or move the audit directory aside")
	}
	if first.Seq != 0 && (first.Seq <= newest || first.Seq < saved.synced.segment) { // the active file starts at a sequence number that earlier segments have already used
		if f.startupHeader.foreign, err = f.setAside(); err == nil {
			err = f.openActive()
		}
		if first = (Parsed{}); err != nil {
			return 0, err
		}
	}
	expected := first.Seq
	if !isOwn(&first, opSegment) {
		if expected, err = f.expectedStart(saved, newest); err != nil {
			return 0, err
		}
	}
	// The file's first seq may be higher than expected. That happens if logrotate emptied the file,
	// and the node then wrote more records but was killed before it noticed the truncation.
	begins := expected
	if first.Seq > expected && (newest != 0 || saved != position{}) {
		begins = first.Seq
	}
	unsynced := int64(math.MaxInt64)
	if saved.synced.segment == begins {
		unsynced = saved.synced.size
	}
	if torn, err = f.scan(begins, unsynced); err != nil {
		return 0, err
	}
	if f.began = first.Time; f.end.size == 0 {
		f.began = f.o.Now().Round(0)
	}
	if f.end.size == 0 || f.end.seq < saved.synced.seq {
		f.skipTo = saved.numbered
	}
	f.startupHeader.missing = spans{}.with(expected, begins-1).with(f.end.seq+1, f.skipTo)
	if len(f.startupHeader.missing) > 0 || f.end.size == 0 && begins > 1 {
		f.startupHeader.reason = reasonStart
	}
	return torn, nil
}

// expectedStart returns the seq that the active segment's first record should have.
func (f *file) expectedStart(saved position, newest uint64) (seq uint64, err error) {
	if saved.synced.segment > newest || newest == 0 {
		return cmp.Or(saved.synced.segment, 1), nil
	}
	progress := f.progress()
	err = readSegment(f.dir.FS(), newest, func(_ []byte, rec *Parsed) error {
		seq = rec.Seq + 1
		progress(rec.Seq)
		return nil
	})
	return seq, err
}

// scan checks the tail of the active segment, removes a torn last line and sets f.end. The check
// covers all data that may not have reached the disk. The last argument is the byte offset where
// that data starts.
func (f *file) scan(first uint64, unsynced int64) (torn int64, err error) {
	info, err := f.log.Stat()
	if err != nil {
		return 0, err
	}
	from := max(0, min(unsynced-1, info.Size()-scanAtLeast))
	// Drop the page cache, so that the scan reads from disk. After a failed fdatasync, the cache
	// can hold bytes that never reached the disk.
	if err := dropCache(f.fd, max(0, from-scanAtLeast)); err != nil {
		f.o.Logger.Warn("the page cache of the audit log could not be dropped", "error", err)
	}
	s := f.scanFrom(from, info.Size(), first)
	if from > 0 && (s.lines == 0 || errors.Is(s.err, ErrCorrupt)) {
		s = f.scanFrom(0, info.Size(), first) // rescan from the start, so that an error has the right line number
	}
	if s.err != nil && !errors.Is(s.err, ErrTorn) {
		return 0, s.err
	}
	f.end = mark{segment: first, seq: s.next - 1, size: s.offset}
	if s.err == nil {
		return 0, nil
	}
	// If another program has emptied the file since the scan, Truncate would fill it with zeros.
	if now, err := f.log.Stat(); err != nil || now.Size() != info.Size() {
		return 0, cmp.Or(err, errSize)
	}
	if err := f.log.Truncate(s.offset); err != nil {
		return 0, fmt.Errorf("removing the incomplete last record: %w", withoutPath(err))
	}
	return info.Size() - s.offset, nil
}

// scanFrom reads the active segment from offset to its end. If offset is positive, scanFrom first
// skips to the next line boundary.
func (f *file) scanFrom(offset, size int64, first uint64) *scanner {
	s := newScanner(io.NewSectionReader(f.log, offset, size-offset), first)
	f.times = segmentTimes{partial: offset > 0}
	if offset > 0 {
		_, skipped, _ := s.readLine() // a read error will recur in s.scan below
		s.next, s.offset = 0, offset+skipped
	}
	for progress := f.progress(); s.scan(); {
		progress(s.rec.Seq)
		f.times.add(s.line)
	}
	return s
}

// progress returns a function that logs the progress of the startup scan once per second.
func (f *file) progress() func(seq uint64) {
	lastLogged := time.Now()
	return func(seq uint64) {
		if seq%256 == 0 && time.Since(lastLogged) >= time.Second {
			lastLogged = time.Now()
			f.o.Logger.Info("reading the audit log", "directory", f.dir.path, "seq", seq)
		}
	}
}
