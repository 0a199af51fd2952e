package auditquery

import (
	"bytes"
	"compress/flate"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/replica"
	"github.com/signet-kms/signet/raftstore"
	"github.com/signet-kms/signet/seal/barrier"
)

// opQuestion is the peer request that carries a question.
const opQuestion = "audit-question"

// codeUnsupported is the peer error of a release that does not know a request.
const codeUnsupported = "unsupported"

// Size limits of an answer between nodes, in bytes.
const (
	maxPacked   = raftstore.MaxEntry // leaves room for the encryption in raftstore.MaxMessage
	maxUnpacked = 8 << 20
)

var (
	questionName = barrier.Name{Kind: "audit question"}
	answerName   = barrier.Name{Kind: "audit answer"}
)

// ask returns a node's answer, or the reason for which there is none.
func (s *Service) ask(ctx context.Context, q *question) (a *answer, why string) {
	send := s.askPeer
	if q.To == s.self {
		send = s.answer
	}
	a, err := send(ctx, q)
	if err == nil {
		return a, ""
	}
	if why = reasonOf(err); why == wire.AuditNodeFailed && ctx.Err() == nil {
		s.node.Log.Warn("could not search a node's audit log", "node", q.To, "request_id", q.RequestID, "error", err)
	}
	return nil, why
}

func reasonOf(err error) string {
	if errors.Is(err, raftstore.ErrNotDelivered) || errors.Is(err, raftstore.ErrNoAnswer) {
		return wire.AuditNodeSilent
	}
	if refused := (*raftstore.PeerError)(nil); errors.As(err, &refused) {
		switch refused.Code {
		case codeUnsupported:
			return wire.AuditNodeTooOld
		case "not_ready":
			return wire.AuditNodeSilent
		case wire.AuditNodeSealed, wire.AuditNodeReplaced, wire.AuditNodeUnavailable:
			return refused.Code
		}
	}
	return wire.AuditNodeFailed
}

func (s *Service) askPeer(ctx context.Context, q *question) (*answer, error) {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	if q.Terms.Mode == counting {
		return askInParts(ctx, *q, s.callPeer)
	}
	return s.callPeer(ctx, q)
}

func (s *Service) callPeer(ctx context.Context, q *question) (*answer, error) {
	b, err := json.Marshal(q)
	if err != nil {
		return nil, err
	}
	if b, err = s.node.Proposer.SealMessage(questionName, b); err != nil {
		return nil, err
	}
	if b, err = s.node.Store.CallPeer(ctx, q.To, opQuestion, b); err != nil {
		return nil, err
	}
	if b, err = s.node.Proposer.OpenMessage(answerName, b); err != nil {
		return nil, err
	}
	return unpack(b)
}

// handlePeer serves opQuestion. The sender has authenticated the caller and checked the policy.
func (s *Service) handlePeer(ctx context.Context, from string, sealed []byte) ([]byte, error) {
	b, err := s.answerPeer(ctx, from, sealed)
	if err != nil && !errors.As(err, new(*raftstore.PeerError)) {
		return nil, replica.PeerError(err)
	}
	return b, err
}

func (s *Service) answerPeer(ctx context.Context, from string, sealed []byte) ([]byte, error) {
	b, err := s.node.Proposer.OpenMessage(questionName, sealed)
	if err != nil {
		return nil, err
	}
	// Ignoring a newer release's filter would answer a different question.
	q := new(question)
	if json.Unmarshal(b, q, json.RejectUnknownMembers(true)) != nil || !slices.Contains([]mode{newestFirst, oldestFirst, following, counting}, q.Terms.Mode) {
		return nil, refusal(codeUnsupported)
	}
	if q.From != from || q.To != s.self {
		return nil, badRequest("the audit query names the wrong sending or receiving node")
	}
	a, err := s.answer(ctx, q)
	if err != nil {
		return nil, err
	}
	if q.InParts {
		s.held.split(a)
	}
	if b, err = a.pack(q.Terms.Mode); err != nil {
		return nil, err
	}
	return s.node.Proposer.SealMessage(answerName, b)
}

// pack encodes and compresses a. Hits that do not fit are left for the next page, and groups that
// do not fit are added to Other.
func (a *answer) pack(m mode) ([]byte, error) {
	for {
		plain, err := json.Marshal(a)
		if err != nil {
			return nil, err
		}
		level := flate.BestSpeed
		if len(plain) < maxPacked/2 {
			level = flate.NoCompression
		}
		var packed bytes.Buffer
		w, _ := flate.NewWriter(&packed, level) // neither the level nor the buffer can fail
		_, _ = w.Write(plain)
		_ = w.Close()
		switch groups := a.Counts.Groups; {
		case packed.Len() <= maxPacked && len(plain) <= maxUnpacked:
			return packed.Bytes(), nil
		case len(a.Hits) > 1:
			a.keepHits(len(a.Hits)/2, m)
		case len(groups) > 0:
			a.Counts.Groups = groups[:len(groups)/2]
			for _, g := range groups[len(groups)/2:] {
				a.Counts.Other.Add(g.AuditTally)
			}
		default:
			return nil, errors.New("the audit search result is too large to send to another node")
		}
	}
}

func unpack(packed []byte) (*answer, error) {
	a := new(answer)
	return a, json.UnmarshalRead(io.LimitReader(flate.NewReader(bytes.NewReader(packed)), maxUnpacked), a)
}
