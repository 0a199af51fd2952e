package raftstore

import (
	"time"

	"github.com/hashicorp/raft"
)

// These are how long a request waits for raft's main loop while the log is stalled. An append waits longer, because the
// leader doubles its pause after each failed one, which delays catching up after the stall.
const (
	stalledRequestWait = 100 * time.Millisecond
	stalledAppendWait  = rpcTimeout / 3
)

// deliver passes a request to raft's main loop, or rejects it because of a fault of the log.
//
// A node with a detached log must not acknowledge entries or vote, because a restart would forget both. At a node with
// a stalled log, each request that stayed queued would keep a connection open long after its sender gave up.
func (t *transport) deliver(rpc raft.RPC) {
	request, isAppend := rpc.Command.(*raft.AppendEntriesRequest)
	emptyAppend := isAppend && len(request.Entries) == 0
	if t.store.logStore.detached.Load() && !emptyAppend {
		rpc.Respond(nil, ErrLogDetached)
		return
	}

	wait := stalledRequestWait
	if isAppend && !isHeartbeat(request) {
		wait = stalledAppendWait
	}

	for {
		select {
		case t.incoming <- rpc:
			return
		case <-t.closing:
			return
		case <-time.After(wait):
		}

		if fault := t.store.LogFault(); fault != nil {
			rpc.Respond(nil, fault)
			return
		}
	}
}
