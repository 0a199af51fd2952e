//go:build !linux && !darwin

package raftstore

import (
	"errors"
	"os"

	"github.com/signet-kms/signet/raftstore/lease"
)

// On systems other than Linux and macOS, the package can parse stored data but cannot open a store.
var errNoNode = errors.New("a node runs only on Linux and macOS")

func bootTime() lease.Instant { return 0 }

func openLock(string) (*os.File, error) { return nil, errNoNode }

func closeLock(*os.File) {}

func freeSpace(string) (uint64, error) { return 0, errNoNode }
