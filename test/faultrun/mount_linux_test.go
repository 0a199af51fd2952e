//go:build slow

package faultrun

import "syscall"

// mount mounts a tmpfs of the given size, such as "24m", on dir.
func mount(dir, size string) error {
	return syscall.Mount("tmpfs", dir, "tmpfs", 0, "mode=700,size="+size)
}

func unmount(dir string) error { return syscall.Unmount(dir, syscall.MNT_DETACH) }
