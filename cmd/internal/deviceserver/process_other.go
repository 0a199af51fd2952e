//go:build !unix

package deviceserver

import "os"

// serverSocket fails, because the server runs a device's program only on Unix.
func serverSocket() (*os.File, error) { return nil, ErrNoServer }

func denyCoreDumps() error { return nil }
