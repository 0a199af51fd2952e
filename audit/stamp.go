package audit

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// Stamp identifies one version of a compressed segment and its index. It includes each inode's change time,
// which the file's owner cannot set, so a file that was edited and then put back has a new stamp.
type Stamp string

// stampOf returns "" if a file is nil or cannot be examined.
func stampOf(zipped, index *os.File) (stamp Stamp) {
	for _, f := range []*os.File{zipped, index} {
		var st unix.Stat_t
		if f == nil || unix.Fstat(int(f.Fd()), &st) != nil {
			return ""
		}
		stamp += Stamp(fmt.Sprintf("%016x%016x%016x", st.Ino, st.Size, st.Ctim.Nano()))
	}
	return stamp
}

// Stamp returns the stamp of the segment that begins at first. It returns "" if the segment is gone, is
// not compressed, has no index, or failed its last check.
func (l *Log) Stamp(first uint64) Stamp {
	if l.archive.isDamaged(first) {
		return ""
	}
	stamp := l.archive.dir.stamp(first)

	listed := l.view().closed
	if i, found := findSegment(listed, first); found && listed[i].surveyed && listed[i].stamp != stamp {
		l.archive.resurvey(first)
	}
	return stamp
}

func (d *directory) stamp(first uint64) Stamp {
	if d.has(segmentName(first, plainSuffix)) {
		return ""
	}
	f, err := d.openToRead(segmentName(first, gzipSuffix))
	if err != nil {
		return ""
	}
	defer f.Close()
	index, err := d.openToRead(segmentName(first, indexSuffix))
	if err != nil {
		return ""
	}
	defer index.Close()
	return stampOf(f, index)
}

// Archived describes a segment that has a stamp.
type Archived struct {
	Span  // the seqs up to the next segment
	Stamp Stamp
}

// Archived returns the segments that have a stamp, oldest first. If another program has changed a segment, its stamp
// may be out of date until [Log.Stamp] notices that.
func (l *Log) Archived() (all []Archived) {
	v := l.view()
	for i, s := range v.closed {
		if !s.surveyed {
			s.stamp = l.archive.dir.stamp(s.first)
		}
		if s.stamp != "" && !l.archive.isDamaged(s.first) {
			all = append(all, Archived{Span{s.first, v.first(i+1) - 1}, s.stamp})
		}
	}
	return all
}

// ArchiveRounds returns a number that grows after segments were compressed or pruned, and once a minute.
func (l *Log) ArchiveRounds() uint64 { return l.archive.rounds.Load() }
