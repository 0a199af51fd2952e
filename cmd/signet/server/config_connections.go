//go:build linux || darwin

package server

import (
	"golang.org/x/sys/unix"
)

const (
	minConnections = 16
	// spareFiles is the number of file descriptors kept for logs, the raft store and cluster
	// peers.
	spareFiles = 256
)

// limitConnections fills in defaults for the connection limits that are not configured.
func (l *listenerConfig) limitConnections() {
	if l.MaxConnections == 0 {
		l.MaxConnections = max(defaultConnections, l.MaxPerSource)
	}
	if l.MaxPerSource == 0 {
		l.MaxPerSource = l.MaxConnections / 2
	}
}

func (l *listenerConfig) checkConnections() error {
	files := maxOpenFiles()
	switch {
	case l.MaxConnections < minConnections:
		return fieldErrorf("max_connections", "want at least %d, not %d", minConnections, l.MaxConnections)
	case l.MaxPerSource < 1 || l.MaxPerSource > l.MaxConnections:
		return fieldErrorf("max_connections_per_source", "want 1 to %d, which is max_connections, not %d", l.MaxConnections, l.MaxPerSource)
	case l.MaxConnections > defaultConnections && uint64(l.MaxConnections)+spareFiles > files:
		return fieldErrorf("max_connections", "%d connections need %d open files, and this process may have %d: raise its limit (LimitNOFILE, ulimit -n)", l.MaxConnections, l.MaxConnections+spareFiles, files)
	}
	return nil
}

// maxOpenFiles returns the process's hard limit on open files.
func maxOpenFiles() uint64 {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return 1 << 62 // unknown, so assume there is no limit
	}
	return limit.Max
}
