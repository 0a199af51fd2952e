package replica

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/signet-kms/signet/audit"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/state"
	"github.com/signet-kms/signet/raftstore"
)

var ErrNotTheLeader = &raftstore.PeerError{Code: CodeNotProposed, Text: "this node does not lead"}

// Requests between members that the domain answers.
const (
	opPropose = "propose" // a follower has a command committed
	opBarrier = "barrier" // a follower asks when a command is in force everywhere
	opStatus  = "status"  // how a member is
)

// Codes of refusals between members, beside those of the domain.
const (
	CodeNotProposed = "not_proposed" // nothing was appended: it may be tried again
	codeUnknown     = "outcome_unknown"
)

var ErrForwarding = errors.New("the leader cannot be reached")

// PeerError is an error on its way to another member.
func PeerError(err error) error {
	code := errs.Code(err)
	if code == errs.NoLeader.Code() {
		code = CodeNotProposed
	}
	return &raftstore.PeerError{Code: code, Text: err.Error()}
}

// AnswerPeer answers another member.
func (r *Replica) AnswerPeer(ctx context.Context, from, op string, body []byte) ([]byte, error) {
	if op == opStatus {
		return json.Marshal(r.OwnStatus(string(body) == askDigest))
	}
	if handler := r.handlers[op]; handler != nil {
		return handler(ctx, from, body)
	}
	return nil, &raftstore.PeerError{Code: "unsupported", Text: "this node does not know " + state.Quote(op) + "; it may be of another version"}
}

// PeerHandler answers a request of the member from on the cluster port.
type PeerHandler func(ctx context.Context, from string, body []byte) ([]byte, error)

// HandlePeer registers the handler of an operation between members. Call it before ServePeers.
func (r *Replica) HandlePeer(op string, handler PeerHandler) { r.handlers[op] = handler }

// ServePeers starts to answer other members. The node's status includes the health of log.
func (r *Replica) ServePeers(log *audit.Log) {
	r.audit = log
	r.store.HandlePeers(r.AnswerPeer)
}
