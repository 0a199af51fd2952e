package raftstore

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// The files of a data directory.
const (
	lockFile        = "lock"
	logFile         = "raft.db"
	nodeKeyFile     = "node.key"
	nodeIDFile      = "node-id"
	incarnationFile = "node-incarnation"
	nodeCertFile    = "node.crt"
	memberListFile  = "roster"
	snapshotsDir    = "snapshots"

	// tempSuffix marks files that are still being written. Raft uses the same suffix for snapshots.
	tempSuffix = ".tmp"
)

// dataDir is a data directory that this process has locked.
type dataDir struct {
	path string
	lock *os.File // the lock file, on which this process holds an flock until close

	space diskCall[spaceReading]
}

type spaceReading struct {
	free uint64
	err  error
}

// openDataDir creates path if necessary, locks it, removes temporary files left by a crash and
// restricts all permissions. Errors: ErrLocked, file system errors.
func openDataDir(path string) (_ *dataDir, err error) {
	path, err = filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("creating the data directory: %w", err)
	}
	// Restrict the directory first, so that no other user can plant a lock file in it.
	if err := os.Chmod(path, 0o700); err != nil {
		return nil, fmt.Errorf("restricting the data directory's permissions (this user must own it): %w", err)
	}
	if err := syncDir(filepath.Dir(path)); err != nil {
		return nil, err
	}
	lock, err := openLock(path)
	if err != nil {
		return nil, err
	}
	d := &dataDir{path: path, lock: lock}
	d.space.latest = d.readSpace()
	defer func() {
		if err != nil {
			d.close()
		}
	}()
	if err := d.removeTempFiles(); err != nil {
		return nil, err
	}
	return d, d.restrictModes()
}

func (d *dataDir) file(name string) string { return filepath.Join(d.path, name) }

func (d *dataDir) close() { closeLock(d.lock) }

// removeTempFiles removes partial files and snapshots left by a crash. The directory is locked, so
// no other process can be writing them. Temporary files of other packages are left alone.
func (d *dataDir) removeTempFiles() error {
	for _, name := range []string{logFile, nodeKeyFile, nodeIDFile, incarnationFile, nodeCertFile, memberListFile} {
		if err := os.RemoveAll(d.file(name + tempSuffix)); err != nil {
			return err
		}
	}
	partial, err := filepath.Glob(filepath.Join(d.file(snapshotsDir), "*"+tempSuffix))
	if err != nil {
		return err
	}
	for _, path := range partial {
		if err := os.RemoveAll(path); err != nil {
			return err
		}
	}
	return nil
}

// restrictModes sets every directory to 0700 and every file to 0600. It skips symbolic links, whose
// targets may be outside the directory.
func (d *dataDir) restrictModes() error {
	return filepath.WalkDir(d.path, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir():
			return os.Chmod(path, 0o700)
		case e.Type().IsRegular():
			return os.Chmod(path, 0o600)
		}
		return nil
	})
}

// exists reports whether the directory has an entry with that name.
func (d *dataDir) exists(name string) (bool, error) {
	_, err := os.Lstat(d.file(name))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// free returns the disk space available to an unprivileged process, in bytes. If the file system
// doesn't respond, as with a lost NFS server, it returns the previous reading.
func (d *dataDir) free() (uint64, error) {
	reading, _ := d.space.run(d.readSpace)
	return reading.free, reading.err
}

func (d *dataDir) readSpace() spaceReading {
	free, err := freeSpace(d.path)
	if err != nil {
		err = fmt.Errorf("checking the free space of %s: %w", d.path, err)
	}
	return spaceReading{free: free, err: err}
}

// create writes a new file atomically and durably.
func (d *dataDir) create(name string, data []byte) error {
	temp := d.file(name + tempSuffix)
	f, err := os.OpenFile(temp, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err == nil {
		err = f.Sync()
	}
	if err := errors.Join(err, f.Close()); err != nil {
		return err
	}
	return d.publish(name)
}

// replace overwrites a file atomically and durably.
func (d *dataDir) replace(name string, data []byte) error {
	if err := os.RemoveAll(d.file(name + tempSuffix)); err != nil {
		return err
	}
	return d.create(name, data)
}

// publish durably renames a finished temporary file to name.
func (d *dataDir) publish(name string) error {
	if err := os.Rename(d.file(name+tempSuffix), d.file(name)); err != nil {
		return err
	}
	return syncDir(d.path)
}

// syncDir makes a directory's entries durable.
func syncDir(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := f.Sync(); err != nil {
		return fmt.Errorf("syncing directory %s: %w", path, err)
	}
	return nil
}
