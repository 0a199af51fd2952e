package audit

import (
	"io/fs"
	"os"
	"path"
	"syscall"

	"github.com/signet-kms/signet/audit/merkle"
)

// TreeDir is the directory, in the log's, that has a directory for each hash tree.
const TreeDir = "tree"

// Tree returns the directory of the hash tree with the given id. It is created by the first write.
func (l *Log) Tree(id string) merkle.Store {
	d := l.archive.dir
	return merkle.Store{Root: d.Root, Dir: path.Join(TreeDir, id), Access: d.setTreeAccess}
}

// setTreeAccess gives a file or a directory the configured mode and group.
func (d *directory) setTreeAccess(f *os.File) error {
	if info, err := f.Stat(); err == nil && info.IsDir() {
		return setAccess(f, directoryMode(d.mode), d.gid)
	}
	return d.setAccess(f)
}

// applyAccessBelow is the part of applyAccess for the trees or the totals. They have many files, so it
// goes by their common directory, which it changes last.
func (d *directory) applyAccessBelow(top string) error {
	info, err := d.Lstat(top)
	if err != nil || info.Mode().Perm() == directoryMode(d.mode) && (d.gid < 0 || int(info.Sys().(*syscall.Stat_t).Gid) == d.gid) {
		return nil
	}
	set := func(name string) error {
		f, err := d.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
		if err != nil {
			return err
		}
		defer f.Close()
		return d.setTreeAccess(f)
	}
	err = fs.WalkDir(d.FS(), top, func(name string, _ fs.DirEntry, err error) error {
		if err != nil || name == top {
			return err
		}
		return set(name)
	})
	if err != nil {
		return err
	}
	return set(top)
}

// Found returns the highest seq that had been used when the log was opened. Later records are this
// process's own.
func (l *Log) Found() uint64 { return l.found }

// Appended returns the seq that was next when this process last found that another program had made the
// active segment longer, or 0. The log stops at that point, so the file's lines from that seq on are not
// this process's records, although the next Open accepts them if they are well formed.
func (l *Log) Appended() uint64 { return l.journal.file.appended.Load() }

// Inspect checks the active segment for outside changes now. An idle log otherwise does so once a second.
func (l *Log) Inspect() {
	if l.journal.settle() != nil {
		l.journal.recover() // a failed log checks its file only when it tries to recover
	}
}

// Sync makes the committed records survive a power failure, and returns the last seq that will.
func (l *Log) Sync() uint64 {
	j := l.journal
	committed := l.Committed() // Synced lags behind it after a rotation, until the next record
	j.flush()
	j.mu.Lock()
	if j.dead {
		committed = 0
	}
	j.mu.Unlock()
	return max(committed, l.Synced())
}

// HasTree reports whether the directory has a hash tree.
func (l *Log) HasTree() bool { return l.archive.dir.has(TreeDir) }

// Announcer makes sure that deleting the given records won't look like tampering, and reports whether it succeeded.
// urgent means that space is too short to wait for other nodes.
type Announcer func(seqs Span, urgent bool) bool

// BeforePruning sets the function that must agree before any record is pruned. Until it is set, a log that HasTree
// prunes nothing.
func (l *Log) BeforePruning(announce Announcer) { l.archive.announcer.Store(&announce) }

// Prune has the pruning rules applied again soon, for segments that were held.
func (l *Log) Prune() { l.archive.wake() }
