package raftstore

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// The files of one snapshot, as raft's FileSnapshotStore lays them out.
const (
	snapshotMetaFile  = "meta.json"
	snapshotStateFile = "state.bin"
)

// snapshots wraps raft's file snapshot store. It appends a SHA-256 checksum to each snapshot,
// covering the contents and raft's metadata.
//
// It lists only the newest snapshot and reports damage as an error. If older snapshots were listed,
// raft would fall back to one when the newest is unreadable, and then panic or lose entries.
type snapshots struct {
	raft.SnapshotStore
	dir       string
	last      atomic.Uint64 // index of the newest snapshot
	size      atomic.Int64  // size of the newest snapshot in bytes, without the checksum
	created   atomic.Uint64 // number of snapshots written since Open
	onCreated func()        // optional callback after each snapshot; must be set before raft starts
}

func openSnapshots(d *dataDir, log hclog.Logger) (*snapshots, error) {
	inner, err := raft.NewFileSnapshotStoreWithLogger(d.path, keepSnapshots, newRaftLogger(log))
	if err != nil {
		return nil, fmt.Errorf("opening the snapshot directory: %w", err)
	}
	s := &snapshots{SnapshotStore: inner, dir: d.file(snapshotsDir)}
	if err := os.Chmod(s.dir, 0o700); err != nil {
		return nil, err
	}
	return s, syncDir(d.path)
}

// verify checks the newest snapshot and returns its index, or 0 if there is none. Errors: a
// *Corruption of kind ErrCorruptSnapshot, file system errors.
func (s *snapshots) verify() (uint64, error) {
	metas, err := s.List()
	if err != nil || len(metas) == 0 {
		return 0, err
	}
	_, stream, err := s.Open(metas[0].ID)
	if err != nil {
		return 0, err
	}
	s.last.Store(metas[0].Index)
	s.size.Store(metas[0].Size)
	return metas[0].Index, stream.Close()
}

// List implements raft.SnapshotStore. It returns only the newest snapshot.
func (s *snapshots) List() ([]*raft.SnapshotMeta, error) {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		return nil, err
	}
	var newest snapshotName
	for _, e := range entries {
		if name, ok := parseSnapshotName(e.Name()); ok && e.IsDir() && newest.before(name) {
			newest = name
		}
	}
	if newest == (snapshotName{}) {
		return nil, nil
	}
	meta, err := s.meta(newest.String())
	if err != nil {
		return nil, err
	}
	return []*raft.SnapshotMeta{meta}, nil
}

// Open implements raft.SnapshotStore. It verifies the whole stream before it returns.
func (s *snapshots) Open(id string) (_ *raft.SnapshotMeta, _ io.ReadCloser, err error) {
	meta, err := s.meta(id)
	if err != nil {
		return nil, nil, err
	}
	path := filepath.Join(s.dir, id, snapshotStateFile)
	f, err := os.Open(path)
	if err != nil {
		return nil, nil, corruptSnapshot(path, err)
	}
	sum := snapshotSum(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex)
	if err := verifyStream(f, meta.Size, sum); err != nil {
		f.Close()
		return nil, nil, corruptSnapshot(path, err)
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		f.Close()
		return nil, nil, err
	}
	return meta, struct {
		io.Reader
		io.Closer
	}{io.LimitReader(f, meta.Size), f}, nil
}

// verifyStream checks that the stream holds data of the given size, then the data's checksum, and nothing more.
func verifyStream(r io.Reader, size int64, sum hash.Hash) error {
	if _, err := io.CopyN(sum, r, size); err != nil {
		return fmt.Errorf("reading %d bytes: %w", size, err)
	}
	trailer, err := io.ReadAll(io.LimitReader(r, sha256.Size+1))
	if err != nil {
		return err
	}
	if !bytes.Equal(trailer, sum.Sum(nil)) {
		return errors.New("wrong checksum")
	}
	return nil
}

