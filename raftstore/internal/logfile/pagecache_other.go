//go:build !linux

package logfile

import "os"

// reloadFromDisk does nothing: macOS has no posix_fadvise.
func reloadFromDisk(*os.File) {}
