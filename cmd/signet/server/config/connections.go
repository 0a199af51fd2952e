//go:build linux || darwin

package config

import (
	"math"

	"golang.org/x/sys/unix"
)

const (
	// defaultConnections is the default limit on client connections, if the process may open enough files.
	defaultConnections = 4096
	minConnections     = 16

	// spareFiles is the number of file descriptors kept for logs, the Raft store, other nodes, and health checks.
	spareFiles = 256

	raiseFileLimit = "raise its limit (LimitNOFILE, ulimit -n)"
)

// limitConnections fills in the connection limits that aren't configured, for a process that may open the given number
// of files. It returns a warning if there are too few files.
func (l *Listener) limitConnections(files int) (warning error) {
	if l.MaxConnections == 0 {
		affordable := max(files-spareFiles, files/2, minConnections)
		l.MaxConnections = max(min(defaultConnections, affordable), l.MaxPerSource)
		if l.MaxConnections < defaultConnections {
			warning = fieldErrorf("max_connections",
				"the default is lowered to %d, because this process may have only %d open files: %s to at least %d",
				l.MaxConnections, files, raiseFileLimit, defaultConnections+spareFiles)
		}
	}
	if l.MaxPerSource == 0 {
		l.MaxPerSource = l.MaxConnections / 2
	}

	if warning == nil && l.MaxConnections <= defaultConnections { // above the default, it is an error
		warning = l.checkFiles(files)
	}
	return warning
}

func (l *Listener) checkConnections(files int) error {
	switch {
	case l.MaxConnections < minConnections:
		return fieldErrorf("max_connections", "must be at least %d, not %d", minConnections, l.MaxConnections)
	case l.MaxPerSource < 1 || l.MaxPerSource > l.MaxConnections:
		return fieldErrorf("max_connections_per_source", "must be between 1 and max_connections (%d), not %d",
			l.MaxConnections, l.MaxPerSource)
	case l.MaxConnections > defaultConnections:
		return l.checkFiles(files)
	}
	return nil
}

// checkFiles fails if clients could use up the files that the node itself needs.
func (l *Listener) checkFiles(files int) error {
	if l.MaxConnections <= files-spareFiles {
		return nil
	}
	return fieldErrorf("max_connections", "%d connections need %d open files, but this process may open only %d: %s",
		l.MaxConnections, l.MaxConnections+spareFiles, files, raiseFileLimit)
}

// maxOpenFiles returns the process's hard limit on open files, to which Go raises the soft limit.
func maxOpenFiles() int {
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return math.MaxInt // unknown, so assume there is no limit
	}
	return int(min(limit.Max, math.MaxInt))
}
