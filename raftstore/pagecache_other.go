//go:build !linux

package raftstore

import "os"

// reloadFromDisk does nothing: macOS has no posix_fadvise.
func reloadFromDisk(*os.File) {}
