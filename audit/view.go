package audit

import (
	"errors"
	"slices"
)

// errStale means that a segment was rotated, replaced or removed under a reader, which must list
// the segments again.
var errStale = errors.New("the audit log was rotated or pruned during the read; try again")

// view is the list of segments at one moment.
type view struct {
	closed []segment // shared with other readers
	end    mark
	reread bool // the directory was read for this view, so confirm need not read it
}

func (l *Log) view() view {
	end := l.journal.committed()
	return view{closed: l.archive.segments.get(end.segment), end: end}
}

// first returns the first seq of the segment at position i. The active segment follows the closed ones.
func (v *view) first(i int) uint64 {
	if i < len(v.closed) {
		return v.closed[i].first
	}
	return max(v.end.segment, 1)
}

// seqsOf returns the seqs of the closed segment at position i. Without an index, they reach up to the next segment.
func (v *view) seqsOf(i int) Span {
	s := Span{v.first(i), v.first(i+1) - 1}
	if last := v.closed[i].last; last != 0 {
		s.To = min(s.To, last) // a forged index must not excuse the loss of later records
	}
	return s
}

// around returns the seqs that the segment with seq should have. From is 0 if seq precedes all
// segments.
func (v *view) around(seq uint64) Span {
	if active := v.first(len(v.closed)); seq >= active {
		return Span{active, v.end.seq}
	}

	next, _ := findSegment(v.closed, seq+1)
	s := Span{To: v.first(next) - 1}
	if next > 0 {
		s.From = v.first(next - 1)
	}
	return s
}

// confirm returns nil if records that were not found in segment s of v are really lost. They may
// instead be on their way to another file, or another program may have put their file back.
func (l *Log) confirm(v *view, s Span) error {
	if s.From == v.end.segment {
		if err := l.journal.settle(); err != nil {
			return err
		}
		if l.journal.committed().segment != s.From {
			return errStale
		}
		return nil
	}
	if l.archive.restoring(s.From) {
		return errStale
	}
	if pruned, _ := l.archive.pruned.get(); s.From == 0 && s.To <= pruned {
		return nil
	}

	if !v.reread {
		v.reread = true
		if err := l.archive.segments.reread(); err != nil {
			return err
		}
	}
	if now := l.view(); now.around(s.To) != s {
		return errStale
	}
	return nil
}

// settle waits for a group commit, which notices and repairs a moved or emptied active segment.
func (j *journal) settle() error {
	j.mu.Lock()
	if err := j.refusal(); err != nil {
		j.mu.Unlock()
		return err
	}
	_, err := j.await(j.join(0))
	return err
}

// restoring reports whether a segment was emptied and restoreCut is about to rewrite it.
func (a *archiver) restoring(first uint64) bool {
	a.mu.Lock()
	fresh := slices.ContainsFunc(a.fresh, func(s freshSegment) bool { return s.first == first })
	a.mu.Unlock()
	return fresh && a.dir.size(segmentName(first, plainSuffix)) == 0
}
