package audit

import (
	"os"
	"slices"
	"time"
)

// After a rotation, the old segment's last lines stay in memory for freshTime. freshSize limits the
// bytes kept for all such segments together.
const (
	freshTime = time.Minute
	freshSize = 3 * recentSize
)

// freshSegment is a recently rotated segment that is not compressed yet. It still has the inode of
// the former audit.log. If logrotate's copytruncate opened that file before the rotation, it will
// empty this segment.
type freshSegment struct {
	first  uint64
	lines  recent
	closed time.Time
}

// noteRotation notifies the archiver of a rotation. closed is the first seq of the old segment, or 0 if there was
// none. The lines are the last ones written to it.
func (a *archiver) noteRotation(closed uint64, lines recent) {
	if closed != 0 {
		a.segments.changed(closed)
	}

	a.mu.Lock()
	defer a.mu.Unlock()
	a.woken = true
	if closed == 0 || lines.size == 0 {
		return
	}
	a.fresh = append(a.fresh, freshSegment{closed, lines, time.Now()})
	size := 0
	for i, s := range slices.Backward(a.fresh) {
		if size += s.lines.size + blockSize; size > freshSize {
			a.fresh = slices.Delete(a.fresh, 0, i+1)
			break
		}
	}
}

func (a *archiver) forgetFresh(first uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.fresh = slices.DeleteFunc(a.fresh, func(s freshSegment) bool { return s.first == first })
}

// restoreCut looks for recently rotated segments that another program has emptied, and rewrites
// their last lines from memory. It returns the sequence number at which each of those segments
// originally started.
func (a *archiver) restoreCut() (cut []uint64) {
	a.mu.Lock()
	fresh := slices.Clone(a.fresh)
	a.mu.Unlock()
	for _, s := range fresh {
		if a.dir.size(segmentName(s.first, plainSuffix)) == 0 {
			cut = append(cut, s.first)
			if free, err := a.dir.free(); err == nil && free < int64(s.lines.size)+resumeSpace {
				continue // too little free space to rewrite this segment; a later pass tries again
			}
			if err := a.rewrite(s); err != nil {
				a.failed("a segment of the audit log was emptied and could not be written again", err)
				if time.Since(s.closed) < freshTime {
					continue
				}
			}
		} else if time.Since(s.closed) < freshTime {
			continue
		}
		a.forgetFresh(s.first)
	}
	return cut
}

func (a *archiver) rewrite(s freshSegment) error {
	first := s.lines.first()
	if err := a.dir.replace(segmentName(first, plainSuffix), func(w *os.File) error { return s.lines.writeTo(w) }); err != nil {
		return err
	}
	a.resurvey(first)
	if first == s.first {
		return nil
	}
	defer a.resurvey(s.first)
	a.recordCut(Span{s.first, first - 1})
	return a.dir.Remove(segmentName(s.first, plainSuffix))
}

// dropEmptied removes an uncompressed segment that another program emptied and that cannot be
// restored from memory, for example after a restart. It reports whether it removed the file.
func (a *archiver) dropEmptied(s segment) bool {
	plain := segmentName(s.first, plainSuffix)
	if a.dir.size(plain) != 0 {
		return false
	}

	if s.files.zipped {
		a.wake()
	} else {
		v := a.log.view()
		a.recordCut(v.around(s.first))
	}
	return a.dir.Remove(plain) == nil
}

func (a *archiver) recordCut(missing Span) {
	a.events.missing.Add(spans{missing}.count())
	a.o.Logger.Warn(missingDetail, "directory", a.dir.path, "missing", missing.String())
	a.log.AppendLate(&Record{Type: TypeNode, Operation: opCut, Outcome: OutcomeOK, Detail: missingDetail, Fields: map[string]string{"missing": missing.String()}})
}
