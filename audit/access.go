package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/hashicorp/go-hclog"
)

// directoryMode derives the log directory's mode from the mode of its files. Anyone who may read
// the files may also enter the directory.
func directoryMode(files fs.FileMode) fs.FileMode { return files | files&0o444>>2 }

// setAccess gives a file the configured mode and group.
func (d *directory) setAccess(f *os.File) error { return setAccess(f, d.mode, d.gid) }

// setAccess sets a file's mode and group, unless they are already correct. Even a redundant chmod
// or chown could fail, because another user may own the file.
func setAccess(f *os.File, mode fs.FileMode, gid int) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if gid >= 0 && int(info.Sys().(*syscall.Stat_t).Gid) != gid {
		if err := f.Chown(-1, gid); err != nil {
			return fmt.Errorf("%w; the server's user must own it and be a member of the group", err)
		}
	}
	if info.Mode().Perm() == mode.Perm() {
		return nil
	}
	return f.Chmod(mode)
}

// applyAccess sets the configured mode and group on existing files at startup. It also grants
// access to the directory to everyone who may read those files. It never removes permission bits
// from the directory, which may be a mounted volume or shared with other programs.
func (d *directory) applyAccess(active *os.File, segments []segment, logger hclog.Logger) error {
	if info, err := active.Stat(); err == nil && info.Mode().Perm()&^d.mode != 0 {
		logger.Warn(`reset the audit log to its configured mode; to let a log shipper read it, set mode = "0640" in the audit block`,
			"path", active.Name(), "was", fmt.Sprintf("%04o", info.Mode().Perm()), "mode", fmt.Sprintf("%04o", d.mode))
	}
	if err := d.setAccess(active); err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	info, err := d.self.Stat()
	if err != nil {
		return fmt.Errorf("audit directory: %w", err)
	}
	if info.Mode()&0o002 != 0 && info.Mode()&fs.ModeSticky == 0 {
		logger.Warn("the audit directory is world-writable, so any user can delete records; run chmod o-w on it", "path", d.path)
	}
	failed := setAccess(d.self, info.Mode()|directoryMode(d.mode), d.gid)
	for _, s := range segments {
		for _, name := range s.names() {
			f, err := d.openRegular(name, os.O_RDONLY)
			if err == nil {
				err = errors.Join(d.setAccess(f), f.Close())
			}
			if err != nil {
				failed = err
			}
		}
	}
	if failed = errors.Join(failed, d.applyAccessBelow(TreeDir), d.applyAccessBelow(TotalsDir)); failed != nil {
		logger.Warn("could not set the configured mode and group on some files in the audit directory", "error", failed)
	}
	if closed := privateParent(d.path); closed != "" && d.mode&0o044 != 0 {
		logger.Warn("other users cannot reach the audit log because a parent directory is private; choose another path in the audit block", "directory", closed)
	}
	return nil
}

// privateParent returns a directory above path that only its owner may enter, or "".
func privateParent(path string) string {
	path, err := filepath.Abs(path)
	for err == nil && path != filepath.Dir(path) {
		path = filepath.Dir(path)
		if info, err := os.Stat(path); err == nil && info.Mode()&0o011 == 0 {
			return path
		}
	}
	return ""
}
