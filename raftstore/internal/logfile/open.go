package logfile

import (
	"time"

	"go.etcd.io/bbolt"
)

// Open opens the log file at path, creating it if necessary. Every transaction is synced. The
// free list is rebuilt from the pages in use rather than stored, because a damaged one could mark
// a live page as free.
func Open(path string) (*DB, error) {
	return open(path, &bbolt.Options{
		Timeout:        time.Second,
		NoFreelistSync: true,
		FreelistType:   bbolt.FreelistMapType,
	})
}
