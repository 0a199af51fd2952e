package node

import (
	"github.com/signet-kms/signet/kms/internal/device"
	"github.com/signet-kms/signet/raftstore"
)

// loginTurn orders the nodes by ID, so that they don't log in to a shared device at the same moment.
func loginTurn(store *raftstore.Store) device.Turn {
	return func() (position, nodes int) {
		list := store.MemberList()
		if list == nil {
			return 0, 1
		}

		for _, member := range list.Members {
			if member.NodeID < store.Identity().NodeID {
				position++
			}
		}
		return position, len(list.Members)
	}
}