// meta reads raft's metadata for a snapshot, with Size adjusted to exclude the checksum.
func (s *snapshots) meta(id string) (*raft.SnapshotMeta, error) {
	path := filepath.Join(s.dir, id, snapshotMetaFile)
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, corruptSnapshot(path, err)
	}
	meta := new(raft.SnapshotMeta)
	if err := json.Unmarshal(data, meta); err != nil {
		return nil, corruptSnapshot(path, err)
	}
	meta.Size -= sha256.Size
	if meta.ID != id || meta.Size < 0 || meta.Version != raft.SnapshotVersionMax {
		return nil, corruptSnapshot(path, errors.New("its metadata doesn't match the snapshot"))
	}
	return meta, nil
}

func corruptSnapshot(path string, err error) error {
	return &Corruption{File: path, Kind: ErrCorruptSnapshot, Err: err}
}

// Create implements raft.SnapshotStore.
func (s *snapshots) Create(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64, t raft.Transport) (raft.SnapshotSink, error) {
	inner, err := s.SnapshotStore.Create(version, index, term, servers, serversIndex, t)
	if err != nil {
		return nil, err
	}
	dir := filepath.Join(s.dir, inner.ID()+tempSuffix)
	// Restrict the permissions of the files that raft just created. They were not exposed in the
	// meantime, because the parent directory has mode 0700.
	err = errors.Join(
		os.Chmod(dir, 0o700),
		os.Chmod(filepath.Join(dir, snapshotMetaFile), 0o600),
		os.Chmod(filepath.Join(dir, snapshotStateFile), 0o600))
	if err != nil {
		return nil, errors.Join(err, inner.Cancel())
	}
	return &sink{
		SnapshotSink: inner,
		dir:          dir,
		index:        index,
		sum:          snapshotSum(version, index, term, servers, serversIndex),
		store:        s,
	}, nil
}

// sink writes one snapshot and ends it with the checksum.
type sink struct {
	raft.SnapshotSink
	dir    string
	index  uint64
	sum    hash.Hash
	size   int64
	store  *snapshots
	closed bool
}

func (s *sink) Write(p []byte) (int, error) {
	n, err := s.SnapshotSink.Write(p)
	s.sum.Write(p[:n])
	s.size += int64(n)
	return n, err
}

// Close completes the snapshot. It syncs the directory before raft renames it, so that a crash
// leaves either a complete snapshot or none.
func (s *sink) Close() error {
	if s.closed {
		return nil
	}
	s.closed = true
	_, err := s.SnapshotSink.Write(s.sum.Sum(nil))
	if err == nil {
		err = syncDir(s.dir)
	}
	if err != nil {
		return errors.Join(err, s.SnapshotSink.Cancel())
	}
	if err := s.SnapshotSink.Close(); err != nil {
		return err
	}
	s.store.last.Store(s.index)
	s.store.size.Store(s.size)
	s.store.created.Add(1)
	if s.store.onCreated != nil {
		s.store.onCreated()
	}
	return nil
}

// snapshotSum returns a hash initialized with all the snapshot metadata that raft acts on.
func snapshotSum(version raft.SnapshotVersion, index, term uint64, servers raft.Configuration, serversIndex uint64) hash.Hash {
	h := sha256.New()
	encoded := raft.EncodeConfiguration(servers)
	head := []byte("signet raftstore snapshot v1\n")
	for _, n := range []uint64{uint64(version), index, term, serversIndex, uint64(len(encoded))} {
		head = binary.BigEndian.AppendUint64(head, n)
	}
	h.Write(head)
	h.Write(encoded)
	return h
}

// snapshotName is the parsed name of a snapshot directory. Raft sorts by these fields, in order.
type snapshotName struct{ term, index, millis uint64 }

func (n snapshotName) String() string { return fmt.Sprintf("%d-%d-%d", n.term, n.index, n.millis) }

func (n snapshotName) before(o snapshotName) bool {
	if n.term != o.term {
		return n.term < o.term
	}
	if n.index != o.index {
		return n.index < o.index
	}
	return n.millis < o.millis
}

// parseSnapshotName parses a directory name. It returns false unless the name has exactly the
// format of snapshotName.String.
func parseSnapshotName(s string) (n snapshotName, ok bool) {
	_, err := fmt.Sscanf(s, "%d-%d-%d", &n.term, &n.index, &n.millis)
	return n, err == nil && n.String() == s
}
