//go:build unix

package daemon

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// lockBuild waits until no other process builds with the same arguments, so that test packages that start together
// compile a program only once. The lock only saves work, so the build goes ahead without it after an error.
func lockBuild(args []string) (unlock func()) {
	sum := sha256.Sum256([]byte(strings.Join(args, " ")))
	path := filepath.Join(os.TempDir(), fmt.Sprintf("signet-build-%x.lock", sum[:8]))
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return func() {}
	}

	_ = syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	return func() {
		// The program is in the cache now, so it doesn't matter that a later process locks a new file.
		_ = os.Remove(path)
		_ = file.Close()
	}
}
