package ship

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/signet-kms/signet/audit"
)

// reservedSpace is the free space that a file sink leaves to an audit log on the same file system.
const reservedSpace = 256 << 20

var errFileChanged = errors.New("another program moved or truncated the file")

// fileTransport appends lines to a file. Confirmation is delayed, because logrotate's copytruncate
// loses the lines that are written between its copy and its truncation.
type fileTransport struct {
	Sink
	log    audit.Options
	file   *os.File // nil while everything is confirmed
	size   int64
	window window
}

// CheckFile reports why a File sink could not write to path, and changes nothing. It also refuses a file
// with a second name, which might be the audit log's.
func CheckFile(path string) error {
	var st unix.Stat_t
	switch err := unix.Lstat(path, &st); {
	case errors.Is(err, os.ErrNotExist):
		return unix.Access(filepath.Dir(path), unix.W_OK|unix.X_OK)
	case err != nil:
		return err
	case st.Mode&unix.S_IFMT != unix.S_IFREG || st.Nlink > 1:
		return errors.New("the sink's path is a link or is not a regular file")
	}
	return unix.Access(path, unix.R_OK|unix.W_OK)
}

func (t *fileTransport) send(_ context.Context, events []event) (int, error) {
	if t.file != nil && t.moved() && !t.truncated() {
		t.reset() // the renamed file has all earlier lines
	}
	if t.file == nil {
		if err := t.open(); err != nil {
			return 0, err
		}
	}
	if t.truncated() {
		return 0, errFileChanged
	}
	if err := t.checkSpace(); err != nil {
		return 0, err
	}
	if err := t.write(appendLines(nil, events)); err != nil {
		return 0, err
	}
	if t.moved() {
		return 0, errFileChanged // it may have been compressed before the write
	}
	return 0, nil
}

func (t *fileTransport) confirm(_ context.Context, sent mark, final bool) (mark, error) {
	switch {
	case t.file == nil:
		return sent, nil
	case t.truncated():
		return mark{}, errFileChanged
	case final:
		return sent, nil
	case time.Since(t.window.began) < t.ConfirmAfter:
		return mark{}, nil
	case t.window.earlier == sent:
		t.reset()
	}
	return t.window.advance(sent), nil
}

func (t *fileTransport) reset() {
	if t.file != nil {
		_ = t.file.Close() // every write was synced
		t.file = nil
	}
}

// open opens or creates the file, and ends a line that a crash left unfinished.
func (t *fileTransport) open() (err error) {
	const flags = os.O_RDWR | os.O_APPEND | unix.O_NONBLOCK | unix.O_NOFOLLOW
	if t.file, err = os.OpenFile(t.Target, flags|os.O_CREATE|os.O_EXCL, 0o600); err == nil {
		err = t.prepareNew()
	} else if errors.Is(err, os.ErrExist) {
		t.file, err = os.OpenFile(t.Target, flags, 0)
	}
	if err != nil {
		return err
	}
	info, err := t.file.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", t.Target)
	}
	t.size, t.window = info.Size(), window{began: time.Now()}
	var last [1]byte
	if n, _ := t.file.ReadAt(last[:], t.size-1); n == 1 && last[0] != '\n' {
		return t.write([]byte("\n"))
	}
	return nil
}

// prepareNew gives a new file the log's mode and group, and makes its name durable.
func (t *fileTransport) prepareNew() error {
	if t.log.GID != nil {
		if err := t.file.Chown(-1, *t.log.GID); err != nil {
			return err
		}
	}
	dir, err := os.Open(filepath.Dir(t.Target))
	if err != nil {
		return err
	}
	return errors.Join(t.file.Chmod(t.log.Mode), dir.Sync(), dir.Close())
}

func (t *fileTransport) write(b []byte) error {
	n, err := t.file.Write(b)
	t.size += int64(n)
	if err != nil {
		return err
	}
	return t.file.Sync()
}

func (t *fileTransport) moved() bool {
	own, err := t.file.Stat()
	named, namedErr := os.Lstat(t.Target)
	return err != nil || namedErr != nil || !os.SameFile(own, named)
}

func (t *fileTransport) truncated() bool {
	info, err := t.file.Stat()
	return err != nil || info.Size() < t.size
}

// checkSpace keeps the copy from filling the audit log's disk, which would stop the node.
func (t *fileTransport) checkSpace() error {
	var file, log unix.Stat_t
	var disk unix.Statfs_t
	if unix.Stat(t.Target, &file) == nil && unix.Stat(t.log.Dir, &log) == nil && file.Dev == log.Dev &&
		unix.Statfs(t.log.Dir, &disk) == nil && int64(disk.Bavail)*int64(disk.Bsize) < reservedSpace {
		return errors.New("the file sink is paused because less than 256 MiB is free on the disk that it shares with the audit log; " +
			"free up some space")
	}
	return nil
}

func appendLines(b []byte, events []event) []byte {
	for _, e := range events {
		b = append(append(b, e.body...), '\n')
	}
	return b
}
