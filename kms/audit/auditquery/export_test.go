package auditquery

import (
	"bytes"
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/go-json-experiment/json"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/state"
)

func Inventory(st *state.State, now time.Time) wire.AuditInventory {
	return inventory(st, now, &inventoryQuery{})
}

// Enter takes a place as a request of c's token would.
func (s *Service) Enter(c *node.Call, follows bool) (func(), error) {
	return s.enter(placeOf(c, follows))
}

// LimitGroups sets the number of groups at which a page of a count ends.
func (s *Service) LimitGroups(n int) { s.maxGroups = n }

// Occupy takes all readers until free is called, and shortens the wait for one.
func (s *Service) Occupy() (free func()) {
	s.scans, s.scanTime = make(chan struct{}), time.Millisecond
	return func() { s.scans, s.scanTime = make(chan struct{}, maxScans), scanTime }
}

// Deliver hands a question to the peer handler as if from node "b", and returns the reason for a refusal.
func (s *Service) Deliver(ctx context.Context, op, text string, sealed bool) string {
	body := []byte(strings.ReplaceAll(text, "SELF", s.self))
	if sealed {
		body, _ = s.node.Proposer.SealMessage(questionName, body)
	}
	if _, err := s.node.Replica.AnswerPeer(ctx, "b", cmp.Or(op, opQuestion), body); err != nil {
		return reasonOf(err)
	}
	return ""
}

// CountAsPeer asks this node for a count by key, as node "b" would. It returns the first page and the
// number of messages. If old is set, the node acts like a release that cannot send a page in parts.
func (s *Service) CountAsPeer(ctx context.Context, old bool) (_ wire.AuditCounts, messages int, _ error) {
	q := question{Terms: terms{Mode: counting, By: []string{"key"}}, From: "b", To: s.self}
	q.Terms.Filter.Kind = "use"
	a, err := askInParts(ctx, q, func(ctx context.Context, q *question) (*answer, error) {
		messages++
		b, _ := json.Marshal(q)
		if old {
			b = bytes.Replace(b, []byte("in_parts"), []byte("unknown"), 1)
		}
		b, _ = s.node.Proposer.SealMessage(questionName, b)
		b, err := s.handlePeer(ctx, "b", b)
		if err != nil {
			return nil, err
		}
		b, _ = s.node.Proposer.OpenMessage(answerName, b)
		return unpack(b)
	})
	if err != nil {
		return wire.AuditCounts{}, messages, err
	}
	return a.Counts, messages, nil
}

// NeverHurry keeps a busy machine from ending a page early.
func (s *Service) NeverHurry() { s.scanTime = time.Hour }
