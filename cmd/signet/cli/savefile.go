package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/signet-kms/signet/client/savedtext"
)

var errPartialTaken = errors.New("another save has locked or removed the temporary file")

// SaveFile creates a file with mode 0600, atomically and durably. If the process is killed, a
// temporary file named <path>.partial-N stays behind. The next save to the same path removes it.
func SaveFile(path string, write func(io.Writer) error) (size int64, err error) {
	if path == "-" {
		return 0, UsageError("this goes into a file, not to stdout", "name a FILE: it appears only once complete and synced, which a pipe cannot guarantee")
	}
	path = savedtext.ExpandHome(path)
	if _, err := os.Lstat(path); err == nil {
		return 0, fileExists(path)
	} else if !errors.Is(err, os.ErrNotExist) {
		return 0, err
	}
	dir := filepath.Dir(path)
	removeStale(path + ".partial-")
	f, err := createPartial(path)
	if errors.Is(err, os.ErrNotExist) {
		return 0, fmt.Errorf("there is no directory %s", Printable(dir))
	}
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			_ = f.Close() // f may already be closed
			_ = os.Remove(f.Name())
		}
	}()
	if err := write(f); err != nil {
		return 0, err
	}
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	if err := f.Sync(); err != nil {
		return 0, err
	}
	// Keep the file open until it is renamed. Closing releases the file's lock, and another process
	// could then remove the file as stale.
	//
	// Windows cannot rename an open file, so close it first there. That is safe because removeStale
	// does nothing on Windows.
	if runtime.GOOS == "windows" {
		if err := f.Close(); err != nil {
			return 0, err
		}
	}
	if err := renameNoReplace(f.Name(), path); errors.Is(err, os.ErrExist) {
		return 0, fileExists(path)
	} else if err != nil {
		return 0, err
	}
	_ = f.Close() // the data is already synced, so an error does not matter
	return info.Size(), syncDir(dir)
}

// createPartial creates and locks the temporary file for path.
//
// Until the file is locked, a concurrent save may remove it as stale. In that case createPartial
// starts over. The loop ends because each save looks for stale files only once.
func createPartial(path string) (*os.File, error) {
	for {
		f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".partial-*") // CreateTemp uses mode 0600
		if err != nil {
			return nil, err
		}
		if err = lockPartial(f); err == nil {
			return f, nil
		}
		_ = f.Close()           // nothing was written
		_ = os.Remove(f.Name()) // it may already be gone
		if !errors.Is(err, errPartialTaken) {
			return nil, err
		}
	}
}

func fileExists(path string) error {
	return UsageError(Printable(path)+" exists already", "no file is overwritten: choose a new name")
}

// renameNoReplace renames temp to path. It returns os.ErrExist if path exists.
func renameNoReplace(temp, path string) error {
	err := os.Link(temp, path)
	if err == nil {
		_ = os.Remove(temp) // if this fails, the next save removes the temporary file
		return nil
	}
	if errors.Is(err, os.ErrExist) {
		return err
	}
	// The file system has no hard links. Claim the name with an empty file, then replace it.
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Close(), os.Rename(temp, path)); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}

// syncDir makes a directory's entries durable.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil // Windows cannot sync directories
	}
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}
