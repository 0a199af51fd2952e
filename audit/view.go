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
	firsts []uint64 // first seq of each segment, ascending; the last one is the active segment
	end    mark
}

func (l *Log) view() (view, error) {
	v := view{end: l.journal.committed()}
	dir, err := l.archive.dir.Open(".")
	if err != nil {
		return v, err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(0)
	for _, name := range names {
		if first, suffix := parseSegmentName(name); first != 0 && first < v.end.segment && suffix != indexSuffix {
			v.firsts = append(v.firsts, first)
		}
	}
	slices.Sort(v.firsts)
	v.firsts = append(slices.Compact(v.firsts), max(v.end.segment, 1))
	return v, err
}

// around returns the seqs that the segment with seq should have. From is 0 if seq precedes all
// segments.
func (v *view) around(seq uint64) Span {
	s := Span{To: v.end.seq}
	next, _ := slices.BinarySearch(v.firsts, seq+1)
	if next > 0 {
		s.From = v.firsts[next-1]
	}
	if next < len(v.firsts) {
		s.To = v.firsts[next] - 1
	}
	return s
}

// confirm returns nil if records that were not found in segment s of v are really lost. They may
// instead be on their way to another file, and a listing can miss a file that is being renamed.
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
	now, err := l.view()
	if err == nil && now.around(s.To) != s {
		return errStale
	}
	return err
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
