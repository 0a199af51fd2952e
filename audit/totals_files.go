package audit

import (
	"errors"
	"io/fs"
	"os"
	"path"
)

// TotalsDir is the directory, in the log's, in which package search keeps its totals. Verification and
// earlier releases ignore it.
const TotalsDir = "totals"

// TotalsFiles gives access to the files in TotalsDir.
type TotalsFiles struct{ dir *directory }

// TotalsFiles returns the log's TotalsDir, which the first write creates.
func (l *Log) TotalsFiles() TotalsFiles { return TotalsFiles{l.archive.dir} }

// Names lists the files. It returns an error if TotalsDir is not a real directory, because a link could
// lead the caller to remove segments.
func (t TotalsFiles) Names() ([]string, error) {
	if info, err := t.dir.Lstat(TotalsDir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err == nil && !info.IsDir() {
		return nil, errors.New(path.Join(t.dir.path, TotalsDir) + " is not a directory")
	}
	dir, err := t.dir.openToRead(TotalsDir)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.Readdirnames(0)
}

// Open opens a file for reading.
func (t TotalsFiles) Open(name string) (*os.File, error) {
	return t.dir.openToRead(path.Join(TotalsDir, name))
}

// Remove deletes a file.
func (t TotalsFiles) Remove(name string) error { return t.dir.Remove(path.Join(TotalsDir, name)) }

// HasRoom reports whether there is disk space to spare. The last of it is reserved for records.
func (t TotalsFiles) HasRoom() bool {
	free, err := t.dir.free()
	return err != nil || free >= shortSpace
}

// Write replaces a file. It is neither atomic nor durable, so readers must check the contents.
func (t TotalsFiles) Write(name string, data []byte) error {
	if t.dir.Mkdir(TotalsDir, 0o700) == nil {
		if err := t.dir.applyAccessBelow(TotalsDir); err != nil {
			return err
		}
	}
	_ = t.Remove(name) // if the file remains, the exclusive open reports it
	f, err := t.dir.OpenFile(path.Join(TotalsDir, name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, t.dir.setAccess(f), f.Close())
}
