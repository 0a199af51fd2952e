package replica

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state/stateerr"
	"github.com/signet-kms/signet/raftstore"
)

// PeerHandler handles a request on the cluster port. from is the sender's node id.
type PeerHandler func(ctx context.Context, from string, body []byte) ([]byte, error)

// ErrForwarding means that a request was not delivered to the leader.
var ErrForwarding = errors.New("the leader cannot be reached")

// ErrNotTheLeader is a follower's response to a peer request meant for the leader.
var ErrNotTheLeader = &raftstore.PeerError{Code: CodeNotProposed, Text: "this node does not lead"}

// Peer requests handled by this package.
const (
	opPropose = "propose" // commit a follower's command
	opBarrier = "barrier" // wait for a revocation barrier
	opStatus  = "status"  // return a MemberStatus
)

// Peer error codes, in addition to those of package errs.
const (
	CodeNotProposed = "not_proposed" // nothing was appended, so a retry is safe
	codeUnknown     = "outcome_unknown"
)

// PeerError converts err for sending to another member.
func PeerError(err error) error {
	code := errs.Code(err)
	if code == errs.NoLeader.Code() {
		code = CodeNotProposed
	}
	return &raftstore.PeerError{Code: code, Text: err.Error()}
}

// AnswerPeer dispatches a peer request to its handler.
func (r *Replica) AnswerPeer(ctx context.Context, from, op string, body []byte) ([]byte, error) {
	if op == opStatus {
		return json.Marshal(r.OwnStatus(string(body) == askDigest))
	}
	if handler := r.handlers[op]; handler != nil {
		return handler(ctx, from, body)
	}
	return nil, &raftstore.PeerError{Code: "unsupported", Text: "this node does not know " + stateerr.Quote(op) + "; it may be of another version"}
}

// HandlePeer registers the handler of an operation between members. Call it before ServePeers.
func (r *Replica) HandlePeer(op string, handler PeerHandler) { r.handlers[op] = handler }

// ServePeers starts to answer other members. The node's status includes the health of log.
func (r *Replica) ServePeers(log *audit.Log) {
	r.audit = log
	r.store.HandlePeers(r.AnswerPeer)
}
