package replica

import (
	"sync"
	"sync/atomic"

	"github.com/signet-kms/signet/kms/internal/machine"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// Proposer commits commands: it numbers them on the leader and forwards them on a follower. It
// is safe for concurrent use.
type Proposer struct {
	JustUnsealed chan struct{} // signals an unseal to the leadership loop

	replica *Replica
	store   *raftstore.Store
	machine *machine.Machine

	// The lock makes commands enter raft's queue in the order of their numbers.
	numbering struct {
		sync.Mutex
		bar     *barrier.Barrier // nil while sealed
		epoch   uint64           // 0 unless this node numbers commands
		seq     uint64           // number of the last command
		term    uint64           // raft term in which epoch was opened
		periods uint64           // number of unseals
	}
	epochErr atomic.Pointer[error] // last failure to open an epoch
}

// NewProposer returns the proposer of a replica.
func NewProposer(r *Replica) *Proposer {
	p := &Proposer{JustUnsealed: make(chan struct{}, 1), replica: r, store: r.store, machine: r.machine}
	r.HandlePeer(opPropose, p.handlePropose)
	r.HandlePeer(opBarrier, p.handleBarrier)
	return p
}
