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
	dir := l.archive.dir
	if dir.has(segmentName(first, plainSuffix)) || l.archive.isDamaged(first) {
		return ""
	}
	f, err := dir.openToRead(segmentName(first, gzipSuffix))
	if err != nil {
		return ""
	}
	defer f.Close()
	index, err := dir.openToRead(segmentName(first, indexSuffix))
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

// Archived returns the segments that have a stamp, oldest first.
func (l *Log) Archived() (all []Archived, err error) {
	v, err := l.view()
	if err != nil {
		return nil, err
	}
	for _, first := range v.firsts[:len(v.firsts)-1] {
		if stamp := l.Stamp(first); stamp != "" {
			all = append(all, Archived{v.around(first), stamp})
		}
	}
	return all, nil
}

// ArchiveRounds returns a number that grows after segments were compressed or pruned, and once a minute.
func (l *Log) ArchiveRounds() uint64 { return l.archive.rounds.Load() }
