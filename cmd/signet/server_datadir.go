//go:build linux || darwin

package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/go-hclog"
)

// makeDataDir makes the data directory if it is missing. An existing one keeps its mode:
// others may use it too, and all that the node puts into it is private. The exception is
// a directory of this user in which everybody could replace the node's files.
func (c *serverConfig) makeDataDir() error {
	if err := os.MkdirAll(c.DataDir, 0o700); err != nil {
		return wrong("data_dir", "%w", err)
	}
	info, err := os.Stat(c.DataDir)
	if err == nil && info.Mode()&(fs.ModeSticky|0o002) == 0o002 && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid() {
		err = os.Chmod(c.DataDir, 0o700)
	}
	if err != nil {
		return wrong("data_dir", "%w", err)
	}
	return nil
}

// warnOfDataDir logs a mode or an owner that is probably a mistake.
func (c *serverConfig) warnOfDataDir(logger hclog.Logger) {
	if info, err := os.Stat(c.DataDir); err == nil && info.Mode()&0o006 != 0 {
		logger.Warn("the data directory is open to other users; run chmod o-rwx on it unless they need it", "data_dir", c.DataDir, "mode", fmt.Sprintf("%04o", info.Mode().Perm()))
	}
	if err := c.asOwner("signet server"); err != nil {
		logger.Warn("the node runs as root in another user's data directory", "error", err)
	}
}

// asOwner refuses to let command write, as root, files that the service's user could not
// read. On a volume of root and the service's group, only the store shows who that user is.
func (c *serverConfig) asOwner(command string) error {
	if os.Geteuid() != 0 {
		return nil
	}
	for _, dir := range []string{c.DataDir, filepath.Join(c.DataDir, "raft")} {
		info, err := os.Stat(dir)
		if err != nil {
			continue // missing, or reported when it is opened
		}
		if owner := info.Sys().(*syscall.Stat_t); owner.Uid != 0 {
			return &advice{fmt.Errorf("%s belongs to user %d, who could not read what root writes into it", dir, owner.Uid), []string{
				fmt.Sprintf("run it as that user, for instance: setpriv --reuid %d --regid %d --clear-groups %s …", owner.Uid, owner.Gid, command),
				"if the node itself runs as root, give the directory to root",
			}}
		}
	}
	return nil
}
