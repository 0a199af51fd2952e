package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// directory is the audit log's directory, held open and locked. All file operations go through the
// directory's file descriptor, so they never affect another directory that later appears at the
// same path.
type directory struct {
	*os.Root
	path string
	self *os.File    // the open directory, on which the flock is held
	mode fs.FileMode // mode of log files
	gid  int         // group of log files; -1 for the system default
}

// openDirectory makes the directory if it is missing, and locks it. The lock is on
// the directory itself, so there is no lock file that could be deleted.
func openDirectory(o Options) (*directory, error) {
	d := &directory{path: o.Dir, mode: o.Mode, gid: -1}
	if o.GID != nil {
		d.gid = *o.GID
	}
	err := os.MkdirAll(d.path, directoryMode(d.mode))
	if err == nil {
		d.Root, err = os.OpenRoot(d.path)
	}
	if err != nil {
		return nil, fmt.Errorf("audit directory: %w", err)
	}
	if d.self, err = d.Open("."); err != nil {
		return nil, errors.Join(fmt.Errorf("audit directory %s: %w", d.path, err), d.Root.Close())
	}
	if err := flock(d.self, d.path); err != nil {
		return nil, errors.Join(err, d.close())
	}
	return d, nil
}

func flock(f *os.File, path string) error {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == unix.EWOULDBLOCK {
		return fmt.Errorf("%w: %s", ErrLocked, path)
	}
	if err != nil {
		return fmt.Errorf("locking %s: %w", path, err)
	}
	return nil
}

// inPlace reports whether the directory is still at its original path.
func (d *directory) inPlace() bool {
	there, err := os.Stat(d.path)
	return err == nil && isFile(there, d.self)
}

// isFile reports whether info describes the open file f.
func isFile(info fs.FileInfo, f *os.File) bool {
	own, err := f.Stat()
	return err == nil && os.SameFile(info, own)
}

// has reports whether the directory has an entry of that name.
func (d *directory) has(name string) bool {
	_, err := d.Lstat(name)
	return err == nil
}

// openRegular opens a regular file. It does not follow symlinks or block on a named pipe.
func (d *directory) openRegular(name string, flags int) (*os.File, error) {
	path := filepath.Join(d.path, name)
	fd, err := unix.Openat(int(d.self.Fd()), name, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC|unix.O_NONBLOCK, 0o600)
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	f := os.NewFile(uintptr(fd), path)
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil, errors.Join(fmt.Errorf("%s is not a regular file", path), err, f.Close())
	}
	return f, nil
}

// create creates a temporary file with the configured mode and group, fills it, syncs it and
// returns it open for appending. On error it removes the file.
func (d *directory) create(name string, fill func(*os.File) error) (*os.File, error) {
	_ = d.Remove(name) // remove any leftover file; if that fails, the O_EXCL open below reports an error
	f, err := d.openRegular(name, unix.O_RDWR|unix.O_CREAT|unix.O_EXCL|unix.O_APPEND)
	if err != nil {
		return nil, err
	}
	if err = d.setAccess(f); err == nil {
		err = fill(f)
	}
	if err == nil {
		err = f.Sync()
	}
	if err != nil {
		return nil, errors.Join(err, f.Close(), d.Remove(name))
	}
	return f, nil
}

// write is like create but closes the file.
func (d *directory) write(name string, fill func(*os.File) error) error {
	f, err := d.create(name, fill)
	if err != nil {
		return err
	}
	return f.Close()
}

// sync makes the directory's entries durable.
func (d *directory) sync() error { return d.self.Sync() }

// syncOwnName makes the directory's entry in its parent durable.
func (d *directory) syncOwnName() error {
	parent, err := os.Open(filepath.Dir(filepath.Clean(d.path)))
	if err != nil {
		return nil // we cannot read the parent, so we probably did not create the entry and need not sync it
	}
	defer parent.Close()
	return parent.Sync()
}

// close releases the lock.
func (d *directory) close() error { return errors.Join(d.self.Close(), d.Root.Close()) }
