package audit

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// Stamp identifies one version of a compressed segment's file. It includes the inode's change time, which
// the file's owner cannot set, so a file that was edited and then put back has a new stamp.
type Stamp string

// stampOf returns "" if the file cannot be examined.
func stampOf(f *os.File) Stamp {
	var st unix.Stat_t
	if unix.Fstat(int(f.Fd()), &st) != nil {
		return ""
	}
	return Stamp(fmt.Sprintf("%x-%x-%x", st.Ino, st.Size, st.Ctim.Nano()))
}

// Stamp returns the stamp of the segment that begins at first. It returns "" if the segment is gone, is
// not compressed, or failed its last check.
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
	return stampOf(f)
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
