// Package atomicfile replaces small private files, so that a crash leaves either the old or the new contents.
//
// The new contents go to a temporary file whose name ends in ".new", so writes to one file must not overlap.
package atomicfile

import (
	"errors"
	"os"
	"path/filepath"
)

// Write replaces the file at path with one that has mode 0600, and makes the change durable.
func Write(path string, data []byte) error {
	dir, err := os.OpenRoot(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()

	if err := WriteIn(dir, filepath.Base(path), data); err != nil {
		return err
	}

	entries, err := dir.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(entries.Sync(), entries.Close())
}

// WriteIn is like Write, but it doesn't sync the directory. A power failure may bring back the old contents.
func WriteIn(dir *os.Root, name string, data []byte) error {
	temporary := name + ".new"
	_ = dir.Remove(temporary) // a crash may have left it, and OpenFile fails if it can't be removed

	f, err := dir.OpenFile(temporary, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return errors.Join(err, dir.Remove(temporary))
	}

	return dir.Rename(temporary, name)
}
