package node

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// questionTimeout is how long another node may take to answer a Question.
const questionTimeout = 8 * time.Second

// Question is a request that one node can put to any node, itself included. Both directions are
// encrypted with the barrier key, so only an unsealed member can ask or answer. The asking node checks
// the policy. The JSON of Q and A is part of the peer protocol.
type Question[Q, A any] struct {
	node   *Node
	op     string
	answer func(context.Context, Q) (A, error)
}

// NewQuestion registers the function that answers on this node. Call it before Replica.ServePeers.
func NewQuestion[Q, A any](n *Node, op string, answer func(context.Context, Q) (A, error)) *Question[Q, A] {
	q := &Question[Q, A]{n, op, answer}
	n.Replica.HandlePeer(op, func(ctx context.Context, _ string, sealed []byte) ([]byte, error) {
		var in Q
		var out A
		err := q.open("question", sealed, &in)
		if err == nil {
			out, err = answer(ctx, in)
		}
		if err == nil {
			sealed, err = q.seal("answer", out)
		}
		if err != nil {
			return nil, replica.PeerError(translate.Error(err))
		}
		return sealed, nil
	})
	return q
}

func (q *Question[Q, A]) seal(part string, message any) ([]byte, error) {
	b, err := json.Marshal(message)
	if err != nil {
		return nil, err
	}
	return q.node.Proposer.SealMessage(barrier.Name{Kind: q.op + " " + part}, b)
}

func (q *Question[Q, A]) open(part string, sealed []byte, message any) error {
	b, err := q.node.Proposer.OpenMessage(barrier.Name{Kind: q.op + " " + part}, sealed)
	if err != nil {
		return err
	}
	return json.Unmarshal(b, message)
}

// Ask returns a node's answer, or why there is none: a wire.AuditNode constant. The cause of
// wire.AuditNodeFailed is in this node's server log.
func (q *Question[Q, A]) Ask(ctx context.Context, to string, in Q) (out A, why string) {
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	var err error
	if to == q.node.Store.Identity().NodeID {
		out, err = q.answer(ctx, in)
	} else {
		out, err = q.askPeer(ctx, to, in)
	}
	if err == nil {
		return out, ""
	}
	code := errs.Code(err)
	if refused, ok := errors.AsType[*raftstore.PeerError](err); ok {
		code = refused.Code
	}
	var none A
	switch {
	case code == "not_ready" || errors.Is(err, raftstore.ErrNotDelivered) || errors.Is(err, raftstore.ErrNoAnswer):
		return none, wire.AuditNodeSilent
	case code == "unsupported":
		return none, wire.AuditNodeTooOld
	case code == wire.AuditNodeSealed || code == wire.AuditNodeUnavailable:
		return none, code
	}
	q.node.Log.Warn("a query to another node failed", "question", q.op, "node", to, "error", err)
	return none, wire.AuditNodeFailed
}

func (q *Question[Q, A]) askPeer(ctx context.Context, to string, in Q) (out A, err error) {
	b, err := q.seal("question", in)
	if err == nil {
		b, err = q.node.Store.CallPeer(ctx, to, q.op, b)
	}
	if err == nil {
		err = q.open("answer", b, &out)
	}
	return out, err
}

// Answer is one member's result of AskAll.
type Answer[A any] struct {
	Member raftstore.Member
	Value  A
	Why    string // as from Ask
}

// Failure explains a nonempty Why to an operator.
func (a Answer[A]) Failure() string {
	switch a.Why {
	case wire.AuditNodeSealed:
		return "the node is sealed"
	case wire.AuditNodeSilent:
		return "the node didn't respond"
	case wire.AuditNodeTooOld:
		return "the node runs an earlier release"
	}
	return "the request to the node failed; see the server log"
}

// AskAll asks all members at once. A removed one is not asked, and has wire.AuditNodeRemoved.
func (q *Question[Q, A]) AskAll(ctx context.Context, in Q) ([]Answer[A], error) {
	list, err := q.node.Machine.Membership()
	if err != nil {
		return nil, err
	}
	answers := make([]Answer[A], len(list.Members))
	var group sync.WaitGroup
	for i, m := range list.Members {
		answers[i] = Answer[A]{Member: m, Why: wire.AuditNodeRemoved}
		if !m.Removed {
			group.Go(func() { answers[i].Value, answers[i].Why = q.Ask(ctx, m.NodeID, in) })
		}
	}
	group.Wait()
	return answers, nil
}
