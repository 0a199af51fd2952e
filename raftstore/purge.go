package raftstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/signet-kms/signet/raftstore/internal/logfile"
	"github.com/signet-kms/signet/raftstore/testhook"
)

// purgedFile holds the mark of the last completed Purge.
const purgedFile = "purged"

// Purge removes obsolete data from the data directory. It takes a new snapshot, deletes the older
// snapshots, and replaces the log file by a copy that starts after the last obsolete entry.
//
// mark identifies the purge: Purge does nothing if the last completed one had the same mark. After
// an error or a crash, call it again. Calls must not overlap with each other or with Close.
func (s *Store) Purge(ctx context.Context, mark uint64, obsolete func(data []byte) bool) error {
	if readMark(s.dir, purgedFile) == mark {
		return nil
	}
	before := s.snapshots.created.Load()
	if err := errors.Join(os.RemoveAll(s.dir.file(purgedFile)), s.Snapshot(ctx)); err != nil {
		return err
	}
	if s.snapshots.created.Load() == before {
		return errors.New("can't take a new Raft snapshot until there has been another write")
	}
	testhook.At(testhook.SnapshotWritten)
	covered, err := s.snapshots.removeOlder()
	if err != nil {
		return err
	}
	testhook.At(testhook.SnapshotsRemoved)
	if err := s.logStore.rewrite(s.dir, covered, obsolete); err != nil {
		return err
	}
	testhook.At(testhook.LogReplaced)
	return s.dir.replace(purgedFile, encodeMark(mark))
}

// removeOlder deletes all snapshots before the newest one, and returns the newest one's index.
func (s *snapshots) removeOlder() (uint64, error) {
	metas, err := s.List()
	if err != nil || len(metas) == 0 {
		return 0, err
	}
	newest, _ := parseSnapshotName(metas[0].ID)
	entries, err := os.ReadDir(s.dir)
	for _, e := range entries {
		if name, ok := parseSnapshotName(e.Name()); ok && name.before(newest) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(s.dir, e.Name())))
		}
	}
	return newest.index, errors.Join(err, syncDir(s.dir))
}

// rewrite drops the log up to its last obsolete entry, and replaces the file to get rid of its free
// pages. covered is the index of the newest snapshot. Raft waits meanwhile.
func (r *logStore) rewrite(d *dataDir, covered uint64, obsolete func([]byte) bool) error {
	r.file.Lock()
	defer r.file.Unlock()
	if err := r.checkAttached(); err != nil {
		return err
	}
	if err := r.writeLocked(r.db.Close); err != nil {
		return err
	}
	var dropped uint64
	copyErr := catchPanic(func() (err error) {
		dropped, err = logfile.CopyWithout(r.path, r.path+tempSuffix, covered, obsolete)
		return err
	})
	defer os.Remove(r.path + tempSuffix)
	// A failed copy, as on a full disk, leaves the old file in use. Any other failure stops the node.
	return errors.Join(copyErr, r.writeLocked(func() error {
		if copyErr == nil {
			r.runStart.Store(max(r.runStart.Load(), dropped+1))
			testhook.At(testhook.LogCopied)
			if err := d.publish(logFile); err != nil {
				return err
			}
		}
		db, err := logfile.Open(r.path)
		if err == nil {
			r.db = db
			r.opened, err = os.Stat(r.path)
		}
		return err
	}))
}

// skipPurged handles an append that is resent after this node purged the entries before it. If the leader provably has
// this node's snapshot in its log, the append is changed to start after that snapshot. Raft would reject the original,
// and the leader would fall back to a snapshot that may be older than this node's state.
func (t *transport) skipPurged(a *raft.AppendEntriesRequest) {
	if a.PrevLogEntry >= t.store.logStore.runStart.Load() {
		return
	}
	metas, err := t.store.snapshots.List()
	if err != nil || len(metas) == 0 || metas[0].Index <= a.PrevLogEntry {
		return
	}
	m := metas[0]
	covered, sent := m.Index-a.PrevLogEntry, uint64(len(a.Entries))
	if m.Term == a.Term || covered <= sent && a.Entries[covered-1].Term == m.Term {
		a.PrevLogEntry, a.PrevLogTerm, a.Entries = m.Index, m.Term, a.Entries[min(covered, sent):]
	}
}

// isPastSnapshot reports whether this node has the offered snapshot's last entry, and has applied a later entry of the
// leader's own term. A leader sends such a snapshot if it purges its log after missing this node's response to an append.
func (t *transport) isPastSnapshot(req *raft.InstallSnapshotRequest) bool {
	r, applied := t.store.logStore, t.store.Indexes().Applied
	holds := func(index, term uint64) bool {
		var l raft.Log
		return r.read(func() error { return r.db.GetLog(index, &l) }) == nil && l.Term == term
	}
	return req.LastLogIndex < applied && req.Term == t.store.Term() && holds(req.LastLogIndex, req.LastLogTerm) && holds(applied, req.Term)
}
