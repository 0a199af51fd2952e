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
var ErrNotTheLeader = &raftstore.PeerError{Code: CodeNotProposed, Text: "this node isn't the leader"}

// Peer requests handled by this package.
const (
	opPropose = "propose" // asks the leader to commit a follower's command
	opBarrier = "barrier" // asks the leader to wait until no node serves state older than an index
	opStatus  = "status"  // asks a member for its MemberStatus

	opMissingPolicies = "missing-policies" // tells the leader that a caller has policies that do not exist
)

// Peer error codes, in addition to those of package errs.
const (
	CodeNotProposed = "not_proposed" // the command did not enter the raft log, so a retry is safe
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
	return nil, &raftstore.PeerError{Code: "unsupported", Text: "this node doesn't support the cluster request " + stateerr.Quote(op) +
		"; it may run a different version of Signet"}
}

// HandlePeer registers the handler for peer requests of type op. Call it before ServePeers.
func (r *Replica) HandlePeer(op string, handler PeerHandler) { r.handlers[op] = handler }

// ServePeers starts answering requests from other members. It needs the audit log in order to
// include the log's status in this node's health reports.
func (r *Replica) ServePeers(log *audit.Log) {
	r.audit = log
	r.watchDisks()
	r.store.HandlePeers(r.AnswerPeer)
}
