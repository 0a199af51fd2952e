package state

import (
	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/clusterstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/issuerstate"
	"github.com/signet-kms/signet/kms/state/keystate"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Replay is the result of a duplicate command. It holds the original result, as far as that can be
// reconstructed.
type Replay struct {
	Result any
	Asked  bool // true if the client repeated the request, false if the node resent the proposal
}

// replayer is implemented by commands that can reconstruct their result from the state, to answer a duplicate.
// ReplayResult returns nil if the object that the command wrote no longer exists.
type replayer[Txn any] interface {
	ReplayResult(tx Txn) any
}

// onceRecorder is implemented by commands that choose what to store in their idempotency record. By default, a
// *keystate.Key result is stored and any other result is not.
type onceRecorder interface {
	// OnceResult returns the accessor of the credential that the command created, or the hash of the token that it renewed.
	OnceResult() (accessor string, token []byte)
}

// checkDuplicate detects a repeated proposal or idempotency key and makes the result a Replay. It
// returns an error if the earlier command was refused or the earlier result cannot be reused.
func (tx *txn) checkDuplicate(n *Numbered) error {
	if n.Again {
		if refusal, known := tx.dedup.FindProposal(tx.Time, n.Proposal); known {
			tx.replayed = true
			if refusal != "" {
				return refusal
			}
			tx.Result = Replay{Result: tx.replayResult(n)}
			return nil
		}
	}
	if n.Once == nil {
		return nil
	}
	r := tx.next.Once(n.Once.Caller, n.Once.Key)
	if r == nil {
		return nil
	}
	tx.replayed = true
	if err := r.Repeats(n.Once.Request); err != nil {
		return err
	}
	result, err := r.Result(&tx.next)
	tx.Result = Replay{Result: result, Asked: true}
	return err
}

// replayResult returns the result that a duplicate command had the first time. It prefers the
// idempotency record, and otherwise reconstructs the result from the current state.
func (tx *txn) replayResult(n *Numbered) any {
	if n.Once != nil {
		if r := tx.next.Once(n.Once.Caller, n.Once.Key); r != nil && r.Key != nil && r.Repeats(n.Once.Request) == nil {
			return r.Key
		}
	}
	switch c := n.Command.(type) {
	case replayer[*txn]:
		return c.ReplayResult(tx)
	case replayer[*keystate.Txn]:
		return c.ReplayResult(tx.keys)
	case replayer[*issuerstate.Txn]:
		return c.ReplayResult(tx.issuers)
	case replayer[*authstate.Txn]:
		return c.ReplayResult(tx.auth)
	case replayer[*clusterstate.Txn]:
		return c.ReplayResult(tx.Txn)
	}
	return nil
}

// recordSuccess records that n took effect, so that duplicates can be answered.
func (tx *txn) recordSuccess(n *Numbered) {
	tx.recordProposal(n, "")
	if n.Once == nil {
		return
	}
	r := &dedup.OnceRecord{Once: *n.Once, Time: tx.Time}
	if c, ok := n.Command.(onceRecorder); ok {
		r.Accessor, r.Token = c.OnceResult()
	} else {
		r.Key, _ = tx.Result.(*keystate.Key)
	}
	tx.dedup.AddOnce(r)
}

// recordProposal records a proposal's outcome. It skips commands that no request waits for, because
// those are never resent.
func (tx *txn) recordProposal(n *Numbered, refusal stateerr.Refusal) {
	switch n.Command.(type) {
	case *Genesis, *clusterstate.Epoch, *clusterstate.Tick:
		return
	}
	if len(n.Proposal) == 0 || tx.replayed {
		return
	}
	tx.dedup.AddProposal(tx.Time, n.Proposal, refusal)
}

// Once returns the record for a caller's idempotency key, or nil if the key is new or has expired.
func (s *State) Once(caller string, key []byte) *dedup.OnceRecord {
	return s.Dedup.Once.At(dedup.OncePath(caller, key))
}
