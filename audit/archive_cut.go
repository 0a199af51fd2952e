package audit

import (
	"os"
	"slices"
	"time"
)

// How long the last lines of a closed segment stay in memory, and how many bytes of
// all such segments.
const (
	freshTime = time.Minute
	freshSize = 3 * recentSize
)

// freshSegment is a segment that was just closed and is not compressed yet. It is
// the very file that was audit.log: a copytruncate that began before the rotation
// has it open, and will empty it.
type freshSegment struct {
	first  uint64
	lines  recent
	closed time.Time
}

// take tells the archiver of a rotation: active is the first seq of the new segment,
// closed that of the closed one or 0, and lines are the last of the closed one.
func (a *archiver) take(active, closed uint64, lines recent) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.active, a.rotated = active, true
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

// restoreCut writes the last lines again of each fresh segment that others have
// emptied, and returns the first seqs that these segments had.
func (a *archiver) restoreCut() (cut []uint64) {
	a.mu.Lock()
	fresh := slices.Clone(a.fresh)
	a.mu.Unlock()
	for _, s := range fresh {
		if a.dir.size(segmentName(s.first, plainSuffix)) == 0 {
			cut = append(cut, s.first)
			if free, err := a.dir.free(); err == nil && free < int64(s.lines.size)+resumeSpace {
				continue // the lines wait for space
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
	a.listAgain()
	if first == s.first {
		return nil
	}
	a.recordCut(Span{s.first, first - 1})
	return a.dir.Remove(segmentName(s.first, plainSuffix))
}

// dropEmptied removes a plain segment that others have emptied and whose lines are not
// in memory, as after a restart. It reports whether it did.
func (a *archiver) dropEmptied(s segment) bool {
	plain := segmentName(s.first, plainSuffix)
	if s.has(gzipSuffix) && a.dir.size(plain) == 0 {
		a.listAgain()
		return a.dir.Remove(plain) == nil
	}
	if s.size != 0 || !s.has(plainSuffix) {
		return false
	}
	last, err := a.lastSeq(s)
	if err != nil {
		return false
	}
	a.recordCut(Span{s.first, last})
	return a.dir.Remove(plain) == nil
}

func (a *archiver) recordCut(missing Span) {
	a.events.missing.Add(spans{missing}.count())
	a.o.Logger.Warn(missingDetail, "directory", a.dir.path, "missing", missing.String())
	a.log.AppendLate(&Record{Type: TypeNode, Operation: opCut, Outcome: OutcomeOK, Detail: missingDetail, Fields: map[string]string{"missing": missing.String()}})
}

// listAgain asks for another round.
func (a *archiver) listAgain() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rotated = true
}
