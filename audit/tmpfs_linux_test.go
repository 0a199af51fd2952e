package audit

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// tmpfs mounts a tmpfs of the given size and returns the mount point.
func tmpfs(t *testing.T, size string) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root to mount a tmpfs")
	}
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size="+size); err != nil {
		t.Skipf("needs root to mount a tmpfs: %v", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// resize changes the size of a mounted tmpfs.
func resize(t *testing.T, mount, size string) {
	t.Helper()
	if err := unix.Mount("", mount, "", unix.MS_REMOUNT, "size="+size); err != nil {
		t.Fatal(err)
	}
}
