package raftstore

import (
	"errors"
	"time"
)

// maxTransferTime is how long a leadership transfer may block all writes. Raft normally abandons a
// transfer after one election timeout.
const maxTransferTime = 10 * time.Second

// noteTransfer records whether raft.Barrier failed because of a leadership transfer. It stops the
// node if such failures last longer than maxTransferTime.
//
// This works around a bug in raft 1.7.3: a leader deposed during a transfer can stay in the transfer state. If that node is
// re-elected, it rejects every write while its heartbeats prevent a new election.
func (s *Store) noteTransfer(refused bool) {
	if !refused {
		s.transferring.Store(0)
		return
	}
	now := int64(bootTime())
	if s.transferring.CompareAndSwap(0, now) {
		return
	}
	if time.Duration(now-s.transferring.Load()) > maxTransferTime {
		s.fail(&Fatal{errTransferStuck})
	}
}

var errTransferStuck = errors.New("raft is stuck in a leadership transfer; restart the node")
