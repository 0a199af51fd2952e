package ceremony

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"golang.org/x/time/rate"

	"github.com/signet-kms/signet/kms/clock"
	"github.com/signet-kms/signet/kms/errs"
	"github.com/signet-kms/signet/kms/internal/gate"
	"github.com/signet-kms/signet/kms/internal/node"
	"github.com/signet-kms/signet/kms/internal/rootkey"
	"github.com/signet-kms/signet/kms/internal/translate"
	"github.com/signet-kms/signet/kms/policy"
	"github.com/signet-kms/signet/kms/sealing"
)

// Service runs this node's ceremonies. It is safe for concurrent use.
//
// A caller needs sudo on the request path, together with read, update or delete, unless the HTTP
// layer has called [AllowWithoutToken].
type Service struct {
	node    *node.Node
	sealing *sealing.Service
	rootKey *rootkey.Service

	root        slot[*rootPlan]
	rekey       slot[*rekeyPlan]
	undelivered *undelivered // usually nil; guarded by rekey.mu

	anonymous *rate.Limiter // limits requests that have neither a token nor a share
}

// New returns the ceremony service of a node.
func New(n *node.Node, seals *sealing.Service, rootKey *rootkey.Service) *Service {
	s := &Service{node: n, sealing: seals, rootKey: rootKey, anonymous: rate.NewLimiter(1, 30)}
	s.root.node, s.root.name = n, "generate-root"
	s.rekey.node, s.rekey.name = n, "rekey"
	s.root.reads, s.rekey.reads = rate.NewLimiter(1, 100), rate.NewLimiter(1, 100)
	return s
}

// AllowWithoutToken lets a call use this package on the strength of shares alone. The call must not
// be passed to any other operation.
func AllowWithoutToken(c *node.Call) {
	c.Token, c.Caller = nil, policy.Caller{Root: true, DisplayName: "no token"}
}

// Run ends outdated ceremonies, so that their secrets leave memory. It returns when ctx ends.
func (s *Service) Run(ctx context.Context) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, time.Second) {
		s.root.lock().Unlock()
		held := s.rekey.lock()
		s.pendingResponse()
		held.Unlock()
	}
}

// step authorizes and audits a request that changes no stored data. The caller changes the ceremony
// only after step returns nil.
func step(n *node.Node, c *node.Call, name string, need policy.Capability, check func(*gate.Admission) error) error {
	a, err := n.Admit(c, node.Operation{Name: name, Need: need | policy.Sudo})
	if err != nil {
		return err
	}
	if err = translate.Error(check(a)); err != nil && c.Token == nil {
		n.Reject(c.Origin, c, err) // throttled, since anyone at the node can cause it
		return err
	}
	return n.Finish(c, a, err)
}

// limitAnonymous keeps callers without a token from filling the audit log.
func (s *Service) limitAnonymous(c *node.Call) error {
	if c.Token != nil || s.anonymous.Allow() {
		return nil
	}
	return &errs.Limited{After: time.Second, Text: "too many rekeys or root token generations were started without a token: wait a second, and try again"}
}

// describeCaller names a caller for the other participants.
func describeCaller(c *node.Call) string {
	if c.Token == nil {
		return "a caller without a token at " + c.Remote
	}
	return fmt.Sprintf("the token %q at %s", gate.Scrub(c.Caller.DisplayName), c.Remote)
}

// TokenSuffices reports whether the call's token allows the request.
func TokenSuffices(c *node.Call) bool {
	need := map[string]policy.Capability{"GET": policy.Read, "DELETE": policy.Delete}[c.Method]
	return c.Caller.Allow(c.Path, cmp.Or(need, policy.Update)|policy.Sudo)
}
