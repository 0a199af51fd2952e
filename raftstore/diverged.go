package raftstore

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"time"

	"github.com/hashicorp/raft"
)

// appliedFile holds a lower bound on this node's applied index, which raft does not persist. With
// it, a restarted node can detect a leader whose data was rolled back to before that index.
const appliedFile = "applied"

// recoveredFile holds this node's last log index at the time of a quorum recovery. After a
// recovery, a node with a shorter log may become the leader. This node may then discard applied
// entries up to the recorded index, because the operator accepted that loss.
const recoveredFile = "recovered"

// persistApplied writes the applied index every second until the store stops. The file is not
// synced: an older value is still a lower bound, and a damaged file is ignored.
func (s *Store) persistApplied() {
	t := time.NewTicker(time.Second)
	defer t.Stop()
	mark := appliedMark{stored: readApplied(s.dir)}
	note := func() {
		i := s.Indexes().Applied
		if !mark.update(i) || s.Err() != nil {
			return
		}
		if err := writeMark(s.dir, appliedFile, i); err != nil {
			s.log.Debug("could not persist the applied index", "error", err)
		}
	}
	for {
		select {
		case <-t.C:
			note()
		case <-s.stopped:
			note()
			return
		}
	}
}

// appliedMark decides when appliedFile needs rewriting. It remembers the index stored in the file
// and the applied index that it saw last.
type appliedMark struct{ stored, seen uint64 }

// update takes the current applied index and reports whether to write it to disk. An index below
// the stored index is normally ignored, because raft replays the log after a restart.
//
// The exception is an index that has decreased since the previous call. That happens after a quorum
// recovery, when another node's older snapshot replaces the state. The lower index must be written,
// or the node would mistake a later, legitimate log truncation for divergence.
func (m *appliedMark) update(i uint64) bool {
	fell := i < m.seen
	m.seen = i
	if !fell && i <= m.stored {
		return false
	}
	m.stored = i
	return true
}

func encodeMark(index uint64) []byte {
	b := binary.BigEndian.AppendUint64(nil, index)
	return binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b))
}

// writeMark writes index to file without syncing.
func writeMark(d *dataDir, file string, index uint64) error {
	name := d.file(file)
	if err := os.WriteFile(name+tempSuffix, encodeMark(index), 0o600); err != nil {
		return err
	}
	return os.Rename(name+tempSuffix, name)
}

func readApplied(d *dataDir) uint64 { return readMark(d, appliedFile) }

// readMark returns the index in file, or 0 if the file is missing or damaged.
func readMark(d *dataDir, file string) uint64 {
	b, err := os.ReadFile(d.file(file))
	if err != nil || len(b) != 12 || binary.BigEndian.Uint32(b[8:]) != crc32.ChecksumIEEE(b[:8]) {
		return 0
	}
	return binary.BigEndian.Uint64(b)
}

// diverged returns the error to report when a leader tries to overwrite applied entries, starting
// at index "from". There are two possible causes.
//
// The other nodes may have been rolled back to older data, so that only this node has the
// acknowledged writes.
//
// Or this node ran an old release with a bug that applied uncommitted entries. A restart usually
// fixes that case, because the node stops before it records those entries in appliedFile.
func (r *logStore) diverged(from uint64) error {
	return fmt.Errorf("%w: entries %d to %d in %s; restart this node; if it stops again, don't wipe any node, "+
		"because either side may have the only copy of acknowledged writes; compare the nodes' audit logs to find "+
		"those writes",
		ErrDiverged, from, r.applied(), r.path)
}

// checkLogComplete takes the last index in the log or snapshot, and returns ErrLogLost if this node
// once applied a later entry. Entries reach the disk before they are applied, so this happens only
// if files were lost or replaced by older copies.
func (d *dataDir) checkLogComplete(held uint64) error {
	applied := readApplied(d)
	if held >= applied {
		return nil
	}
	return fmt.Errorf("%w: it ends at entry %d in %s, but this node had applied entry %d; put back the files that "+
		"the directory had when the node stopped, not an older copy; if they are lost, %s",
		ErrLogLost, held, d.path, applied, startOver)
}

// checkSnapshotInstall stops the node with ErrDiverged if a leader's snapshot is older than this
// node's applied state. That means the leader was rolled back to older data. There are two
// exceptions: a quorum recovery may allow the loss (see recoveredFile), and requests from past
// terms are harmless because raft ignores them.
func (s *Store) checkSnapshotInstall(req *raft.InstallSnapshotRequest) error {
	applied := s.logStore.applied()
	if req.Term < s.Term() || req.LastLogIndex >= applied {
		return nil
	}
	if applied <= readMark(s.dir, recoveredFile) {
		return s.lowerApplied(req.LastLogIndex)
	}
	err := s.logStore.diverged(req.LastLogIndex + 1)
	s.fail(err)
	return err
}

// lowerApplied lowers the index in appliedFile, so that discarded entries are not later reported as
// diverged or lost. It runs after a quorum recovery, just before the node installs a snapshot older
// than its state. The write is synced, so that a power failure cannot bring back the higher index.
func (s *Store) lowerApplied(index uint64) error {
	if err := s.dir.replace(appliedFile, encodeMark(index)); err != nil {
		return err
	}
	s.appliedAtOpen.Store(index)
	return nil
}
