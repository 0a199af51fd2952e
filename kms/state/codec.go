package state

import (
	"crypto/sha256"

	"github.com/signet-kms/signet/kms/state/authstate"
	"github.com/signet-kms/signet/kms/state/dedup"
	"github.com/signet-kms/signet/kms/state/internal/msgpack"
	"github.com/signet-kms/signet/kms/state/stateerr"
)

// Numbered is a command with its metadata: the number and time assigned by the leader, the proposal
// ID, and the caller.
type Numbered struct {
	Epoch    uint64      // increases with each new leader; see the Epoch command
	Seq      uint64      // sequence number of the command within its epoch, starting at 0
	At       int64       // the leader's time, unix nanoseconds
	Ahead    int64       // how far At is ahead of the leader's wall clock; see clusterstate.Clock
	Proposal []byte      // proposal ID (16 random bytes), used to detect duplicates
	Again    bool        // the proposal is a retry and may already have been applied
	Once     *dedup.Once // idempotency key; nil if the request had none
	Caller   []byte      // hash of the authorising token, an encoded authstate.Batch, or nil; see CheckCaller
	Rights   uint64      // revision of the caller's policies (State.Rights) when authorised; 0 skips the check for changes
	Mount    []byte      // the mount that the request resolved (MountBasis); nil skips the check for changes
	Command  Command
}

// envelope is the encoded form of Numbered.
type envelope struct {
	Kind     Kind        `codec:"k"`
	Epoch    uint64      `codec:"e"`
	Seq      uint64      `codec:"s"`
	At       int64       `codec:"t"`
	Proposal []byte      `codec:"p"`
	Body     []byte      `codec:"b"`
	Once     *dedup.Once `codec:"o,omitempty"`
	Again    bool        `codec:"a,omitempty"`
	Caller   []byte      `codec:"c,omitempty"` // since feature level 1
	Rights   uint64      `codec:"r,omitempty"` // since feature level 2
	Mount    []byte      `codec:"m,omitempty"` // since feature level 7
	Ahead    int64       `codec:"h,omitempty"` // since feature level 13
}

// Encode serializes n. The result must be encrypted before it is proposed to raft.
func Encode(n *Numbered) ([]byte, error) {
	body, err := msgpack.Encode(n.Command)
	if err != nil {
		return nil, err
	}
	return msgpack.Encode(&envelope{Kind: KindOf(n.Command), Epoch: n.Epoch, Seq: n.Seq, At: n.At, Proposal: n.Proposal, Body: body, Once: n.Once, Again: n.Again, Caller: n.Caller, Rights: n.Rights, Mount: n.Mount, Ahead: n.Ahead})
}

// Decode is the inverse of Encode. Every error is a *stateerr.Corruption, because a leader checks
// that a command decodes before proposing it.
func Decode(b []byte) (*Numbered, error) {
	var e envelope
	if err := msgpack.Decode(b, &e); err != nil {
		return nil, err
	}
	if len(e.Proposal) > dedup.MaxProposalID {
		return nil, stateerr.Corruptf("proposal ID is too long: %d bytes", len(e.Proposal))
	}
	if len(e.Caller) != 0 && len(e.Caller) != 32 && authstate.DecodeBatch(e.Caller) == nil {
		return nil, stateerr.Corruptf("caller's token hash has %d bytes, want 32", len(e.Caller))
	}
	if len(e.Mount) != 0 && len(e.Mount) <= sha256.Size {
		return nil, stateerr.Corruptf("a command's mount checksum has only %d bytes", len(e.Mount))
	}
	if e.Ahead < 0 || e.Ahead%1e9 != 0 {
		return nil, stateerr.Corruptf("a command's distance from the wall clock is invalid: %d ns", e.Ahead)
	}
	c, known := newCommand(e.Kind)
	if !known {
		return nil, stateerr.Corruptf("command kind %d is unknown to this build: upgrade this node to the version the cluster runs", e.Kind)
	}
	if err := msgpack.Decode(e.Body, c); err != nil {
		return nil, err
	}
	if c, ok := c.(validator); ok {
		if err := c.Validate(); err != nil {
			return nil, err
		}
	}
	if err := e.Once.Validate(); err != nil {
		return nil, err
	}
	return &Numbered{Epoch: e.Epoch, Seq: e.Seq, At: e.At, Proposal: e.Proposal, Again: e.Again, Once: e.Once, Caller: e.Caller, Rights: e.Rights, Mount: e.Mount, Ahead: e.Ahead, Command: c}, nil
}
