//go:build linux || darwin

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/go-hclog"

	"github.com/signet-kms/signet/cmd/signet/internal/problem"
	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/raftstore"
)

func (c *Config) storeDir() string { return filepath.Join(c.DataDir, "raft") }

func (c *Config) store(logger hclog.Logger) raftstore.Options {
	return raftstore.Options{
		Dir: c.storeDir(), NodeID: c.NodeID, Address: c.clusterPort(), Listen: c.clusterListen(),
		Logger: logger.Named("raftstore"), Now: clock.Now,
	}
}

// makeDataDir creates the data directory if needed. An existing directory normally keeps its mode:
// it may be shared, and the node's own files are private anyway.
//
// In a world-writable directory without the sticky bit, however, anyone could replace those files.
// Such a directory is changed to mode 0700 if this user owns it.
func (c *Config) makeDataDir() error {
	if err := os.MkdirAll(c.DataDir, 0o700); err != nil {
		return fieldErrorf("data_dir", "%w", err)
	}
	info, err := os.Stat(c.DataDir)
	if err == nil && info.Mode()&(fs.ModeSticky|0o002) == 0o002 && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() {
		err = os.Chmod(c.DataDir, 0o700)
	}
	if err != nil {
		return fieldErrorf("data_dir", "%w", err)
	}
	return nil
}

// warnAboutDataDir logs a warning if the data directory's mode or owner is probably a mistake.
func (c *Config) warnAboutDataDir(logger hclog.Logger) {
	if info, err := os.Stat(c.DataDir); err == nil && info.Mode()&0o006 != 0 {
		logger.Warn("other users can access the data directory; run chmod o-rwx on it unless they need access", "data_dir", c.DataDir, "mode", fmt.Sprintf("%04o", info.Mode().Perm()))
	}
	if err := c.CheckOwner("signet server"); err != nil {
		logger.Warn("the node runs as root in another user's data directory", "error", err)
	}
}

// CheckOwner returns an error if the process runs as root and another user owns the data directory.
// Root would create files there that the owner cannot read.
//
// The raft subdirectory is checked too, because a mounted volume often belongs to root even though
// the service runs as another user.
func (c *Config) CheckOwner(command string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	for _, dir := range []string{c.DataDir, filepath.Join(c.DataDir, "raft")} {
		info, err := os.Stat(dir)
		if err != nil {
			continue // a missing directory is fine, and other errors are reported when it is opened
		}
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 0 {
			return problem.WithHints(fmt.Errorf("%s belongs to user %d, who could not read files that root creates there", dir, owner.Uid),
				fmt.Sprintf("run it as that user, for instance: setpriv --reuid %d --regid %d --clear-groups %s …", owner.Uid, owner.Gid, command),
				"if the node itself runs as root, make root the owner of the directory",
			)
		}
	}
	return nil
}

// CheckDataDirEmpty returns an error unless the data directory is empty. It ignores lost+found and
// the files left by an interrupted restore.
func (c *Config) CheckDataDirEmpty() error {
	store := c.storeDir()
	entries, err := os.ReadDir(c.DataDir)
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return c.withLine(fieldErrorf("data_dir", "%w", err))
	}
	for _, e := range entries {
		if path := filepath.Join(c.DataDir, e.Name()); path != store && e.Name() != "lost+found" {
			return c.withLine(fieldErrorf("data_dir", "%w: found %s", raftstore.ErrNotEmpty, path))
		}
	}
	if err := raftstore.CheckSeed(store); err != nil {
		return c.withLine(fieldErrorf("data_dir", "%w", err))
	}
	return nil
}
