package whocan

import (
	"context"
	"fmt"
	"time"

	"github.com/signet-kms/signet/client/wire"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/policy"
)

// Limits of one lookup.
const (
	maxEntries = 1000 // in each list
	maxTime    = 5 * time.Second
)

// Service looks up who has access. It is safe for concurrent use.
type Service struct {
	node       *node.Node
	maxEntries int
}

// New returns the service for n.
func New(n *node.Node) *Service { return &Service{node: n, maxEntries: maxEntries} }

// Lookup lists who can use the object that req names. It requires update and sudo, because the result shows
// policies and roles that the caller may be unable to read.
//
// Errors: errs.BadRequest, errs.NotFound, errs.NoMount, errs.KeyBound, errs.KeyDeleted.
func (s *Service) Lookup(ctx context.Context, c *node.Call, req wire.AccessRequest) (out wire.AccessData, err error) {
	op := node.Operation{Name: "sys/policies/access", Need: policy.Update | policy.Sudo}
	err = s.node.Read(c, op, func(a *gate.Admission) error {
		ctx, cancel := context.WithTimeout(ctx, maxTime)
		defer cancel()
		t, err := findTarget(ctx, c, a, req)
		if err != nil {
			return err
		}
		l := &lookup{evaluator: newEvaluator(ctx, c.View.State, t), view: c.View, byApplication: map[string]rights{}}
		l.creation = newCreation(l.evaluator)
		out = wire.AccessData{
			Operations:   t.operations,
			Policies:     shorten(s, t, "policies", l.policies()),
			Roles:        shorten(s, t, "roles", l.roles()),
			Applications: shorten(s, t, "applications", l.applications()),
			Clients:      shorten(s, t, "clients", l.clients()),
			Tokens:       l.tokens(c.Now()),
			ApprovalRule: t.approvalRule,
		}
		out.Indirect = shorten(s, t, "indirect callers", l.indirect)
		if ctx.Err() != nil {
			t.caveat("the lookup ran out of time, so all lists and counts may be too small")
		}
		out.Caveats, out.Incomplete = t.caveats, len(t.caveats) > 0
		return nil
	})
	return out, err
}

func shorten[Entry any](s *Service, t *target, kind string, entries []Entry) []Entry {
	if len(entries) <= s.maxEntries {
		return entries
	}
	t.caveat(fmt.Sprintf("%d %s have access, but only the first %d are listed", len(entries), kind, s.maxEntries))
	return entries[:s.maxEntries]
}
