package audit

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"github.com/signet-kms/signet/audit/internal/jsonl"
)

// retryRotation is how long automatic rotation pauses after a rotation has failed.
const retryRotation = 10 * time.Second

// due returns why the active segment should be rotated now, or "".
func (f *file) due() Reason {
	var reason Reason
	switch {
	case f.end.seq <= f.end.segment: // segment is the sequence number of the first line, so no line follows the header
		return ""
	case f.end.size >= f.o.RotateSize:
		reason = reasonSize
	case f.o.Now().Sub(f.began).Abs() >= f.o.RotateEvery: // the segment is too old; Abs also catches a clock that was set far back
		reason = reasonAge
	default:
		return ""
	}
	if time.Since(f.rotationFailed) < retryRotation {
		return ""
	}
	return reason
}

// rotateIfDue starts a new segment once the active one reaches its size or age limit. A non-empty
// reason forces the rotation. A segment that holds only its header is never rotated. After a
// non-fatal error the old segment stays active.
func (f *file) rotateIfDue(reason Reason) error {
	if reason = cmp.Or(reason, f.due()); reason == "" || f.end.seq == f.end.segment && f.end.seq > 1 {
		return nil // nothing is due, or the segment has only its header
	}
	err := f.rotate(reason, f.end, nil)
	if err != nil {
		f.rotationFailed = time.Now()
		f.events.failures.Add(1)
		f.o.Logger.Error("the audit log could not be rotated", "path", f.path, "error", err)
	}
	return err
}

// follow rotates after another program has moved or emptied the active segment.
func (f *file) follow(end mark, group []byte) error {
	if !f.dir.inPlace() {
		return errDirectory
	}
	// After renaming the log, logrotate creates a new file at the old path, and fails if one
	// already exists. Wait briefly, so that logrotate gets there first.
	for wait := 0; wait < 10 && !f.dir.has(fileName); wait++ {
		time.Sleep(5 * time.Millisecond)
	}
	return f.rotate(reasonMoved, end, group)
}

// rotate closes the active segment at the given end position and starts a new one with a header.
// The group argument holds the lines after f.end, which are written but not yet acknowledged. A
// non-fatal error leaves the log unchanged.
//
// Both segments are first written and synced under temporary names. Renaming the old segment is the
// commit point: Open finishes a rotation that crashed after that rename, and discards one that
// crashed before it.
func (f *file) rotate(reason Reason, end mark, group []byte) error {
	if !f.dir.inPlace() {
		return errDirectory
	}
	if f.synced != end {
		if err := f.sync(); err != nil {
			return asFatal(err) // fatal, because the unsynced records may already have been acknowledged
		}
	}
	h := f.startupHeader
	h.reason = reason
	defer func() { _ = f.dir.Remove(closingName) }()
	if err := f.preserve(&h, end, group); err != nil {
		return rotationError(err)
	}
	if there, err := f.dir.Lstat(fileName); err == nil && !isFile(there, f.log) && !isEmptyFile(there) {
		if h.foreign, err = f.setAside(); err != nil {
			return rotationError(err)
		}
	}
	if h.previous != 0 && len(h.missing) == 0 && !f.times.partial {
		h.earliest, h.latest = f.times.earliest, f.times.latest
	}
	seq, now := max(end.seq, f.skipTo)+1, f.o.Now()
	line := jsonl.AppendBody(new(jsonl.Stamper).Append(jsonl.AppendSeq(nil, seq), now), h.record(), f.o.Node)
	next, err := f.dir.create(nextName, func(w *os.File) error {
		_, err := w.Write(line)
		return errors.Join(err, flock(w, nextName))
	})
	if err != nil {
		return rotationError(err)
	}
	if err := f.publish(h.previous, seq); err != nil {
		_ = next.Close()
		return rotationError(err)
	}
	if err := f.use(next); err != nil {
		return asFatal(err)
	}
	if len(group) > 0 {
		f.remember(f.end.seq+1, group)
	}
	f.archive.noteRotation(h.previous, f.recent)
	f.begin(h, seq, now, line)
	return nil
}

