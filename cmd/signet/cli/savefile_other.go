//go:build !linux

package cli

import "os"

// removeStale does nothing on this platform, which cannot tell whether a file is in use.
func removeStale(string) {}

// lockPartial does nothing on this platform.
func lockPartial(*os.File) error { return nil }
