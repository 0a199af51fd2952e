package raftstore

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
)

// Seeding errors.
var (
	// ErrNotEmpty means that the directory already has contents, which are never overwritten.
	ErrNotEmpty = errors.New("the data directory is not empty: use another one, or move its contents away")
	// ErrUnfinished means that a Seed was interrupted and the directory is incomplete.
	ErrUnfinished = errors.New("a restore into this data directory did not finish: run it again, or empty the directory")
)

// seedFile names a marker file that a Seed writes first and removes last. While it exists, the data directory is incomplete.
const seedFile = "restore-unfinished"

// Seed initializes an empty data directory from a restored state, with this node as the only
// member. A crash midway leaves the directory marked as unfinished. Open rejects such a directory
// with ErrUnfinished, and OpenSeed starts over in it. The caller must close the Seed.
type Seed struct {
	opts     Options
	dir      *dataDir
	identity Identity
}

// CheckSeed returns nil if OpenSeed would accept dir. It changes nothing. Errors: ErrNotEmpty (with
// the name of an existing file) and file system errors.
func CheckSeed(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	other := ""
	for _, e := range entries {
		switch e.Name() {
		case seedFile:
			return nil
		case lockFile, seedFile + tempSuffix:
		default:
			other = e.Name()
		}
	}
	if other != "" {
		return fmt.Errorf("%w: it contains %s", ErrNotEmpty, filepath.Join(dir, other))
	}
	return nil
}

// OpenSeed creates and locks the directory, marks it as unfinished, removes the remains of an
// earlier attempt and creates the node's identity. Errors: ErrNotEmpty, ErrLocked, ErrNodeID, file
// system errors.
func OpenSeed(o Options) (_ *Seed, err error) {
	if o, err = o.withDefaults(); err != nil {
		return nil, err
	}
	if err := CheckSeed(o.Dir); err != nil { // reject an unsuitable directory before modifying it
		return nil, err
	}
	s := &Seed{opts: o}
	if s.dir, err = openDataDir(o.Dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			s.Close()
		}
	}()
	if err := CheckSeed(o.Dir); err != nil { // check again: the directory may have changed before it was locked
		return nil, err
	}
	if err := s.mark(); err != nil {
		return nil, err
	}
	s.identity, err = loadIdentity(s.dir, o.NodeID)
	return s, err
}

// mark durably creates seedFile to mark the directory as unfinished. It then removes any files left
// by an earlier attempt.
func (s *Seed) mark() error {
	if err := syncDir(filepath.Dir(filepath.Dir(s.dir.path))); err != nil {
		return err
	}
	there, err := s.dir.exists(seedFile)
	if err != nil {
		return err
	}
	if !there {
		if err := s.dir.replace(seedFile, line("what is here is not whole")); err != nil {
			return err
		}
	}
	entries, err := os.ReadDir(s.dir.path)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.Name() != lockFile && e.Name() != seedFile {
			if err := os.RemoveAll(s.dir.file(e.Name())); err != nil {
				return err
			}
		}
	}
	return syncDir(s.dir.path)
}

// checkSeedFinished returns ErrUnfinished if a Seed left the directory incomplete.
func (d *dataDir) checkSeedFinished() error {
	unfinished, err := d.exists(seedFile)
	if err == nil && unfinished {
		err = fmt.Errorf("%w: %s", ErrUnfinished, d.path)
	}
	return err
}

// Identity returns the new node's identity.
func (s *Seed) Identity() Identity { return s.identity }

// seedTerm is the raft term of the first snapshot.
const seedTerm = 1

// Fill writes the restored state as a snapshot at the given raft index, with this node as the only voter. Once everything is on
// disk, it removes the "unfinished" marker. If it returns nil, the directory is complete.
func (s *Seed) Fill(index uint64, state io.WriterTo) (err error) {
	failed := error(nil)
	records, _, err := openLogStore(s.dir, func(err error) { failed = err })
	if err != nil {
		return err
	}
	err = runIsolated(func() error { return records.SetUint64([]byte("CurrentTerm"), seedTerm) })
	if err = errors.Join(err, failed, records.db.Close()); err != nil {
		return err
	}
	snapshots, err := openSnapshots(s.dir, s.opts.Logger)
	if err != nil {
		return err
	}
	self := raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(s.identity.NodeID), Address: raft.ServerAddress(s.identity.NodeID)}
	_, transport := raft.NewInmemTransport(self.Address)
	sink, err := snapshots.Create(raft.SnapshotVersionMax, index, seedTerm, raft.Configuration{Servers: []raft.Server{self}}, index, transport)
	if err != nil {
		return err
	}
	if _, err := state.WriteTo(sink); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	if _, err := snapshots.verify(); err != nil {
		return err
	}
	if err := syncDir(snapshots.dir); err != nil {
		return err
	}
	if err := os.Remove(s.dir.file(seedFile)); err != nil {
		return err
	}
	return syncDir(s.dir.path)
}

// Close unlocks the directory, whether or not Fill succeeded.
func (s *Seed) Close() { s.dir.close() }
