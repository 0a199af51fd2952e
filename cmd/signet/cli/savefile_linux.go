package cli

import (
	"errors"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// removeStale removes partial files left by interrupted saves, named <prefix><number>. It skips
// locked files, which are still being written (see lockPartial). Errors are ignored, since leftover
// files are harmless.
func removeStale(prefix string) {
	dir, base := filepath.Split(prefix)
	entries, err := os.ReadDir(filepath.Clean(dir)) // Clean turns "" into "."
	if err != nil {
		return
	}
	for _, e := range entries {
		number, ours := strings.CutPrefix(e.Name(), base)
		if !ours || number == "" || strings.Trim(number, "0123456789") != "" || !e.Type().IsRegular() {
			continue
		}
		f, err := os.OpenFile(filepath.Join(dir, e.Name()), os.O_RDWR, 0)
		if err != nil {
			continue
		}
		if lockPartial(f) == nil {
			_ = os.Remove(f.Name())
		}
		_ = f.Close()
	}
}

// lockPartial marks f as being written, until f is closed or the process exits. It returns
// errPartialTaken if another save holds the lock or has already removed the file.
func lockPartial(f *os.File) error {
	err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		_, err = os.Lstat(f.Name())
	}
	if errors.Is(err, unix.EWOULDBLOCK) || errors.Is(err, os.ErrNotExist) {
		return errPartialTaken
	}
	return err
}
