package raftstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// Inspect returns the error that Open would return for the options, the identity or the member list.
// It takes no lock, writes nothing and reads neither log nor snapshots, so a node may be running.
func Inspect(o Options) error {
	o, err := o.withDefaults()
	if err != nil {
		return err
	}
	d := &dataDir{path: o.Dir}
	if err := d.checkSeedFinished(); err != nil {
		return err
	}
	if hasLog, err := d.exists(logFile); err != nil || !hasLog {
		if id, _ := NodeIDOf(o.Dir); id != "" { // Open creates what is missing
			return Identity{NodeID: id, Incarnation: id}.check(d, o.NodeID)
		}
		return err
	}
	if _, err := loadIdentity(d, o.NodeID); err != nil { // creates nothing beside a log
		return err
	}
	list, err := readMemberList(d, o.Level)
	if err != nil || list == nil || o.Listen != "" {
		return err
	}
	if n := len(slices.DeleteFunc(list.Members, func(m Member) bool { return m.Removed })); n > 1 {
		return fmt.Errorf("%w: %s belongs to a cluster of %d nodes", ErrPortMissing, o.Dir, n)
	}
	return nil
}

// InUse reports whether a process has the data directory open. If none has, InUse holds the lock for
// a moment, in which Open would fail.
func InUse(dir string) bool {
	if _, err := os.Stat(filepath.Join(dir, lockFile)); err != nil {
		return false
	}
	lock, err := openLock(dir)
	if err == nil {
		closeLock(lock)
	}
	return errors.Is(err, ErrLocked)
}