// begin resets f for a new active segment that so far contains only its header line.
func (f *file) begin(h header, seq uint64, at time.Time, line []byte) {
	f.end = mark{segment: seq, seq: seq, size: int64(len(line))}
	f.synced, f.began, f.recent, f.startupHeader, f.tail = f.end, at.Round(0), recent{}, header{}, 0
	f.remember(seq, line)
	f.times = segmentTimes{}
	f.times.add(line)
	_ = f.position.open(f.dir) // recreate the position file if it was deleted; on failure the old descriptor stays in use
	f.savePosition(seq)
	f.events.rotations.Add(1)
	f.o.Logger.Info("rotated the audit log", "reason", h.reason, "first_seq", seq)
	if len(h.missing) > 0 {
		f.events.missing.Add(h.missing.count())
		f.o.Logger.Warn(missingDetail, "path", f.path, "missing", h.missing.String())
	}
}

// preserve saves the active segment under the temporary name closingName, as a hard link or a copy.
// It updates h, the next segment's header, to say which records were saved and which are missing.
func (f *file) preserve(h *header, end mark, group []byte) error {
	if end.size == 0 {
		return nil
	}
	h.previous = end.segment
	if f.check(end.size) == nil && f.dir.Link(fileName, closingName) == nil {
		if linked, err := f.dir.Lstat(closingName); err == nil && isFile(linked, f.log) && linked.Size() == end.size {
			return nil
		}
	}
	if info, err := f.log.Stat(); err == nil {
		if free, err := f.dir.free(); err == nil && free < max(info.Size(), int64(f.recent.size)) {
			return syscall.ENOSPC // a copy of the log would not fit, so fail now instead of filling the disk
		}
	}
	// Fall back to copying. A file that logrotate has renamed must not be hard-linked: logrotate
	// refuses to compress a file with two links, and may shred its contents.
	err := f.dir.write(closingName, func(w *os.File) error {
		n, err := copyInSteps(w, io.NewSectionReader(f.log, 0, end.size+1), f.copying)
		if err == nil && n != end.size {
			return errSize
		}
		return err
	})
	if !errors.Is(err, errSize) {
		return err
	}
	if info, err := f.log.Stat(); err != nil || !emptied(info.Size(), int64(len(group))) {
		return cmp.Or(err, errSize)
	}
	h.reason, h.previous = reasonCut, cmp.Or(f.recent.first(), f.end.seq+1)
	h.missing = h.missing.with(end.segment, h.previous-1)
	if h.previous > end.seq {
		h.previous = 0
		return nil
	}
	return f.dir.write(closingName, func(w *os.File) error {
		if err := f.recent.writeTo(w); err != nil {
			return err
		}
		_, err := w.Write(group)
		return err
	})
}

// publish renames the old and the new segment to their final names. Each argument is the first
// sequence number of one segment; previous is 0 if there is no old segment.
func (f *file) publish(previous, next uint64) (err error) {
	defer func() {
		if err != nil && !isFatal(err) {
			_ = f.dir.Remove(nextName)
		}
	}()
	closed := segmentName(previous, plainSuffix)
	if previous != 0 {
		if f.dir.has(closed) || f.dir.has(segmentName(previous, gzipSuffix)) {
			return fmt.Errorf("%s already exists; move it out of the audit directory", closed)
		}
		if err := f.dir.Rename(closingName, closed); err != nil {
			return err
		}
		if err := f.dir.sync(); err != nil {
			return asFatal(withoutPath(err))
		}
	}
	f.savePosition(next)
	if err := f.dir.Rename(nextName, fileName); err != nil {
		if previous != 0 && (f.dir.Remove(closed) != nil || f.dir.sync() != nil) {
			return asFatal(withoutPath(err)) // the rotation is half done, and only Open can finish it
		}
		return err
	}
	return asFatal(withoutPath(f.dir.sync()))
}

// setAside renames a file that another program put at the log's path.
func (f *file) setAside() (name string, err error) {
	name = "foreign-" + time.Now().UTC().Format("20060102T150405.000000000Z")
	if err := f.dir.Rename(fileName, name); err != nil {
		return "", err
	}
	f.events.foreign.Add(1)
	f.o.Logger.Error("renamed an unexpected file found at the audit log's path; find out who put it there", "path", f.path, "renamed", name)
	return name, nil
}

func isEmptyFile(info fs.FileInfo) bool { return info.Mode().IsRegular() && info.Size() == 0 }

// rotationError converts err to an error without paths, suitable for clients.
func rotationError(err error) error {
	switch {
	case isFatal(err) || errors.Is(err, errSize):
		return err
	case isFull(err):
		return fmt.Errorf("%w (%w)", errFull, withoutPath(err))
	}
	return fmt.Errorf("can't create a new audit log file: %w", withoutPath(err))
}

func withoutPath(err error) error {
	if errno, ok := errors.AsType[syscall.Errno](err); ok {
		return errno
	}
	return err
}
