package audit

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// directory is the locked directory of the log. Files are made, renamed and removed
// through its descriptor, so nothing happens in a directory that has taken its path.
type directory struct {
	*os.Root
	path string
	self *os.File    // carries the flock
	mode fs.FileMode // of the files
	gid  int         // of the files; -1 leaves it to the system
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

// inPlace reports whether the directory still has its path.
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

// openRegular opens a regular file. It follows no link and waits for no pipe.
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

// create makes a temporary file of the log, with the configured mode and group,
// fills it and syncs it. It is open for appending. After an error it is gone.
func (d *directory) create(name string, fill func(*os.File) error) (*os.File, error) {
	_ = d.Remove(name) // if that leaves one, O_EXCL says so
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

// write is create for a file that is complete when it is filled.
func (d *directory) write(name string, fill func(*os.File) error) error {
	f, err := d.create(name, fill)
	if err != nil {
		return err
	}
	return f.Close()
}

// sync makes the names in the directory durable.
func (d *directory) sync() error { return d.self.Sync() }

// syncOwnName makes the name of the directory durable.
func (d *directory) syncOwnName() error {
	parent, err := os.Open(filepath.Dir(filepath.Clean(d.path)))
	if err != nil {
		return nil // not ours to read; the directory was there before us then
	}
	defer parent.Close()
	return parent.Sync()
}

// free is the space in bytes that this process may still fill.
func (d *directory) free() (int64, error) {
	var st unix.Statfs_t
	if err := unix.Fstatfs(int(d.self.Fd()), &st); err != nil {
		return 0, err
	}
	blocks := st.Bavail
	if unix.Geteuid() == 0 {
		blocks = st.Bfree // root may use what is reserved for it
	}
	return int64(blocks) * int64(st.Bsize), nil
}

// close releases the lock.
func (d *directory) close() error { return errors.Join(d.self.Close(), d.Root.Close()) }
