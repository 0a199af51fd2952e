package auditquery

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/signet-kms/signet/kms/internal/node"
)

var Inventory = inventory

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
