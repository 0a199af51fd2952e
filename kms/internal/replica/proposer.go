package replica

import (
	"sync"
	"sync/atomic"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// Proposer commits commands through raft. On the leader it assigns their sequence numbers; on a
// follower it forwards them to the leader. It is safe for concurrent use.
type Proposer struct {
	unlockedBarrier atomic.Pointer[barrier.Barrier] // numbering.bar, for requests that must not wait for its lock

	JustUnsealed chan struct{} // wakes the goroutine that manages leadership after each unseal

	replica *Replica
	store   *raftstore.Store
	machine *machine.Machine

	// numbering assigns sequence numbers to commands. Its lock is held until a command is in raft's
	// queue, so that commands are queued in order.
	numbering struct {
		sync.Mutex
		bar     *barrier.Barrier // encrypts commands; nil while the node is sealed
		epoch   uint64           // epoch started by OpenEpoch; 0 unless this node acts as the leader
		seq     uint64           // most recent sequence number assigned in this epoch
		term    uint64           // raft term in which epoch was opened
		periods uint64           // how many times this process has been unsealed
		paused  chan struct{}    // non-nil while CommitRekey holds back writes; closed when it ends
	}
	epochErr atomic.Pointer[error] // the last error from OpenEpoch
	missing  missingPolicies
}

// NewProposer returns the proposer of a replica.
func NewProposer(r *Replica) *Proposer {
	p := &Proposer{JustUnsealed: make(chan struct{}, 1), replica: r, store: r.store, machine: r.machine}
	r.HandlePeer(opPropose, p.handlePropose)
	r.HandlePeer(opBarrier, p.handleBarrier)
	r.HandlePeer(opMissingPolicies, p.handleMissingPolicies)
	return p
}
