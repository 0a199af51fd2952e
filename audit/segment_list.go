package audit

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"time"
)

// segment describes a rotated segment, which messages call a closed segment.
type segment struct {
	first uint64
	files segmentFiles
	size  int64 // of all files, in bytes

	// The archiver fills in the remaining fields from the index. They are zero if there is no valid one.
	surveyed       bool
	last           uint64
	oldest, newest time.Time // of any record, not necessarily the first and the last
	stamp          Stamp
}

// segmentFiles says which files of a segment exist.
type segmentFiles struct{ index, plain, zipped bool }

func (f *segmentFiles) add(suffix string) {
	f.index = f.index || suffix == indexSuffix
	f.plain = f.plain || suffix == plainSuffix
	f.zipped = f.zipped || suffix == gzipSuffix
}

func (f segmentFiles) hasRecords() bool { return f.plain || f.zipped }

// names returns the names of the segment's files. The index comes first, so that a crash during their removal can't
// leave it behind.
func (s *segment) names() (names []string) {
	if s.files.index {
		names = append(names, segmentName(s.first, indexSuffix))
	}
	if s.files.plain {
		names = append(names, segmentName(s.first, plainSuffix))
	}
	if s.files.zipped {
		names = append(names, segmentName(s.first, gzipSuffix))
	}
	return names
}

// findSegment returns the position of the segment that begins at first, or the position where it would be.
func findSegment(segments []segment, first uint64) (int, bool) {
	return slices.BinarySearchFunc(segments, first, func(s segment, first uint64) int {
		return cmp.Compare(s.first, first)
	})
}

// statSegment looks up the files of one segment. This order can't miss a segment that is being compressed, because
// the archiver creates the compressed file before it removes the original.
func statSegment(dir fs.FS, first uint64) segment {
	s := segment{first: first}
	for _, suffix := range []string{plainSuffix, gzipSuffix, indexSuffix} {
		info, err := fs.Lstat(dir, segmentName(first, suffix))
		if err == nil && info.Mode().IsRegular() {
			s.files.add(suffix)
			s.size += info.Size()
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.files.add(suffix) // a passing fault of the machine must not look like a deletion
		}
	}
	return s
}

// listSegments returns the segments of a directory, oldest first. names has the directory's entries. A segment of
// known is reused if it still has the same files, so that an unchanged directory needs no further system calls.
func listSegments(dir fs.FS, names []string, known []segment) []segment {
	listed := make(map[uint64]segmentFiles, len(known))
	for _, s := range known {
		listed[s.first] = segmentFiles{} // a listing can miss a file that is being renamed
	}
	for _, name := range names {
		if first, suffix := parseSegmentName(name); first != 0 {
			files := listed[first]
			files.add(suffix)
			listed[first] = files
		}
	}

	segments := make([]segment, 0, len(listed))
	for _, first := range slices.Sorted(maps.Keys(listed)) {
		if i, found := findSegment(known, first); found && known[i].files == listed[first] {
			segments = append(segments, known[i])
		} else if s := statSegment(dir, first); s.files.hasRecords() {
			segments = append(segments, s)
		}
	}
	return segments
}

// segmentList is the one list of a log's segments, which the archiver and all readers share. The log updates it with
// its own changes. Changes by other programs appear when someone calls reread.
type segmentList struct {
	dir *directory

	mu  sync.Mutex // held while the directory is read
	all []segment  // oldest first; replaced and never modified, because readers keep it

	staleMu sync.Mutex // never held during I/O, because requests wait for a rotation
	stale   []uint64   // first seqs of the segments that get must look up
}

// changed notes that a segment's files were created, replaced, or removed.
func (l *segmentList) changed(first uint64) {
	l.staleMu.Lock()
	defer l.staleMu.Unlock()

	l.stale = append(l.stale, first)
}

// get returns the segments that begin before seq active. The caller must not modify them.
func (l *segmentList) get(active uint64) []segment {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.staleMu.Lock()
	stale := l.stale
	l.stale = nil
	l.staleMu.Unlock()

	var current []segment
	for _, first := range stale {
		current = append(current, statSegment(l.dir.FS(), first))
	}
	l.putLocked(current)

	end, _ := findSegment(l.all, active)
	return l.all[:end]
}

// put adds or replaces segments, and drops those that have no records.
func (l *segmentList) put(segments []segment) {
	l.mu.Lock()
	defer l.mu.Unlock()

	l.putLocked(segments)
}

func (l *segmentList) putLocked(segments []segment) {
	if len(segments) == 0 {
		return
	}

	all := slices.Clone(l.all)
	for _, s := range segments {
		if i, found := findSegment(all, s.first); found {
			all[i] = s
		} else {
			all = slices.Insert(all, i, s)
		}
	}
	l.all = slices.DeleteFunc(all, func(s segment) bool { return !s.files.hasRecords() })
}

// reread updates the list from the directory.
func (l *segmentList) reread() error {
	l.mu.Lock()
	defer l.mu.Unlock()

	dir, err := l.dir.Open(".")
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()

	names, err := dir.Readdirnames(0)
	if err != nil {
		return err
	}

	l.all = listSegments(l.dir.FS(), names, l.all)
	return nil
}
