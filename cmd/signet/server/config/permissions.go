//go:build linux || darwin

package config

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/audit"
)

// account is the user for whom --check foresees what a start may do with files. A start just tries.
type account struct {
	uid    int
	groups []int
}

func thisUser() account {
	groups, _ := os.Getgroups() // the primary group is still known
	return account{os.Geteuid(), append(groups, os.Getegid())}
}

// canWriteIn returns an error unless this process can write in a directory, or create it.
func canWriteIn(dir string) error {
	for at := filepath.Clean(dir); ; at = filepath.Dir(at) {
		info, err := os.Stat(at)
		switch {
		case err == nil && !info.IsDir():
			return fmt.Errorf("%s is not a directory", at)
		case err == nil:
			return access(at, unix.W_OK|unix.X_OK)
		case !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ENOTDIR) || at == filepath.Dir(at):
			return err
		}
		if _, err := os.Lstat(at); err == nil {
			return fmt.Errorf("%s is a broken symbolic link; create its target", at)
		}
	}
}

// closedToUser reports whether this process is denied writing in dir, or even looking for it.
func closedToUser(dir string) bool {
	err := access(dir, unix.W_OK|unix.X_OK)
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)
}

func access(path string, mode uint32) error {
	if err := unix.Faccessat(unix.AT_FDCWD, path, mode, unix.AT_EACCESS); err != nil {
		return &fs.PathError{Op: "write", Path: path, Err: err}
	}
	return nil
}

// canOpenStore checks the raft directory. A start sets the mode of all that is in it, so it must own that.
func (a account) canOpenStore(dir string) error {
	if err := canWriteIn(dir); err != nil {
		return err
	}
	return filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		info, err := os.Lstat(path) // fails if a running node has just removed the file
		if err == nil && a.uid != 0 && info.Mode()&fs.ModeSymlink == 0 && int(info.Sys().(*syscall.Stat_t).Uid) != a.uid {
			return &fs.PathError{Op: "chmod", Path: path, Err: syscall.EPERM}
		}
		return nil
	})
}

// canOpenAudit checks the audit directory, its active segment and its group.
func (a account) canOpenAudit(o audit.Options) error {
	active := filepath.Join(o.Dir, "audit.log")
	err := canWriteIn(o.Dir)
	info, missing := os.Lstat(active)
	switch {
	case err != nil:
	case missing != nil:
		info, missing = os.Stat(o.Dir) // a new file may inherit the directory's group
	case !info.Mode().IsRegular():
		err = fmt.Errorf("%s is not a regular file; to send the log elsewhere, add a sink", active)
	case info.Size() > 0: // an empty one is replaced
		err = access(active, unix.R_OK|unix.W_OK)
	}
	switch {
	case err != nil:
		return fieldErrorf("path", "%w", err)
	case o.GID == nil || a.uid == 0 || slices.Contains(a.groups, *o.GID) || missing == nil && int(info.Sys().(*syscall.Stat_t).Gid) == *o.GID:
		return nil
	}
	return fieldErrorf("group", "user %d is not a member of group %d, so it can't assign the audit log to that group", a.uid, *o.GID)
}
